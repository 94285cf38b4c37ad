import Judging
import Program
import Configurations
import Environment
package import Harness
import Operations
package import Scenarios
import Workloads
import YAMLDocuments

extension PlanOptions {
  /// Reads the files of the scenario and of `given`, which overrides the scenario, and adopts their
  /// settings. Call it after choosing the nodes and the workload, and before applying options that
  /// override the files.
  package mutating func configure(_ given: ConfigurationChoice = ConfigurationChoice()) throws {
    try configure(ConfigurationTexts(given))
  }

  /// The same with the files of the command line already read.
  mutating func configure(_ texts: ConfigurationTexts) throws {
    let own = try ConfigurationTexts(scenarioChoice(), scenarioFile: scenario.file)
    var unchanged = self
    if adoptsReplicas, let replicas = texts.replicas ?? (scenario.nodes == nil ? own.replicas : nil)
    {
      adopt(replicas: replicas.count, of: replicas.file)
    }
    do throws(DocumentError) {
      try adopt(own: own, given: texts)
    } catch {
      let isAboutOption = error.file.hasBytePrefix("--") || error.isAboutOption
      throw CommandFailure(isAboutOption ? ExitStatus.usage : ExitStatus.corrupt, error.description)
    }
    guard !texts.choice.isEmpty, scenario.expectation != nil else { return }
    // A scenario that needs the command line to be valid differs in any case.
    try? unchanged.adopt(own: own, given: ConfigurationTexts(ConfigurationChoice()))
    let (before, after) = (unchanged.plan(), plan())
    if !before.cluster.hasSameNodes(as: after.cluster) { changes.append("configuration") }
    if before.queues != after.queues { changes.append("queue settings") }
  }

  private mutating func adopt(replicas: Int, of file: String) {
    if replicas >= max(1, scenario.fewestNodes), replicas <= 9 {
      cluster.nodes = replicas
      if replicas == 1 {
        configurationWarnings.append(
          "\(file) has one replica, so no queue is replicated; --nodes overrides it")
      }
    } else {
      configurationWarnings.append(
        "\(file) has \(Readable.counted(replicas, "replica")), but \(scenario.name) runs on "
          + "\(cluster.nodes) nodes"
      )
    }
  }

  /// Applies options that change the clients, and notes whether they did.
  package mutating func changeTraffic(_ body: (inout PlanOptions) throws -> Void) rethrows {
    let before = plan()
    try body(&self)
    let after = plan()
    if before.traffic != after.traffic || before.workload != after.workload
      || before.groups != after.groups
    {
      changes.append("traffic")
    }
  }

  /// Adopts the configuration of a scenario that names no file.
  mutating func adoptInlineConfiguration() throws(DocumentError) {
    let choice = try scenarioChoice()
    guard !choice.isEmpty, choice.isSelfContained,
      let own = try? ConfigurationTexts(choice, scenarioFile: scenario.file),
      let given = try? ConfigurationTexts(ConfigurationChoice())
    else { return }
    try adopt(own: own, given: given)
  }

  /// The scenario's choice, with the queue arguments under `workload.set` if its workload runs.
  private func scenarioChoice() throws(DocumentError) -> ConfigurationChoice {
    var choice = scenario.configuration
    let own = try scenario.workload(among: WorkloadCatalogue.all)
    if let own, own.type.name == workload.name {
      choice.queueArguments = own.queueArguments + choice.queueArguments
    }
    return choice
  }

  private mutating func adopt(
    own: ConfigurationTexts, given: ConfigurationTexts
  ) throws(DocumentError) {
    var (own, given) = (own, given)
    if !applications.isEmpty, own.choice.like == nil, given.choice.like == nil,
      let file = given.definitions ?? own.definitions
    {
      applicationImport = try ApplicationImport(file)
      (own.definitions, given.definitions) = (nil, nil)
    }
    let resolved = try ResolvedConfiguration(scenario, own: own, given: given, nodes: cluster.nodes)
    cluster.configuration = resolved.broker
    if let handling = resolved.partitionHandling { cluster.partitionHandling = handling }
    if let netTick = resolved.netTick { cluster.netTick = netTick }
    if let size = resolved.groupSize { groupSize = size }
    configuredNetTick = resolved.netTick
    configurationWarnings += resolved.warnings + resolved.layers.flatMap(\.profile.warnings)
    queueLayers = []
    if resolved.layers.contains(where: \.profile.hasPatterns) {
      for queue in plan().queues {
        for layer in resolved.layers { try layer.profile.checkPatterns(for: queue.name) }
      }
    }
    queueLayers = resolved.layers
  }

  /// The queue that `--like` names, if it is a classic queue without mirrors.
  package var unmirroredModel: String? { queueLayers.last?.profile.unmirroredModel }

  /// Throws if `pause_if_all_down` lacks its list of nodes: as bad data if the scenario asks for
  /// it, and as bad usage otherwise.
  package func checkPartitionHandling() throws {
    guard let problem = cluster.partitionHandlingProblem else { return }
    guard scenario.partitionHandling == .pauseIfAllDown else {
      throw CommandFailure.usage("\(problem); pass them with --rabbitmq-conf")
    }
    let error = DocumentError(
      key: "partition-handling", of: scenario, problem: "\(problem); add them under rabbitmq-conf")
    throw CommandFailure(ExitStatus.corrupt, error.description)
  }

  /// Applies the queue settings, and returns the cluster with all that is left out.
  func applySettings(to queues: inout [QueuePlan]) -> ClusterPlan {
    var cluster = self.cluster
    if cluster.partitionHandling != .pauseIfAllDown {
      cluster.configuration.settings.removeAll { $0.key.hasBytePrefix(ClusterPlan.pauseKeyPrefix) }
    }
    guard !queueLayers.isEmpty else { return cluster }
    // The control gets what is safe for the longer, faulted run.
    let (faults, planned) = scenario.resolve(seed: seed, netTick: cluster.netTick)
    let exact = load.flatMap { faults.mayOutlast($0) ? nil : $0 }
    let longest = exact ?? planned + (scenario.loadExtension ?? .zero)
    for layer in queueLayers {
      let omitted = layer.apply(
        to: &queues, nodes: cluster.nodes, load: longest,
        hasSingleMessage: workload.name == LockWorkload.name,
        isForApplication: !applications.isEmpty)
      for entry in omitted where !cluster.configuration.omitted.contains(entry) {
        cluster.configuration.omitted.append(entry)
      }
    }
    explicitReplication.apply(toQueues: &queues)
    return cluster
  }
}

extension ClusterPlan {
  fileprivate static let pauseKeyPrefix = "cluster_partition_handling.pause_if_all_down."

  /// Whether both start the same nodes. What is left out depends on the queues, and does not count.
  package func hasSameNodes(as other: ClusterPlan) -> Bool {
    var other = other
    other.configuration.omitted = configuration.omitted
    other.configuration.netTick = configuration.netTick
    return self == other
  }

  /// Why the nodes cannot use their partition handling strategy; nil if they can.
  var partitionHandlingProblem: String? {
    let prefix = Self.pauseKeyPrefix
    guard partitionHandling == .pauseIfAllDown,
      !configuration.settings.contains(where: { $0.key.hasBytePrefix(prefix + "nodes.") })
    else { return nil }
    return "pause_if_all_down needs a configuration that sets cluster_partition_handling to it and "
      + "lists nodes, in lines such as \(prefix)nodes.1 = rabbit@host1"
  }
}

import Capabilities
import Environment
package import Execution
package import Harness
package import Operations
package import Planning
import Program
package import Scenarios
import Workloads

/// The options that make a plan. Explicit options override the configuration files and policies,
/// which override the scenario, which overrides the defaults.
package struct PlanInput: Sendable {
  package var seed: UInt64 = 1
  package var schedule: String?
  package var kinds: String?
  package var nodes: Int?
  package var partitionHandling: String?
  package var netTick: Duration?
  package var mirrors: Int?
  package var syncMode: String?
  package var promoteOnFailure: String?
  package var promoteOnShutdown: String?
  package var groupSize: Int?
  package var queues: Int?
  package var workload: String?
  package var settings: [ParameterChoice] = []
  package var load: Duration?
  package var bootDeadline: Duration?
  package var require: [String] = []
  package var notRequire: [String] = []
  package var brokerConfiguration = ConfigurationInput()
  package var traffic = TrafficInput()
  package var applications: [String] = []
  package var applicationOptions = ApplicationOptions()

  package init() {}

  /// The resolved options of a run on this system; throws for invalid values.
  ///
  /// The queue types of `optIn` run only if the user or the scenario asks for them.
  package func options(on system: ResolvedSystem, optIn: [QueueKind] = [], notices: Notices) throws
    -> PlanOptions
  {
    let capabilities = system.capabilities
    let usual =
      capabilities.supports(.inspection)
      ? system.spec.disruption?.defaultScenario ?? ScenarioLibrary.losing : ScenarioLibrary.none
    let chosen = try chosenKinds
    var configuration = try brokerConfiguration.choice(scenario: schedule)
    let scenario = try ScenarioFile.find(schedule ?? usual.name)
    let defaults = ScenarioFile.defaultKinds(
      of: scenario, available: capabilities.queueTypes, optIn: optIn)
    let kinds = try Self.narrow(chosen ?? defaults, to: scenario)
    var options = try ScenarioFile.options(of: scenario, aimedAtOneOf: kinds)
    options.seed = seed
    options.kinds = kinds
    if let fixed = capabilities.fixedCluster { options.cluster.nodes = fixed.nodes }
    guard !options.kinds.isEmpty, Set(options.kinds).count == options.kinds.count else {
      throw CommandFailure.usage("--queue-types needs at least one queue type, each at most once")
    }
    try checkRange("--nodes", nodes, 1...9)
    if let nodes { options.cluster.nodes = nodes }
    options.adoptsReplicas = nodes == nil && capabilities.fixedCluster == nil
    let arguments = try resolveWorkload(&options)
    configuration.queueArguments = arguments + configuration.queueArguments
    try applyApplications(to: &options)
    try options.configure(configuration)
    try resolveCluster(&options)
    if let fixed = capabilities.fixedCluster { try adopt(fixed, in: &options, notices: notices) }
    try resolveReplication(&options)
    try options.changeTraffic { try traffic.apply(to: &$0, settings: settings) }
    options.load = try load.map { try Self.atLeastOneSecond("--load", $0) }
    options.requirementChanges =
      try Self.changes("--require", require, isRequired: true)
      + Self.changes("--not-require", notRequire, isRequired: false)
    let changed = options.requirementChanges.map { ($0.kind, $0.guarantee) }
    for place in changed.indices {
      for other in changed[..<place] where other == changed[place] {
        throw CommandFailure.usage(
          "\(other.1.rawValue) is named twice by --require and --not-require")
      }
    }
    if options.drawsBehaviours {
      options.unsupportedBehaviours = PlanOptions.behaviours(unsupportedOn: options.kinds) {
        capabilities.refusals(of: $0).count
      }
    }
    notices.noteConfiguration(of: options)
    try options.checkFit()
    notices.note(options.plan())
    return options
  }

  /// The queue types that the user names; nil if none are named.
  package var chosenKinds: [QueueKind]? {
    get throws { try kinds?.listItems.map { try Self.queueKind($0) } }
  }

  private static func queueKind(_ name: String) throws -> QueueKind {
    let names = QueueKind.allCases.map(\.displayName)
    return try known("queue type", name, among: names) { QueueKind(written: $0) }
  }

  /// The changes that the values of an option ask for.
  package static func changes(
    _ option: String, _ values: [String], isRequired: Bool
  ) throws -> [RequirementChange] {
    try values.flatMap { $0.fields(separatedBy: ",", omittingEmpty: false) }.map { word in
      let parts = word.cut(atFirst: ":")
      let name = (parts?.after ?? word).trimmingSpace
      let kind = try parts.map { try queueKind($0.before) }
      return RequirementChange(
        kind: kind, guarantee: try known("guarantee", name), isRequired: isRequired)
    }
  }

  private func resolveCluster(_ options: inout PlanOptions) throws {
    if let partitionHandling {
      options.cluster.partitionHandling = try known("partition handling", partitionHandling)
    }
    if let netTick {
      options.setNetTick(try Self.atLeastOneSecond("--net-tick", netTick))
    }
    if let bootDeadline {
      options.cluster.bootDeadline = try Self.atLeastOneSecond("--boot-deadline", bootDeadline)
    }
  }

  /// An attached cluster keeps its own net tick and partition handling.
  private func adopt(
    _ cluster: SystemCapabilities.FixedCluster, in options: inout PlanOptions, notices: Notices
  ) throws {
    guard let tick = cluster.netTick, let handling = cluster.partitionHandling else { return }
    if netTick ?? tick != tick
      || (partitionHandling != nil && options.cluster.partitionHandling != handling)
    {
      throw CommandFailure.usage(
        "remove --net-tick and --partition-handling: the cluster has \(tick.written), and its "
          + "faults file says \(handling.rawValue)"
      )
    }
    if let written = options.scenario.partitionHandling, written != handling {
      notices.warn([
        "the scenario \(options.scenario.name) is written for \(written.rawValue), but runs "
          + "under the cluster's \(handling.rawValue)"
      ])
    }
    options.setNetTick(tick)
    options.cluster.partitionHandling = handling
  }

  private static func atLeastOneSecond(_ option: String, _ time: Duration) throws -> Duration {
    guard time >= .seconds(1) else {
      throw CommandFailure.usage("\(option) takes at least 1s")
    }
    return time
  }

  private func resolveReplication(_ options: inout PlanOptions) throws {
    let nodes = options.cluster.nodes
    for (name, value) in [("--mirrors", mirrors), ("--group-size", groupSize)] {
      guard let value, !(0...nodes).contains(value) else { continue }
      throw CommandFailure.usage(
        "\(name) takes all, or 0 to the number of nodes (\(nodes)), not \(value)")
    }
    var choice = ReplicationChoice()
    choice.replicas = mirrors
    choice.syncMode = try syncMode.map { try known("sync mode", $0) }
    choice.promoteOnFailure = try promoteOnFailure.map { try known("promotion", $0) }
    choice.promoteOnShutdown = try promoteOnShutdown.map { try known("promotion", $0) }
    choice.groupSize = groupSize
    options.set(choice)
    try checkRange("--queues", queues, 1...Scenario.mostQueues)
    if let queues { options.queuesOfKind = queues }
  }

  /// Returns the queue arguments among the values of `--set`.
  private func resolveWorkload(_ options: inout PlanOptions) throws -> [ConfigurationChoice.Entry] {
    if let workload {
      options.use(
        try known(
          "workload", workload, among: WorkloadCatalogue.all.map { $0.name },
          WorkloadCatalogue.named))
    }
    var arguments: [ConfigurationChoice.Entry] = []
    for choice in settings {
      do throws(ParameterError) {
        let type = options.workload(taking: choice)
        if let argument = try choice.queueArgument(of: type) {
          arguments.append(ConfigurationChoice.Entry(argument))
        } else {
          options.set(try choice.entry(of: type))
        }
      } catch {
        throw CommandFailure.usage(error.description)
      }
    }
    return arguments
  }
}

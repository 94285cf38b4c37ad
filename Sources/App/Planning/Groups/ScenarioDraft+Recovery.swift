import CanonicalJSON
import Environment
package import Harness
import Operations
package import Scenarios

extension ScenarioDraft {
  /// The draft that gives a stored plan's schedule, queues and clients for the plan's seed.
  package init(plan: TestPlan) {
    // The simulator takes a schedule with that name for one whose environment it has to draw.
    let name = plan.name == TestPlan.drawnScheduleName ? "simulated" : plan.name
    let latest = plan.schedule.steps.map(\.latestAction).max() ?? .zero
    let load = Duration.milliseconds(plan.load.nanoseconds / 1_000_000)
    self.init(
      name: name, summary: "The faults and queues of a stored run.",
      groups: QueueGroup.all(of: plan), load: max(load, latest + .milliseconds(1)))
    nodes = plan.cluster.nodes
    let handling = plan.cluster.partitionHandling
    if handling != .ignore { partitionHandling = handling }
    netTick = plan.cluster.netTick
    distributionBuffer = plan.cluster.distributionBuffer
    rabbitmqConf = plan.cluster.configuration.settings.map { "\($0.key) = \($0.value)" }
    if handling == .pauseIfAllDown {
      rabbitmqConf.append("cluster_partition_handling = \(handling.rawValue)")
    }
    plugins = plan.cluster.configuration.plugins
    advancedConfig = plan.cluster.configuration.advanced
    steps = plan.schedule.steps
    loadExtension = plan.loadExtension
    if plan.deadlines != Scenario.defaultDeadlines(netTick: netTick) { deadlines = plan.deadlines }
    if plan.criteria.unavailabilityBound != Scenario.defaultUnavailabilityBound {
      unavailabilityBound = plan.criteria.unavailabilityBound
    }
    let environment = plan.resolvedSimulator
    if environment != SimulatorOptions() { simulator = environment }
    claimsLiveness = plan.queues.contains { $0.claimed.contains(.clusterRecovers) }
    if let standard = try? self.plan(seed: plan.seed) {
      requirements = Self.changes(from: standard, to: plan)
    }
  }

  /// The draft of a stored run, with its scenario's summary.
  package init(spec: RunSpec) {
    self.init(plan: spec.plan)
    if let text = spec.summary { summary = text }
    guard let node = spec.system.diskLoser else { return }
    var environment = spec.plan.resolvedSimulator
    environment[.diskLoser] = Int(node.rawValue)
    simulator = environment
  }

  /// Reads a scenario file; `yaml` of a draft gives that draft. Seed 1 resolves ranges of times.
  package init(yaml: String, file: String) throws {
    var options = try ScenarioFile.options(of: ScenarioFile.read(yaml, file: file))
    try options.configure()
    let scenario = options.scenario
    let plan = options.plan()
    guard let written = Self.writtenGroups(of: options), let conf = Self.confLines(of: scenario)
    else {
      self.init(plan: plan)
      summary = scenario.summary
      return
    }
    self.init(name: scenario.name, summary: scenario.summary, groups: written, load: plan.load)
    nodes = plan.cluster.nodes
    partitionHandling = scenario.partitionHandling
    netTick = plan.cluster.netTick
    distributionBuffer = plan.cluster.distributionBuffer
    rabbitmqConf = conf
    plugins = scenario.configuration.plugins.map(\.text)
    steps = plan.schedule.steps
    loadExtension = scenario.loadExtension ?? .zero
    requirements = scenario.requirements
    claimsLiveness = scenario.claimsLiveness
    if plan.deadlines != Scenario.defaultDeadlines(netTick: netTick) { deadlines = plan.deadlines }
    if options.unavailabilityBound != Scenario.defaultUnavailabilityBound {
      unavailabilityBound = options.unavailabilityBound
    }
    simulator = scenario.simulator
  }

  /// The groups as they are written; nil if a setting needs a plan to be resolved.
  private static func writtenGroups(of options: PlanOptions) -> [QueueGroup]? {
    var shared = options.scenario.configuration
    shared.conf = []
    shared.plugins = []
    guard !options.groups.isEmpty, shared.isEmpty,
      options.scenario.replication == ReplicationChoice()
    else { return nil }
    var groups: [QueueGroup] = []
    for source in options.groups {
      let (written, own) = (source.written, source.options)
      guard own.trafficParameters == TrafficParameters(),
        own.parameters.count == (written.workload?.settings.count ?? 0)
      else { return nil }
      var group = QueueGroup(id: written.id, kinds: written.kinds)
      group.queues = written.queues
      group.workload = own.workload.name
      group.parameters = own.parameters
      group.arguments = settings(written.configuration.queueArguments)
      group.policy = settings(written.configuration.policy)
      group.operatorPolicy = settings(written.configuration.operatorPolicy)
      var mirroring = options.mirroring
      written.replication.apply(to: &mirroring)
      if mirroring != options.mirroring { group.mirroring = mirroring }
      group.groupSize = written.replication.groupSize ?? 0
      group.traffic = own.traffic
      group.leader = written.leader
      group.minimumConfirmed = written.minimumConfirmed
      groups.append(group)
    }
    return groups
  }

  private static func settings(_ assignments: [ConfigurationChoice.Entry]) -> QueueSettings {
    var settings = QueueSettings()
    for assignment in assignments {
      guard let parts = assignment.text.cut(atFirst: "=") else { continue }
      let parsed = try? QueueSettings.Value(
        JSONReader(JSONValue(parsing: parts.after), path: parts.before))
      settings[parts.before] = parsed ?? .string(parts.after)
    }
    return settings
  }

  /// The scenario's inline rabbitmq.conf; nil if it names a file.
  private static func confLines(of scenario: Scenario) -> [String]? {
    var lines: [String] = []
    for part in scenario.configuration.conf {
      guard case .inline(let entry) = part else { return nil }
      lines += entry.text.fields(separatedBy: "\n")
    }
    return lines
  }

  /// What has to be required, or not, so that the queue types of `standard` are judged as those of
  /// `stored` are.
  private static func changes(from standard: TestPlan, to stored: TestPlan) -> [RequirementChange] {
    var changes: [RequirementChange] = []
    for kind in QueueKind.allCases {
      let before = standard.queues.filter { $0.kind == kind }
      let after = stored.queues.filter { $0.kind == kind }
      for guarantee in Guarantee.allCases {
        let wasRequired = before.count { $0.required.contains(guarantee) }
        let didCount = before.contains { $0.requirements.concern(guarantee) }
        if after.count(where: { $0.required.contains(guarantee) }) > wasRequired {
          changes.append(RequirementChange(kind: kind, guarantee: guarantee, isRequired: true))
        } else if didCount, !after.contains(where: { $0.requirements.concern(guarantee) }) {
          changes.append(RequirementChange(kind: kind, guarantee: guarantee, isRequired: false))
        }
      }
    }
    return changes.filter(\.isRequired) + changes.filter { !$0.isRequired }
  }
}

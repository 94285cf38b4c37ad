import Configurations
import Program
import Environment
package import Harness
import HistoryFormats
import Judging
package import Operations
package import Scenarios
import Workloads
package import YAMLDocuments

/// Everything that a user may choose about a comparison; resolves to plans.
///
/// A scenario says what it needs; the rest is as usual, and every member may then be changed.
package struct PlanOptions: Sendable {
  /// Where all draws come from.
  package var seed: UInt64 = 1
  /// The faults.
  package let scenario: Scenario
  /// The queue kinds, each once.
  package var kinds = QueueKind.defaults
  /// The cluster.
  package var cluster = ClusterPlan(
    nodes: Scenario.usualNodes, partitionHandling: .ignore, netTick: Scenario.usualNetTick,
    bootDeadline: .seconds(90))
  /// The policy of mirrored queues.
  package var mirroring = Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always)
  /// Policies that each get their own mirrored queues, in place of `mirroring`; usually empty.
  package var comparedPolicies: [Mirroring] = []
  /// The initial members of a quorum queue; 0 for all nodes.
  package var groupSize = 0
  /// How many queues there are of each kind; they share the faults.
  package var queuesOfKind = 1
  /// The workload.
  package private(set) var workload: any Workload.Type = QueueWorkload.self
  /// Its parameters that differ from its defaults.
  package private(set) var parameters: [WorkloadSettings.Entry] = []
  /// Shell commands that run in place of the workload, on the last of `kinds`.
  package var applications: [String] = []
  package var applicationOptions = ApplicationOptions()
  /// What `--definitions` creates for the programs.
  var applicationImport: ApplicationImport?
  /// How the clients differ from the workload's own.
  package var traffic = Traffic()
  /// The rate, size and prefetch that were chosen; they override `parameters`.
  var trafficParameters = TrafficParameters()
  /// The fewest confirmed messages on which a pass may rest, however low the rate.
  var fewestConfirmed = 10
  /// The length of the load phase; nil for that of the scenario.
  package var load: Duration?
  /// The deadlines at the scenario's net tick time.
  package var deadlines = Scenario.defaultDeadlines
  /// The longest span without a success that bounded unavailability allows.
  package var unavailabilityBound = Scenario.defaultUnavailabilityBound

  /// What is asked of the queues otherwise than usual, in this order.
  package var requirementChanges: [RequirementChange] = []
  /// Whether violations of `cluster-recovers`, `progress` and `single-active` count even if they
  /// are not required, as in an assessment and a nightly run.
  package var claimsLiveness = false
  /// Whether the run is traced although nobody asked, so that a gap in the traces costs nothing.
  package var claimsTraces = false

  /// The policies and arguments of the queues; a later layer overrides an earlier one.
  var queueLayers: [QueueLayer] = []
  /// What explicit options say about replication; it overrides all layers.
  package private(set) var explicitReplication = ReplicationChoice()
  /// The net tick time that a configuration file sets; nil if none does.
  var configuredNetTick: Duration?
  /// What is probably a mistake in the configuration files.
  package internal(set) var configurationWarnings: [String] = []
  /// Whether the replicas of a Kubernetes manifest set the number of nodes.
  package var adoptsReplicas = false
  /// Which of configuration, queue settings and traffic differ from the scenario's.
  var changes: [String] = []
  /// The scenario's queue groups. Changes of the workload and the traffic are passed on to them.
  var groups: [GroupOptions] = []
  /// Whether `groups` stand for those of the user's installation.
  package internal(set) var testsInstallation = false
  /// The behaviours that the system lacks, by their parameters; they are left out of each draw.
  package var unsupportedBehaviours: [String] = []
  /// Whether plans keep the workload `generated`. Such a plan only identifies the options.
  var omitsDraws = false
  /// What precedes the queue type in the names of the queues.
  var queueNamePrefix = ""

  /// What the scenario expects of those kinds of queue that there are, in the words of `--expect`;
  /// nil if that is nothing.
  package var expectation: String? {
    guard let text = scenario.expectation, let whole = try? Expectation(parsing: text) else {
      return nil
    }
    let terms = whole.terms.filter { term in
      if case .kind(let kind) = term.subject { kinds.contains(kind) } else { true }
    }
    return terms.isEmpty ? nil : terms.map(\.text).joined(separator: " ")
  }

  /// What has to be met before a guarantee counts as held.
  package var criteria: Criteria {
    Criteria(
      minimumConfirmed: workload.minimumConfirmed, unavailabilityBound: unavailabilityBound)
  }

  /// No fault and the usual cluster and workload.
  package init() {
    scenario = ScenarioLibrary.none
  }

  /// What a scenario says; throws if the workload that it names does not exist or does not take
  /// its parameters, and if nobody can tell what it expects. It reads no file: the configuration of
  /// a scenario that names files takes effect with `configure`.
  package init(_ scenario: Scenario) throws(DocumentError) {
    if let expectation = scenario.expectation {
      do throws(ExpectationError) {
        _ = try Expectation(parsing: expectation)
      } catch {
        throw DocumentError(expectationOf: scenario, problem: error.description)
      }
    }
    self.scenario = scenario
    if let nodes = scenario.nodes { cluster.nodes = nodes }
    if let handling = scenario.partitionHandling { cluster.partitionHandling = handling }
    if let netTick = scenario.netTick { cluster.netTick = netTick }
    cluster.distributionBuffer = scenario.distributionBuffer
    if let mirroring = scenario.mirroring { self.mirroring = mirroring }
    if let groupSize = scenario.groupSize { self.groupSize = groupSize }
    if let queues = scenario.queues { queuesOfKind = queues }
    deadlines = scenario.deadlines ?? Scenario.defaultDeadlines(netTick: cluster.netTick)
    if let bound = scenario.unavailabilityBound { unavailabilityBound = bound }
    claimsLiveness = scenario.claimsLiveness
    applications = scenario.applications
    applicationOptions = scenario.applicationOptions
    kinds = scenario.groupKinds(among: scenario.namesStreams ? QueueKind.allCases : kinds)
    groups = try GroupOptions.all(of: scenario)
    if let found = try scenario.workload(among: WorkloadCatalogue.all) {
      workload = found.type
      parameters = found.settings
    }
    do {
      if let choice = scenario.traffic { try apply(choice) }
    } catch {
      throw DocumentError(key: "traffic", of: scenario, problem: CommandFailure(error).message)
    }
    try adoptInlineConfiguration()
  }

  /// Sets the replication that explicit options ask for; no policy or file overrides it.
  package mutating func set(_ replication: ReplicationChoice) {
    explicitReplication = replication
    replication.apply(to: &mirroring)
    if let size = replication.groupSize { groupSize = size }
  }

  /// Sets the net tick time, in place of the scenario's or that of a configuration file.
  package mutating func setNetTick(_ netTick: Duration) {
    cluster.netTick = netTick
    configuredNetTick = nil
  }

  /// Takes another workload; parameters of the one before are forgotten.
  package mutating func use(_ workload: any Workload.Type) {
    for index in groups.indices { groups[index].options.use(workload) }
    if workload.name == self.workload.name { return }
    self.workload = workload
    parameters = []
  }

  /// Sets a parameter of the workload, in place of an earlier value.
  package mutating func set(_ parameter: WorkloadSettings.Entry) {
    setInGroups(parameter)
    parameters.removeAll { $0.name == parameter.name }
    parameters.append(parameter)
  }

  /// The plan of the faulted run.
  package func plan() -> TestPlan {
    applications.isEmpty ? workloadPlan() : adoptingApplications(in: workloadPlan())
  }

  private func workloadPlan() -> TestPlan {
    var resolved = plan(of: scenario, name: scenario.name, load: load)
    if load == nil { resolved.extendLoadForProgress() }
    guard claimsLiveness else { return resolved }
    let changes = scenario.requirements + requirementChanges
    resolved.claimLiveness(except: changes)
    if scenario.claimsLiveness { Self.claimQuorumState(in: &resolved, except: changes) }
    // A user's scenario keeps its length unless it requires `progress` or aims at rules.
    if load == nil, scenario.isFromLibrary || !scenario.exercises.isEmpty, !scenario.steps.isEmpty {
      resolved.extendLoadForProgress()
    }
    return resolved
  }

  /// Makes diverged replicas and orphaned messages of quorum queues count.
  private static func claimQuorumState(in plan: inout TestPlan, except changes: [RequirementChange])
  {
    let waived = changes.filter { !$0.isRequired && ($0.kind ?? .quorum) == .quorum }
    let claims = [Guarantee.replicasAgree, .noOrphans].filter { guarantee in
      !waived.contains { $0.guarantee == guarantee }
    }
    for (index, queue) in plan.queues.enumerated() where queue.kind == .quorum {
      plan.queues[index].claimed += claims.filter { !queue.requirements.concern($0) }
    }
  }

  /// The plan of the control run: the same clients, no fault, a short load. Slow publishers get the
  /// time for half as much again as has to be confirmed, up to that of the run with faults.
  package func controlPlan() -> TestPlan {
    if drawsBehaviours { return withDrawnBehaviours().controlPlan() }
    if let grouped = groupedControlPlan() { return grouped }
    var control = plan(of: ScenarioLibrary.none, name: "control", load: nil)
    let interval = control.workload.settings.entries.first { $0.name == "publish-interval-ns" }
    let needed = max(
      Duration.nanoseconds(interval?.value ?? 0) * controlIntervals(of: control),
      CombinedWorkload.shortestLoad(with: control.workload.settings))
    control.load = max(control.load, min(needed, plan().load))
    fitMinimumConfirmed(of: &control)
    control.relaxLiveness()
    return control
  }

  /// A plan with default requirements for a history of which no plan is known, in which there were
  /// faults or none; less is required of one that another program has recorded.
  package static func demands(on header: HistoryHeader, isFaulted: Bool = true) -> TestPlan {
    let plan = PlanOptions().plan(describing: header, isFaulted: isFaulted)
    return ImportedKnowledge(header) == nil ? plan : ImportedKnowledge.demands(plan)
  }

  /// A plan with the requirements of these options for a history of which no plan is known.
  package func plan(describing header: HistoryHeader, isFaulted: Bool = true) -> TestPlan {
    var options = self
    options.seed = header.seed
    options.cluster.nodes = max(1, header.nodes.count)
    var plan = options.plan(
      name: header.name, faults: FaultSchedule(name: PlannedSchedule.unknownName, steps: []),
      load: .zero)
    plan.queues = header.queues.map { queue in
      QueuePlan(
        id: queue.id, name: queue.name, kind: queue.kind, mirroring: mirroring,
        groupSize: groupSize,
        options: QueueOptions(
          deadLetters: queue.deadLetters, singleActiveConsumer: queue.singleActiveConsumer),
        required: [])
    }
    require(of: &plan, isFaulted: isFaulted)
    for (place, queue) in plan.queues.enumerated()
    where queue.options.singleActiveConsumer && !queue.requirements.concern(.singleActive) {
      plan.queues[place].claimed.append(.singleActive)
    }
    return plan
  }

  private func plan(of scenario: Scenario, name: String, load: Duration?) -> TestPlan {
    let (faults, length) = scenario.resolve(seed: seed, netTick: cluster.netTick, kinds: kinds)
    var resolved = plan(name: name, faults: faults, load: load ?? length)
    resolved.exercises = scenario.exercises.filter { kinds.contains($0.queueType) }
    // A length that the user gives is exact, unless a step is still waiting for its trigger.
    if load == nil { resolved.loadExtension = scenario.loadExtension ?? .zero }
    if let load, faults.mayOutlast(load) {
      resolved.loadExtension = length - load + cluster.bootDeadline
    }

    // The reproduction of a known bug keeps the length with which it was measured.
    let isMeasured =
      scenario.isFromLibrary && KnownBug.all.contains { $0.scenario == scenario.name }
    resolved.needsEveryFault = isMeasured && faults.steps.contains(where: \.isOptional)
    // A boot can outlast the tail. The library and the suite have their own timing.
    let awaitsBoot =
      scenario.exercises.isEmpty && !faults.hasOptionalSteps && resolved.loadExtension == .zero
      && faults.steps.contains { $0.fault.kind.startsNode }
      && ScenarioLibrary.named(scenario.name)?.steps != scenario.steps
    if load == nil, faults.hasTriggers || awaitsBoot, !isMeasured,
      case .tail(let tail) = scenario.ending
    {
      resolved.tail = tail
    }
    return resolved
  }

  package func plan(name: String, faults: FaultSchedule, load: Duration) -> TestPlan {
    if drawsBehaviours { return withDrawnBehaviours().plan(name: name, faults: faults, load: load) }
    if let grouped = groupedPlan(name: name, faults: faults, load: load) { return grouped }
    let settings = WorkloadSettings(workload.parameters, choosing: parameters)
    // Policies match by name, and the control must get the settings of the faulted run.
    var queues = self.queues(named: scenario.name, settings: settings)
    let cluster = applySettings(to: &queues)
    for (place, queue) in zip(queues.indices, self.queues(named: name, settings: settings)) {
      queues[place].name = queue.name
    }
    let deadlines = self.deadlines.extended(
      from: scenario.netTick ?? Scenario.usualNetTick, to: cluster.netTick)
    var plan = TestPlan(
      name: name, seed: seed, cluster: cluster, leader: NodeID(1), queues: queues,
      workload: WorkloadPlan(name: workload.name, settings: settings), schedule: faults,
      load: load, deadlines: deadlines, criteria: criteria)
    plan.traffic = traffic.setting(choicesOf: plan.workload, to: true)
    plan.simulator = scenario.simulator
    resolveTraffic(in: &plan)
    require(of: &plan, isFaulted: !faults.steps.isEmpty)
    return plan
  }

  private func queues(named name: String, settings: WorkloadSettings) -> [QueuePlan] {
    var chosen: [QueuePlan] = []
    for kind in kinds {
      let policies = kind == .mirrored && !comparedPolicies.isEmpty ? comparedPolicies : [mirroring]
      for index in 0..<policies.count * queuesOfKind {
        let suffix = index == 0 ? "" : "-\(index + 1)"
        chosen.append(
          QueuePlan(
            id: QueueID(UInt32(chosen.count)),
            name: "stoat.\(name).\(queueNamePrefix)\(kind.rawValue)\(suffix)",
            kind: kind, mirroring: policies[index / queuesOfKind],
            groupSize: kind.isLog ? 0 : groupSize,
            required: []))
      }
    }
    return workload.queues(chosen, parameters: settings)
  }

  /// Asks of queues what workload, kind and faults imply and what policies and clients promise, and
  /// then what the user wants otherwise.
  private func require(of plan: inout TestPlan, isFaulted: Bool) {
    let targets = Set(plan.queues.compactMap(\.options.deadLetters))
    for (place, queue) in plan.queues.enumerated() {
      plan.queues[place].requirements = workload.requirements(of: queue, isFaulted: isFaulted)
      // Only the user can waive the account; a workload says which messages may go.
      if !plan.queues[place].requirements.concern(.atLeastOnce), !targets.contains(queue.id) {
        plan.queues[place].claimed.append(.atLeastOnce)
      }
      // A history without its plan names no workload.
      if queue.description.isRoutingTemplate {
        plan.queues[place].requirements.set(.routing, isRequired: true)
      }
      guard queue.kind.isLog else { continue }
      // A workload states what it expects of a queue.
      let own = plan.queues[place].required.filter { $0.applies(to: queue.description) }
      plan.queues[place].requirements = .usual(of: .stream, isFaulted: isFaulted)
      for guarantee in own { plan.queues[place].requirements.set(guarantee, isRequired: true) }
    }
    for (place, queue) in plan.queues.enumerated() where claimsTraces && queue.kind == .quorum {
      plan.queues[place].claimed.append(.stateMachineSafety)
    }
    plan.adaptRequirements()
    for change in scenario.requirements + requirementChanges { plan.queues.apply(change) }
  }
}

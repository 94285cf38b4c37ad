import Program
package import Requests
import Capabilities
import Environment
package import Configurations
package import Execution
import Features
package import Planning
import Harness
package import Judging
import Operations
import Scenarios

/// The scenarios of an assessment, most informative first, and the specs of their runs.
package struct AssessmentPlan: Sendable {
  /// A scenario and how to run it.
  package struct Entry: Sendable {
    package var scenario: AssessedScenario
    /// Nil if the scenario does not apply.
    package var options: PlanOptions?
    /// The policy that a queue gets during the run, after it has started without mirrors.
    var lateMirroring: Mirroring?
    /// The position of its scenario in the assessment.
    var owner = 0
    /// Whether it runs on the version to which the user is moving.
    package var isOnTarget = false
    var isTraced = false
  }

  /// The user's options applied to a scenario, given by name or path.
  package typealias Resolver = (String) throws -> PlanOptions

  package private(set) var entries: [Entry] = []
  let system: SystemSpec
  private let capabilities: SystemCapabilities
  /// The baseline's options, which hold the configuration of the assessment.
  private var base: PlanOptions
  private let version: String?
  private let groups: [ModelledGroup]
  /// Where the quorum queues run, if not on `system`.
  private(set) var target: SystemSpec?
  /// What is known before any run.
  package var migration = AssessedMigration()
  package var proposal: MigrationProposal?

  /// `chosen` replaces the standard set. `version` is RabbitMQ's; nil if only a run can tell.
  package init(
    system: ResolvedSystem, version: String?, chosen: [String]?, groups: [ModelledGroup] = [],
    omissions: [SuiteOmission] = [], mayTrace: Bool = true, resolve: Resolver
  ) throws {
    self.system = system.spec
    self.version = version
    self.groups = groups
    capabilities = system.capabilities
    base = try Self.adapt(resolve(ScenarioLibrary.none.name), to: groups)
    migration.warnings = base.configurationWarnings
    let requested = base.plan()
    var bugs = KnownBug.all.filter { bug in
      if system.traits.isVirtual { return chosen?.contains(bug.scenario) == true }
      // Streams and routing are assessed only on request.
      let isRequested =
        bug.queueType.isOnRequest
        ? requested.queues.contains { $0.kind == bug.queueType }
        : !bug.symptoms.contains(.routing)
          || requested.queueDescriptions.contains(where: \.isRoutingTemplate)
      guard isRequested || chosen?.contains(bug.scenario) == true else { return false }
      return system.traits.isRabbitMQ && (version.map { bug.affects($0) } ?? true)
    }
    var list: [Entry] = []
    if let chosen {
      var seen: Set<String> = [ScenarioLibrary.none.name]
      for name in chosen where seen.insert(name).inserted {
        if let place = bugs.firstIndex(where: { $0.scenario == name }) {
          list.append(try entry(for: bugs.remove(at: place)))
        } else if let omission = omissions.first(where: { $0.scenario == name }) {
          list.append(Self.excluded(omission))
        } else {
          list.append(try entry(named: name, title: nil, resolve))
        }
      }
      for place in list.indices { list[place].scenario.isChosen = true }
      list += bugs.map { Self.excluded($0, because: "--scenario does not name it") }
    } else {
      for fault in StandardFault.all(for: base.cluster.partitionHandling, on: system.spec) {
        list.append(try entry(named: fault.scenario, title: fault.title, resolve))
      }
      for bug in bugs { list.append(try entry(for: bug)) }
    }
    if base.load == nil {
      // Slow publishers need a longer baseline to confirm enough messages.
      let faults = list.filter { $0.scenario.bug == nil }
      let loads = faults.compactMap { $0.options?.controlPlan().load }
      base.load = loads.max()
    }
    let baseline = AssessedScenario(name: base.scenario.name, title: "No faults", role: .baseline)
    entries = [Entry(scenario: baseline, options: base)] + list
    for place in entries.indices {
      let plan = spec(of: entries[place], round: 0)?.plan
      entries[place].scenario.plan = plan
      entries[place].scenario.testsGroups = entries[place].options?.testsInstallation ?? false
      entries[place].owner = place
      entries[place].isTraced =
        mayTrace && entries[place].options.map(system.spec(tracing:))?.tracesReplicas == true
    }
  }

  private static func adapt(_ resolved: PlanOptions, to groups: [ModelledGroup]) -> PlanOptions {
    // Other queues and traffic could miss the situations.
    guard resolved.scenario.exercises.isEmpty else { return resolved }
    var options = resolved
    if options.scenario.isFromLibrary, StandardFault.withoutBacklog.contains(options.scenario.name)
    {
      options.letConsumersKeepUp()
    }
    options.test(groups)
    return options
  }

  /// Adds the runs of the quorum queues on another version. They come last, so that each version
  /// can reuse its cluster.
  package mutating func add(target other: AssessmentPlan) {
    target = other.system
    for place in entries.indices where entries[place].scenario.bug?.queueType == .quorum {
      entries[place].scenario.exclusion =
        "quorum queues run only on the target version; it applies to those that you use on "
        + "\(version ?? "the current version")"
    }
    var (unpaired, count) = (entries, entries.count)
    for var entry in other.entries {
      entry.isOnTarget = true
      entry.owner =
        unpaired.firstIndex { $0.scenario.name == entry.scenario.name }.map {
          unpaired.remove(at: $0).owner
        } ?? count
      count = max(count, entry.owner + 1)
      entries.append(entry)
    }
  }

  /// The system on which an entry runs.
  package func system(of entry: Entry) -> SystemSpec {
    entry.isOnTarget ? target ?? system : system
  }

  /// Lets the report of a run call its test queues by the names of the user's queues.
  func userQueues(in entry: Entry) -> [EnvironmentSetting] {
    guard entry.scenario.testsGroups else { return [] }
    return (entry.scenario.plan?.groups ?? []).compactMap { group in
      migration.queueNames(testedAs: group.id).map { .userQueues($0, ofGroup: group.id) }
    }
  }

  /// All runs in their order. Each round has the next seed.
  package func runs(rounds: Int) -> [(entry: Entry, spec: RunSpec)] {
    (0..<rounds).flatMap { round in
      entries.compactMap { entry in spec(of: entry, round: round).map { (entry, $0) } }
    }
  }

  /// The assessment before any run.
  package func assessment(budget: Duration) -> Assessment {
    let scenarios = entries.grouped(by: \.owner).map { sides -> AssessedScenario in
      let planned = sides.map(\.scenario).filter { $0.plan != nil }
      var scenario = planned.first ?? sides[sides.count - 1].scenario
      scenario.targetPlan = planned.dropFirst().first?.plan
      return scenario
    }
    var empty = Assessment(plan: base.plan(), scenarios: scenarios, budget: budget)
    empty.migration = migration
    empty.systemName = system.traits.isRabbitMQ ? nil : system.traits.name
    empty.isRabbitMQ = empty.systemName == nil
    return empty
  }

  /// Each round has the next seed. Nil if the entry has no run in this round.
  package func spec(of entry: Entry, round: Int) -> RunSpec? {
    guard var options = entry.options else { return nil }
    if round > 0, entry.scenario.role == .baseline { return nil }
    options.seed = base.seed &+ UInt64(round)
    // A known bug has its own requirements.
    options.claimsLiveness = capabilities.supports(.inspection) && entry.scenario.bug == nil
    var spec = RunSpec(options, withControl: false, system: system(of: entry))
    if entry.isTraced { spec.system.tracesReplicas = true }
    if let policy = entry.lateMirroring { mirrorLate(&spec.plan, with: policy) }
    if !capabilities.supports(.inspection) { Self.targetFirstNode(&spec.plan) }
    return spec
  }

  /// An attached cluster does not tell which node leads a queue.
  private static func targetFirstNode(_ plan: inout TestPlan) {
    for (place, step) in plan.schedule.steps.enumerated() {
      guard case .cutClients(.leader) = step.fault else { continue }
      plan.schedule.steps[place].fault = .cutClients(.node(NodeID(1)))
    }
  }

  private func mirrorLate(_ plan: inout TestPlan, with policy: Mirroring) {
    var unmirrored = policy
    unmirrored.replicas = 1
    unmirrored.named = []
    for place in plan.queues.indices where plan.queues[place].kind == .mirrored {
      plan.queues[place].mirroring = unmirrored
    }
    for place in plan.schedule.steps.indices
    where plan.schedule.steps[place].fault.kind == .setMirroring {
      plan.schedule.steps[place].fault = .setMirroring(policy)
    }
  }

  /// Only scenarios of the standard set have a `title`; they all run on the baseline's cluster.
  private func entry(named name: String, title: String?, _ resolve: Resolver) throws -> Entry {
    let library = ScenarioLibrary.named(name)
    if let library, let reason = obstacle(to: library, isStandard: title != nil) {
      return Entry(
        scenario: AssessedScenario(
          name: library.name, title: title ?? library.summary, role: .fault, exclusion: reason))
    }
    var options = try Self.adapt(resolve(name), to: groups)
    if title != nil { options.cluster = base.cluster }
    let scenario = AssessedScenario(
      name: options.scenario.name, title: title ?? options.scenario.summary, role: .fault)
    guard library?.name == StandardFault.lateMirror else {
      return Entry(scenario: scenario, options: options)
    }
    // The step sets one policy for all queues, so only the group with the riskiest one takes part.
    let mirrored = base.plan().queues.filter { $0.kind == .mirrored }
    let queue = mirrored.first { $0.mirroring.syncMode == .manual } ?? mirrored.first
    if let queue { options.keepGroup(GroupPlan.id(inQueueName: queue.name)) }
    return Entry(scenario: scenario, options: options, lateMirroring: queue?.mirroring)
  }

  private func obstacle(to scenario: Scenario, isStandard: Bool) -> String? {
    let aimed = (try? scenario.aimed(atOneOf: base.kinds)) ?? scenario
    if let kind = aimed.neededKinds(hasStreams: base.kinds.contains(.stream)).first(where: {
      !base.kinds.contains($0)
    }) {
      return "it needs \(kind.displayName) queues"
    }
    if !base.applications.isEmpty,
      scenario.steps.contains(where: { $0.fault.kind == .setMirroring })
    {
      return "Stoat does not change the policy of an application's queues"
    }
    // Nodes that Stoat starts could have the fault with other options, so there it is an error.
    if !system.traits.startsNodes {
      let steps = scenario.resolve(seed: base.seed, netTick: base.cluster.netTick).0.steps
      if let refusal = capabilities.refusals(of: steps).first { return refusal.reason }
    }
    if isStandard, base.cluster.nodes < scenario.fewestNodes {
      return "it needs \(scenario.fewestNodes) nodes"
    }
    return nil
  }

  /// The bug's own queues and clients on the assessed nodes: other traffic, or a policy that drops
  /// messages, could hide it.
  private func entry(for bug: KnownBug) throws -> Entry {
    let type = bug.queueType
    guard base.kinds.contains(type) else {
      return Self.excluded(bug, because: "it needs \(type.displayName) queues")
    }
    let scenario = try ScenarioFile.find(bug.scenario)
    if system.upgradeTo == nil, scenario.steps.contains(where: { $0.fault.kind == .upgrade }) {
      return Self.excluded(bug, because: "it needs --upgrade-to")
    }
    if let handling = scenario.partitionHandling, handling != base.cluster.partitionHandling {
      return Self.excluded(bug, because: "it occurs under \(handling.rawValue)")
    }
    if bug.conditions.contains(.khepri), !system.usesKhepri {
      return Self.excluded(bug, because: "it needs --khepri")
    }
    if bug.conditions.contains(.pauseMinority),
      system.usesKhepri || version.flatMap(BrokerRelease.init(_:))?.defaultStore == .khepri
    {
      return Self.excluded(
        bug,
        because: "the test cluster uses Khepri; an upgraded cluster that kept Mnesia has this bug")
    }
    if let reason = obstacle(to: scenario, isStandard: true) {
      return Self.excluded(bug, because: reason)
    }
    var options = try ScenarioFile.options(of: scenario, aimedAtOneOf: [type])
    options.kinds = [type]
    options.cluster = base.cluster
    options.requirementChanges += bug.required.map {
      RequirementChange(kind: type, guarantee: $0, isRequired: true)
    }
    return Entry(
      scenario: AssessedScenario(name: bug.scenario, title: bug.title, role: .bug(bug)),
      options: options)
  }

  private static func excluded(_ omission: SuiteOmission) -> Entry {
    let title = ScenarioLibrary.named(omission.scenario)?.summary ?? omission.scenario
    return Entry(
      scenario: AssessedScenario(
        name: omission.scenario, title: title, role: .fault, exclusion: omission.cause.message))
  }

  private static func excluded(_ bug: KnownBug, because reason: String) -> Entry {
    Entry(
      scenario: AssessedScenario(
        name: bug.scenario, title: bug.title, role: .bug(bug), exclusion: reason))
  }
}

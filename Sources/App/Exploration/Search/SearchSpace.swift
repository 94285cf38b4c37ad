import Capabilities
import Execution
import Generation
import Harness
import Operations
import Planning
import Program
import Requests
import Scenarios
import Workloads

/// What a search may vary: all that the system supports, less what the options fix.
struct SearchSpace {
  private let input: PlanInput
  private let system: ResolvedSystem
  private let notices: Notices
  private let choice: ConfigurationChoice
  /// The options as `stoat compare` reads them for a run without faults.
  private let base: PlanOptions

  init(_ input: PlanInput, on system: ResolvedSystem, notices: Notices) throws {
    self.input = input
    self.system = system
    self.notices = notices
    choice = try input.brokerConfiguration.choice(scenario: nil)
    try Self.checkRereadable(input.brokerConfiguration)
    var baseline = input
    baseline.schedule = ScenarioLibrary.none.name
    baseline.kinds = input.kinds ?? Self.kinds(showing: system.spec.plantedBugs)
    base = try baseline.options(on: system, notices: notices)
  }

  /// Throws if the system cannot run with these options.
  func settings(isDryRun: Bool) async throws -> SearchSettings {
    notices.warn(try await system.preflight([base.plan()], isDryRun: isDryRun))
    var settings = SearchSettings(system: system.spec, target: try await target())
    settings.configuration = choice
    if !choice.isEmpty { settings.overrides.configuration = try UserConfiguration(choice) }
    settings.overrides.partitionHandling =
      input.partitionHandling == nil ? nil : base.cluster.partitionHandling
    settings.overrides.netTick = input.netTick
    settings.overrides.bootDeadline = input.bootDeadline
    settings.overrides.requirements = base.requirementChanges
    return settings
  }

  private func target() async throws -> GenerationTarget {
    let plan = base.plan()
    let (capabilities, omissions) = await system.capabilitiesOnThisMachine()
    omissions.forEach(notices.show)
    var target = GenerationTarget(
      capabilities, kinds: base.kinds,
      workloads: input.workload == nil ? WorkloadCatalogue.fixed : [base.workload])
    if !system.spec.tracesReplicas { target.faults.removeAll { $0 == .storm } }
    let keepsMessages = !plan.queueAllowances.contains { $0.canLose || $0.retention != nil }
    let drawsRouting = capabilities.supports(.routing) && system.traits.isRabbitMQ && keepsMessages
    if input.workload == nil, !drawsRouting {
      target.workloads.removeAll { $0 is any BindingWorkload.Type }
    }
    try Self.requireSupportedWorkload(in: target)
    if base.hasBehaviours {
      target.unsupportedBehaviours = PlanOptions.behaviours(unsupportedOn: base.kinds) {
        capabilities.refusals(of: $0).count
      }
    }
    let configuresNodes = !choice.conf.isEmpty || choice.advancedConfig != nil
    if configuresNodes { target.tunesBroker = false }
    if input.nodes != nil || configuresNodes { target.nodes = base.cluster.nodes }
    if input.groupSize != nil { target.groupSize = base.groupSize }
    target.queueArguments.removeAll { name in
      plan.queues.contains { $0.options.arguments["x-" + name] != nil || $0.policy[name] != nil }
    }
    // A setting that survives two different starting values comes from the user.
    var probe = PlanOptions()
    probe.cluster.nodes = base.cluster.nodes
    probe.cluster.partitionHandling = .autoheal
    probe.cluster.netTick += .seconds(1)
    try probe.configure(choice)
    let handling = base.cluster.partitionHandling
    if input.partitionHandling != nil || probe.cluster.partitionHandling == handling {
      target.partitionModes = [handling]
    }
    if input.netTick != nil || probe.cluster.netTick == base.cluster.netTick {
      target.netTick = base.cluster.netTick
    }
    return target
  }

  /// The queue types in which these planted bugs can show; nil for all.
  private static func kinds(showing bugs: [String]) -> String? {
    let finders = bugs.compactMap { Complaint.Finder(ofPlanted: $0) }
    guard !bugs.isEmpty, finders.count == bugs.count else { return nil }
    let mirroring = finders.count(where: { $0.needsMirroredQueue })
    if mirroring == 0 { return "classic,quorum" }
    return mirroring == bugs.count ? "mirrored" : nil
  }

  private static func requireSupportedWorkload(in target: GenerationTarget) throws {
    for kind in target.kinds {
      if target.workloads.contains(where: { target.supports($0, on: kind) }) { continue }
      throw CommandFailure.usage(
        "--workload needs queue arguments that \(kind.displayName) queues lack in this RabbitMQ: "
          + "leave that type out of --queue-types, or test 3.10 or later")
    }
  }

  private static func checkRereadable(_ files: ConfigurationInput) throws {
    let single = [files.advancedConfig, files.definitions].compactMap { $0 }
    for path in files.rabbitmqConf + files.plugin + single
    where path == "-" || path == "/dev/stdin" || path.contains("/fd/") {
      throw CommandFailure.usage("explore cannot read a pipe: name a file, not \(path)")
    }
  }
}

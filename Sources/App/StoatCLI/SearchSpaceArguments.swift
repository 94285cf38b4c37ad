import ArgumentParser
import Broker
import Clients
import Execution
import Exploration
import Generation
import Harness
import Management
import Operations
import Planning
import Program
import Scenarios
import Systems
import Workloads

/// The options that fix what `stoat explore` would otherwise vary.
struct SearchSpaceArguments: ParsableArguments {
  @Option(
    name: .queueTypes,
    help: ArgumentHelp(
      """
      Comma-separated queue types: classic, mirrored, quorum, stream. (default: all that the \
      system has except streams, or those that a planted bug affects)
      """, valueName: "types"))
  var kinds: String?

  @Option(help: "The number of nodes, 1 to 9. (default: varied; 3 with a rabbitmq.conf)")
  var nodes: Int?

  @Option(
    help: "The partition handling strategy. (default: the configuration's, or varied)",
    completion: .list(PartitionHandling.allCases.map(\.rawValue)))
  var partitionHandling: String?

  @Option(help: "The net tick time. (default: the configuration's, or the generator's choice)")
  var netTick: TimeSpan?

  @Option(help: "The initial number of members of a quorum queue, or all. (default: varied)")
  var groupSize: ReplicaOption?

  @Option(
    help: "Use only this workload. (default: all workloads)",
    completion: .list(WorkloadCatalogue.all.map { $0.name }))
  var workload: String?

  @Option(
    help: "How long a node may take to boot before it is killed and started again. (default: 90s)")
  var bootDeadline: TimeSpan?

  @Option(help: "Additional guarantees that must hold: NAME or TYPE:NAME. (default: none)")
  var require: [String] = []

  @Option(help: "Guarantees whose violations are no findings: NAME or TYPE:NAME. (default: none)")
  var notRequire: [String] = []

  @OptionGroup(title: "Configuration") var brokerConfiguration: ConfigurationArguments

  /// Throws if the system is missing, or cannot run with these options.
  func searchSettings(on system: SystemSpec) async throws -> SearchSettings {
    let choice = try brokerConfiguration.choice(scenario: nil)
    try checkFilesAreRereadable()
    let base = try await resolve(on: system)
    let plan = base.plan()
    _ = try PlantedBugs(names: system.plantedBugs)
    try system.checkSupport(of: plan)
    if system.broker != .simulated { try await system.checkInstallation(for: plan) }

    var target = GenerationTarget(
      profile: system.generationProfile, kinds: base.kinds,
      workloads: workload == nil ? WorkloadCatalogue.all : [base.workload])
    let keepsMessages = !plan.queueAllowances.contains { $0.canLose || $0.retention != nil }
    if workload == nil, system.broker != .rabbitmq || system.client != .stoat || !keepsMessages {
      target.workloads.removeAll { $0 is any BindingWorkload.Type }
    }
    await Self.restrict(&target, to: system)
    try Self.requireSupportedWorkload(in: target)
    let configuresNodes = !choice.conf.isEmpty || choice.advancedConfig != nil
    target.tunesBroker = system.broker == .rabbitmq && !configuresNodes
    if nodes != nil || configuresNodes || system.broker == .attached {
      target.nodes = base.cluster.nodes
    }
    if groupSize != nil { target.groupSize = base.groupSize }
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
    if partitionHandling != nil || system.disruption != nil
      || probe.cluster.partitionHandling == handling
    {
      target.partitionModes = [handling]
    }
    if netTick != nil || system.disruption != nil || probe.cluster.netTick == base.cluster.netTick {
      target.netTick = base.cluster.netTick
    }

    var settings = SearchSettings(system: system, target: target)
    settings.configuration = choice
    if !choice.isEmpty { settings.overrides.configuration = try UserConfiguration(choice) }
    settings.overrides.partitionHandling = partitionHandling == nil ? nil : handling
    settings.overrides.netTick = netTick?.duration
    settings.overrides.bootDeadline = bootDeadline?.duration
    settings.overrides.requirements = base.requirementChanges
    return settings
  }

  /// The options as `stoat compare` reads them for a run without faults.
  private func resolve(on system: SystemSpec) async throws -> PlanOptions {
    var arguments = try PlanArguments.parse([])
    arguments.schedule = ScenarioLibrary.none.name
    arguments.kinds = kinds ?? Self.kinds(showing: system.plantedBugs)
    arguments.nodes = nodes
    arguments.partitionHandling = partitionHandling
    arguments.netTick = netTick
    arguments.groupSize = groupSize
    arguments.workload = workload
    arguments.bootDeadline = bootDeadline
    arguments.require = require
    arguments.notRequire = notRequire
    arguments.brokerConfiguration = brokerConfiguration
    let available = try await system.availableKinds()
    return try arguments.options(on: system, available: available)
  }

  /// The queue types in which these planted bugs can show; nil for all.
  private static func kinds(showing bugs: [String]) -> String? {
    let finders = bugs.compactMap { Complaint.Finder(ofPlanted: $0) }
    guard !bugs.isEmpty, finders.count == bugs.count else { return nil }
    let mirroring = finders.count(where: { $0.needsMirroredQueue })
    if mirroring == 0 { return "classic,quorum" }
    return mirroring == bugs.count ? "mirrored" : nil
  }

  /// Removes the faults and client options that the system does not support.
  private static func restrict(_ target: inout GenerationTarget, to system: SystemSpec) async {
    target.release = await system.rabbitMQRelease()
    if system.client != .stoat { target.fixedParameters["channels-per-connection"] = 1 }
    if system.cuts == .nft { target.faults.removeAll { $0 == .oneWayStream } }
    if await system.startsWithKhepri() {
      target.usesMnesia = false
      // The mode has no effect, and varying it would prevent the reuse of clusters.
      target.partitionModes = [.ignore]
    }
    // RabbitMQ 4.0 both removed mirrored queues and introduced the default limit.
    if system.broker == .rabbitmq || system.disruption != nil,
      let kinds = try? await system.availableKinds()
    {
      target.hasDefaultDeliveryLimit = !kinds.contains(.mirrored)
    }
    if system.broker == .rabbitmq, system.upgradeTo != nil { target.faults.append(.upgrade) }
    if system.broker == .rabbitmq {
      target.faults.append(.corruptFile)
      if system.hosts == nil, (try? await FakeClock.library(on: HostsAtHand.controller)) != nil {
        target.faults += [.clockJump, .clockStrobe]
      } else {
        Terminal.complain("clock faults are left out: they need local nodes and libfaketime")
      }
    }
    switch system.broker {
    case .simulated: break
    case .attached:
      target.faults = [.cutClients, .resetClients, .heal]
      if let file = system.disruption?.file {
        // A generated scenario ends a split brain with a kill.
        let canRejoin = !target.usesMnesia || file.obstacle(to: .kill) == nil
        target.faults = FaultKind.allCases.filter {
          file.obstacle(to: $0) == nil && (canRejoin || !$0.disconnectsPeers)
        }
      }
      target.hasMilestones = false
      target.partitionModes = [.ignore]
    case .rabbitmq, .embedded:
      if system.hosts == nil, (try? await HostsAtHand.checkFUSE()) != nil { return }
      target.faults.removeAll { $0.needsFaultFileSystem }
      Terminal.complain("disk faults are left out: they need local nodes and FUSE")
    }
  }

  private static func requireSupportedWorkload(in target: GenerationTarget) throws {
    for kind in target.kinds {
      if target.workloads.contains(where: { target.supports($0, on: kind) }) { continue }
      throw CommandFailure.usage(
        "--workload needs queue arguments that \(kind.displayName) queues lack in this RabbitMQ: "
          + "leave that type out of --kinds, or test 3.10 or later")
    }
  }

  private func checkFilesAreRereadable() throws {
    let files = brokerConfiguration
    let single = [files.advancedConfig, files.definitions].compactMap { $0 }
    for path in files.rabbitmqConf + files.plugin + single
    where path == "-" || path == "/dev/stdin" || path.contains("/fd/") {
      throw CommandFailure.usage("explore cannot read a pipe: name a file, not \(path)")
    }
  }
}

import Clients
import Environment
package import Harness
import Management
package import Operations
package import Planning
import Program
import RemoteHosts
import Systems
import Workloads

extension SystemSpec {
  /// The queue types of the broker, as far as this machine can tell: all of them for a RabbitMQ
  /// that is not installed here. With an upgrade, only those that both versions have.
  package func availableKinds() async throws -> [QueueKind] {
    if let disruption { return disruption.kinds }
    if [.embedded, .simulated].contains(broker) { return QueueKind.defaults }
    let first: RabbitMQInstallation? =
      if let home = try await resolvedHome() {
        try await RabbitMQInstallation.local(home: home)
      } else {
        try? await RabbitMQInstallation.local(home: nil)
      }
    let kinds = first?.kinds ?? QueueKind.allCases
    // A target that is missing here may exist on the hosts; the run reports it otherwise.
    guard let upgradeTo,
      let next = try? await RabbitMQInstallation.local(home: Self.home(ofUpgrade: upgradeTo))
    else { return kinds }
    return kinds.filter { next.kinds.contains($0) }
  }

  /// Whether a new cluster keeps its metadata in Khepri, by option or by its version. A RabbitMQ
  /// that is not installed on this machine is assumed to default to Mnesia.
  package func startsWithKhepri() async -> Bool {
    guard broker == .rabbitmq, !usesKhepri else { return usesKhepri }
    return (try? await RabbitMQInstallation.local(home: resolvedHome()))?.defaultsToKhepri ?? false
  }

  /// The numbers of the RabbitMQ version that the nodes start with; nil for another broker, or if
  /// it is not installed on this machine.
  package func rabbitMQRelease() async -> [Int]? {
    guard broker == .rabbitmq else { return disruption?.survey.release }
    return (try? await RabbitMQInstallation.local(home: resolvedHome()))?.release
  }

  /// The available queue types that a run has only if the user or the scenario asks for them.
  package var optInKinds: [QueueKind] {
    broker == .embedded || broker == .simulated ? [.mirrored] : []
  }

  /// Throws if the system cannot carry out the plan, before anything is started.
  func check(_ plan: TestPlan, on hosts: ReachedHosts?) async throws {
    try checkOptions(for: plan)
    try await checkFUSE(for: plan, on: hosts)
    guard plan.schedule.disordersPackets else { return }
    if plan.schedule.onlyLosesPackets, broker != .attached {
      guard await Self.lacksNetem(hosts) else { return }
      for host in hosts?.hosts.map(\.host) ?? [HostsAtHand.controller] {
        try await RandomLoss.check(host)
      }
      return
    }
    guard let hosts else { throw Self.needsNetem }
    for host in hosts.hosts {
      try await PacketDisorder.check(host.host, mixing: plan.schedule.mixesDuplicatingNetems)
    }
  }

  /// On this machine, netem would have to take over the whole loopback device.
  static func lacksNetem(_ hosts: ReachedHosts?) async -> Bool {
    for host in hosts?.hosts ?? []
    where (try? await PacketDisorder.check(host.host, mixing: false)) == nil { return true }
    return hosts == nil
  }

  /// Throws if the broker cannot carry out the plan or one of its faults. It contacts no host.
  package func checkSupport(of plan: TestPlan) throws {
    if broker == .simulated { return try checkSimulator(for: plan) }
    try checkOptions(for: plan)
    if !plan.schedule.onlyLosesPackets, hosts == nil { throw Self.needsNetem }
    for step in plan.schedule.steps {
      let kind = step.fault.kind
      if broker == .embedded, kind == .upgrade {
        throw CommandFailure.usage(
          "step \(step.id) upgrades nodes, which the embedded broker cannot do")
      }
      if !isObservable { try Self.checkAttached(step, allowing: Self.clientFaults) }
    }
  }

  /// Throws if the broker is not installed, or lacks the plan's queue types. It contacts no host,
  /// so the run checks a RabbitMQ on remote hosts.
  package func checkInstallation(for plan: TestPlan) async throws {
    if broker == .simulated { return }
    var local = self
    if hosts != nil {
      local.cuts = .relay
      if broker == .attached { throw Self.attachedWithHosts }
      if broker == .rabbitmq, plantedBugs.isEmpty { return }
    }
    _ = try await local.factory(on: nil, for: plan)
    guard hosts == nil else { return }
    try await checkFUSE(for: plan, on: nil)
    if plan.schedule.disordersPackets { try await RandomLoss.check(HostsAtHand.controller) }
    if plan.schedule.changesClocks { _ = try await FakeClock.library(on: HostsAtHand.controller) }
  }

  /// Throws if the plan has disk faults and a host of its nodes cannot mount the file system.
  @_optimize(none)  // Swift 6.3's optimiser crashes on this function.
  private func checkFUSE(for plan: TestPlan, on hosts: ReachedHosts?) async throws {
    guard plan.schedule.needsFaultFileSystem, broker == .rabbitmq || broker == .embedded else {
      return
    }
    if hosts == nil { try await HostsAtHand.checkFUSE() }
    for host in hosts?.hosts.prefix(plan.cluster.nodes) ?? [] {
      try await DiskMounts.checkUsable(
        on: host.host, program: host.nodeExecutable, directory: host.directory)
    }
  }

  /// Throws if the plan or an option does not apply to a simulated cluster.
  func checkSimulator(for plan: TestPlan) throws {
    let options = [
      ("--hosts", hosts != nil), ("--rabbitmq", version != nil), ("--rabbitmq-home", home != nil),
      ("--upgrade-to", upgradeTo != nil), ("--khepri", usesKhepri), ("--cuts", cuts != .relay),
      ("--client", client != .stoat),
    ]
    if let given = options.first(where: { $0.1 }) {
      throw CommandFailure.usage("\(given.0) does not apply to --system simulated: remove it")
    }
    if let step = plan.schedule.first(.upgrade) {
      throw CommandFailure.usage(
        "step \(step.id) upgrades nodes, which the simulated broker cannot do")
    }
    try checkConfiguration(of: plan)
    try checkEmbeddedFaults(of: plan)
  }

  /// Throws if the plan has a fault that does not apply to the embedded broker, real or simulated.
  package func checkEmbeddedFaults(of plan: TestPlan) throws {
    guard broker == .embedded || broker == .simulated else { return }
    if plan.hasStreams {
      throw CommandFailure.usage("the embedded broker has no streams: test RabbitMQ 3.9 or later")
    }
    if let step = plan.schedule.steps.first(where: { $0.fault.kind.has(.needsRabbitMQ) }) {
      throw CommandFailure.usage(
        "step \(step.id) is \(step.fault.name), which the embedded broker does not support: "
          + "remove the step, or test RabbitMQ"
      )
    }
    guard let step = plan.schedule.first(.enableFeatureFlags) else { return }
    throw CommandFailure.usage(
      "step \(step.id) is enable-feature-flags, but the embedded broker has no feature flags: "
        + "remove the step, or test RabbitMQ")
  }

  private static let needsNetem = CommandFailure(
    ExitStatus.unavailable,
    "the scenario duplicates or reorders packets, which needs hosts with netem: give a "
      + "host for each node with --hosts or --host")

  static let attachedWithHosts = CommandFailure.usage(
    "--hosts and --host do not apply to an attached cluster: remove them")

  private func checkOptions(for plan: TestPlan) throws {
    try checkConfiguration(of: plan)
    try checkEmbeddedFaults(of: plan)
    if broker == .attached { try checkAttached(plan) }
    if plan.queueDescriptions.contains(where: \.isRoutingTemplate),
      client != .stoat || broker == .attached
    {
      throw CommandFailure.usage(
        "the workload routing needs --client stoat, and nodes that Stoat starts")
    }
    if client != .stoat, plan.clients?.contains(where: { $0.connectionOwner != nil }) == true {
      throw CommandFailure.usage(
        "only --client stoat supports several channels per connection: use it, or "
          + "--set channels-per-connection=1")
    }
    if let step = plan.schedule.stepLosingMajority(of: plan.nodes) {
      throw CommandFailure.usage(
        "step \(step.id) is kill-forever and leaves no majority of the \(plan.cluster.nodes) "
          + "nodes: kill fewer nodes, or use a larger cluster")
    }
    if upgradeTo == nil, let step = plan.schedule.first(.upgrade) {
      throw CommandFailure.usage(
        "step \(step.id) upgrades nodes: set the version with --upgrade-to; stoat doctor lists the "
          + "available versions")
    }
    if plan.schedule.first(.upgrade) == nil, let step = plan.schedule.first(.enableFeatureFlags) {
      throw CommandFailure.usage(
        "step \(step.id) is enable-feature-flags, but a new cluster has all stable flags enabled: "
          + "add an upgrade step before it")
    }
    if cuts == .nft, let step = plan.schedule.first(.oneWayStream) {
      throw CommandFailure.usage(
        "step \(step.id) is one-way-stream, which dropping packets cannot produce: "
          + "remove --cuts nft")
    }
  }

  private static let clientFaults = FaultKind.allCases.filter(\.needsOnlyClientLinks)

  /// For compatibility, a single run accepts these, fails their steps and exits with 2.
  private static let toleratedWhenAttached: [FaultKind] = [
    .isolate, .bridge, .ring, .oneWay, .oneWayStream, .slowLinks, .kill, .killHost, .stop, .start,
    .restart, .upgrade, .pause, .resume, .setMirroring, .synchronise, .transferLeader,
  ]

  private static func checkAttached(_ step: FaultStep, allowing kinds: [FaultKind]) throws {
    if let event = step.trigger.occasion?.nodeEvent {
      throw CommandFailure.usage(
        "step \(step.id) waits for '\(event)', which Stoat cannot observe on an "
          + "attached cluster: use at or after")
    }
    guard kinds.contains(step.fault.kind) else {
      throw CommandFailure.usage(
        "step \(step.id) is \(step.fault.name), but on an attached cluster Stoat can disturb only "
          + "its own connections, unless you pass --faults")
    }
  }

  private static func check(_ plan: TestPlan, fits disruption: Disruption) throws {
    var problem = disruption.obstacle(to: plan.schedule.steps).map { "step \($0): \($1)" }
    let (survey, handling) = (disruption.survey, disruption.file.partitionHandling)
    if plan.cluster.netTick != survey.netTick || plan.cluster.partitionHandling != handling {
      problem =
        "the plan is for a net tick of \(plan.cluster.netTick.written) under "
        + "\(plan.cluster.partitionHandling.rawValue), but the cluster has "
        + "\(survey.netTick.written) and its faults file says \(handling.rawValue)"
    } else if let queue = plan.queues.first(where: { !disruption.kinds.contains($0.kind) }) {
      problem =
        "this RabbitMQ \(survey.version) has no \(queue.kind.rawValue) queues: use "
        + "--queue-types classic,quorum"
    }
    if let problem { throw CommandFailure.usage(problem) }
  }

  private func checkAttached(_ plan: TestPlan) throws {
    if let disruption { try Self.check(plan, fits: disruption) }
    for step in plan.schedule.steps where disruption == nil {
      try Self.checkAttached(step, allowing: Self.clientFaults + Self.toleratedWhenAttached)
    }
    if plan.hasStreams, disruption == nil {
      throw CommandFailure.usage(
        "streams do not expire, so on an attached cluster Stoat needs the management API to "
          + "remove them: add --faults"
      )
    }
    guard plan.cluster.nodes == addresses.count else {
      throw CommandFailure.usage(
        "the plan has \(plan.cluster.nodes) nodes, but there are \(addresses.count) broker "
          + "addresses: give one per node")
    }
    guard disruption != nil || !plan.queues.contains(where: { $0.kind == .mirrored }) else {
      throw CommandFailure.usage(
        "mirroring is set by a cluster policy, which Stoat cannot read or change over AMQP: use "
          + "--kinds classic,quorum (your policies may mirror the classic queues), or --faults")
    }
  }
}

extension FaultSchedule {
  func first(_ kind: FaultKind) -> FaultStep? { steps.first { $0.fault.kind == kind } }

  /// Whether no step duplicates or reorders packets, which only netem can.
  fileprivate var onlyLosesPackets: Bool {
    steps.allSatisfy { step in
      guard case .slowLinks(_, let conditions) = step.fault else { return true }
      return conditions.packets == PacketConditions(lost: conditions.packets.lost)
    }
  }
}

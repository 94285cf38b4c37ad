import CanonicalJSON
import Configurations
package import Environment
import Features
package import Harness
package import Hosts
import Locks
package import Operations
package import SystemControl
package import Systems

/// An attached cluster whose nodes Stoat disturbs with the commands of a faults file, and observes
/// through the management API.
package final class ManagedSystem: System {
  /// What the user has agreed to.
  package struct Consent: Hashable, Sendable {
    package var clusterName: String?
    package var allowsInUse: Bool

    package init(clusterName: String?, allowsInUse: Bool) {
      self.clusterName = clusterName
      self.allowsInUse = allowsInUse
    }

    /// Why it does not cover this cluster; nil if it does.
    package func refusal(of survey: ClusterSurvey) -> String? {
      guard let clusterName else {
        return
          "--faults kills and partitions the nodes of the cluster \"\(survey.names[0])\": "
          + "confirm with --disrupt and that name, or see the commands with --dry-run"
      }
      if survey.names.contains(clusterName) { return nil }
      return
        "--disrupt names \"\(clusterName)\", but this cluster is called \"\(survey.names[0])\": "
        + "check that it is the right one"
    }
  }

  private let clients: AttachedSystem
  private let survey: ClusterSurvey
  private let consent: Consent
  private let plan: TestPlan
  private let commands: NodeCommands
  private let processes: ManagedNodes
  private let partitions: ManagedPartitions
  private let queues: ManagedQueues
  /// The last answers about queues, and until when a fault may block further ones.
  private let known = Lock(
    (states: [NodeID: [String: QueueState]](), blockedUntil: ContinuousClock.now))
  /// The same for the nodes' views. Attempts to reconnect block them for a while after detection.
  private let views = Lock((last: [NodeID: ClusterView](), blockedUntil: ContinuousClock.now))
  private let isRepairing = Lock(false)
  /// Nil until a repair has run to its end.
  private let unrepaired = Lock<[String]?>(nil)
  private var access: ClusterAccess { commands.access }

  /// Changes nothing, and throws unless the user has agreed to disturb this cluster as it is now.
  package init(
    _ clients: AttachedSystem, access: ClusterAccess, consent: Consent, plan: TestPlan,
    journal: any UndoJournal, token: String
  ) async throws(SystemFailure) {
    // With its run ID, `stoat heal` need not search for the processes of a refused run.
    try journal.add(.endMarked(token: token))
    survey = try await ClusterSurvey(of: access)
    if let refusal = consent.refusal(of: survey) { throw SystemFailure(.unavailable, refusal) }
    if !consent.allowsInUse { try await ClusterUse.checkUnused(access, token: token) }
    self.clients = clients
    self.consent = consent
    self.plan = plan
    commands = NodeCommands(
      access, journal: ClusterJournal(token: token, cluster: survey.names[0], file: journal),
      interlock: .ofProcess)
    processes = ManagedNodes(commands, clients: clients)
    partitions = ManagedPartitions(
      commands, processes: processes, survey: survey, lease: plan.partitionLease)
    queues = ManagedQueues(access: access, token: token)
  }

  package var nodes: [NodeID] { clients.nodes }
  package var credentials: Credentials { clients.credentials }
  package var guest: GuestQueues? {
    GuestQueues(suffix: queues.suffix, expiry: ManagedQueues.expiry)
  }

  package func endpoint(of node: NodeID) -> Endpoint { clients.endpoint(of: node) }

  package func describe() async -> SystemDescription {
    var description = await clients.describe()
    description.settings += [
      Setting(.disruptedCluster, survey.names[0]),
      Setting("net_ticktime", "\(survey.netTick.components.seconds) s"),
      Setting(survey.usesKhepri ? .khepri : .mnesia),
    ]
    description.settings += nodes.map { Setting("name of \($0)", queues.nodeName($0)) }
    if access.file.usesFilter {
      description.settings.append(Setting(.cutsBetweenNodes, "by nftables"))
    }
    if !survey.fixedOperatorPolicies.isEmpty {
      let names = survey.fixedOperatorPolicies.joined(separator: ", ")
      description.changes.append(
        SetupChange(.leftOut, "could not outrank the locked operator policies (\(names))"))
    }
    return description
  }

  package func start() async throws(SystemFailure) {
    let actions = plan.schedule.steps.compactMap { access.file.actions(for: $0.fault.kind) }
    ClusterUse.hasOwnConnections.withLock { $0 = true }
    try await commands.checkShells()
    try await NodeIdentity(clients: clients, commands: commands, queues: queues).check(
      includesCommands: actions.contains { !$0.isEmpty })
    try await clients.start()
    if actions.contains([.isolate]) { try await partitions.start() }
  }

  package func prepare(_ planned: [QueuePlan]) async throws(SystemFailure) {
    // Somebody may have connected during the control run.
    if !consent.allowsInUse, commands.journal.stage(of: .removeQueues, access.virtualHost) != nil {
      try await ClusterUse.checkUnused(access, token: queues.token)
    }
    try await clients.prepare(planned)
    try commands.announce(.removeQueues, access.virtualHost, .needed)
    try await queues.setPolicies(of: planned, on: survey)
  }

  /// Repairs the cluster once; other callers wait for that. Call it before the run is cancelled,
  /// because a cancelled task can only leave the repair to the next call or to `stoat heal`.
  package func stop() async -> [String] {
    commands.close()
    while isRepairing.withLock({ exchange(&$0, with: true) }) {
      guard (try? await Task.sleep(for: .milliseconds(100))) != nil else { return [] }
    }
    defer { isRepairing.withLock { $0 = false } }
    let left = await clients.stop()
    if let earlier = unrepaired.withLock({ $0 }) { return left + earlier }
    var repair = ClusterRepair(
      access, journal: commands.journal, interlock: commands.interlock,
      bootDeadline: plan.cluster.bootDeadline)
    await repair.run()
    if !Task.isCancelled {
      unrepaired.withLock { [repair] in $0 = repair.left }
      if !repair.left.isEmpty { commands.interlock.set(.failedRepair) }
    }
    return left + repair.left
  }

  private func setBlocking(_ isBlocking: Bool) {
    if isBlocking {
      views.withLock { $0.blockedUntil = .now + survey.netTick * 5 / 4 + .seconds(15) }
    }
    known.withLock { $0.blockedUntil = .now + (isBlocking ? survey.netTick * 3 / 4 : .zero) }
  }
}

extension TestPlan {
  /// After how long a partition of an attached cluster ends by itself.
  package var partitionLease: Duration { .seconds(load.components.seconds + 30) }
}

extension ManagedSystem: ProcessFaults {
  package func kill(_ node: NodeID) async throws(SystemFailure) {
    try await processes.end(node, by: .kill)
  }

  package func shutDown(_ node: NodeID) async throws(SystemFailure) {
    try await processes.end(node, by: .stop)
  }

  package func suspend(_ node: NodeID) async throws(SystemFailure) {
    setBlocking(true)
    try await processes.pause(node)
  }

  package func resume(_ node: NodeID) async throws(SystemFailure) {
    setBlocking(false)
    try await processes.resume(node)
  }

  package func launch(_ node: NodeID) async throws(SystemFailure) {
    try await processes.launch(node)
  }

  package func awaitBoot(_ node: NodeID, onRetry: @Sendable (String) -> Void)
    async throws(SystemFailure)
  {
    try await processes.awaitBoot(node, within: plan.cluster.bootDeadline)
  }

  package func incarnation(of node: NodeID) async -> NodeIncarnation? {
    await processes.incarnation(of: node)
  }

  package func isSuspended(_ node: NodeID) async -> Bool? { await processes.isSuspended(node) }

  package func acceptsClients(_ node: NodeID) async -> Bool { await processes.acceptsClients(node) }
}

extension ManagedSystem: LinkFaults, LinkWatch {
  package var dropsPackets: Bool { true }

  package func cut(_ ways: [LinkWay], onlyStream: Bool) async throws(SystemFailure) {
    guard ways.allSatisfy(\.isBetweenNodes) else {
      return try await clients.cut(ways, onlyStream: onlyStream)
    }
    setBlocking(true)
    try await partitions.cut(ways)
  }

  package func open(_ ways: [LinkWay]) async throws(SystemFailure) {
    setBlocking(false)
    try await partitions.open(ways.filter(\.isBetweenNodes))
    try await clients.open(ways.filter { !$0.isBetweenNodes })
  }

  package func probe(_ ways: [LinkWay]) async throws(SystemFailure) -> LinkProbe {
    var probe = try await clients.probe(ways.filter { !$0.isBetweenNodes })
    try await partitions.add(ways.filter(\.isBetweenNodes), to: &probe)
    return probe
  }

  package func shape(_ ways: [LinkWay], _ conditions: LinkConditions) async throws(SystemFailure) {
    try await clients.shape(ways, conditions)
  }

  package func smooth(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await clients.smooth(ways)
  }

  package func resetClients(of nodes: [NodeID]) async throws(SystemFailure) {
    try await clients.resetClients(of: nodes)
  }

  package func resetConnections(of nodes: [NodeID]) async throws(SystemFailure) -> Int {
    try await clients.resetConnections(of: nodes)
  }

  package func worstLinkLag() async throws(SystemFailure) -> Duration {
    try await clients.worstLinkLag()
  }
}

extension ManagedSystem: DelayedInspection, QueueAdministration, EffectiveSettings {
  package var statisticsDelay: Duration { ClusterAccess.statisticsDelay }

  /// A node whose answer waits for a silent peer is not down, and has not changed its view yet.
  package func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    do throws(SystemFailure) {
      let view = try await access.view(of: node).cluster
      views.withLock { $0.last[node] = view }
      return view
    } catch {
      guard error.kind == .timedOut,
        let last = views.withLock({ .now < $0.blockedUntil ? $0.last[node] : nil }),
        await access.reaction(of: node) == .answers
      else { throw error }
      return last
    }
  }

  /// The API blocks until the nodes detect a partition or a pause, so the leaders from before it
  /// stand for that long, without counts.
  package func queueStates(_ names: [String], on node: NodeID) async throws(SystemFailure)
    -> [QueueState]
  {
    let last = known.withLock { $0 }
    if .now < last.blockedUntil, processes.isUndisturbed(node), let states = last.states[node] {
      return names.compactMap { states[$0] }
    }
    let states = try await queues.states(names, on: node)
    for var state in states {
      (state.ready, state.unacknowledged) = (nil, nil)
      known.withLock { [state] in $0.states[node, default: [:]][state.name] = state }
    }
    return states
  }

  package func effectiveSettings(of planned: [QueuePlan]) async throws(SystemFailure) -> [Setting] {
    let configured = planned.filter { !$0.policy.isEmpty }
    var settings: [Setting] = []
    for (queue, policy) in try await zip(configured, queues.policies(of: configured)) {
      guard let policy else {
        throw SystemFailure(
          .rejected,
          "RabbitMQ \(survey.version) does not apply the policy to \(queue.name): remove the "
            + "keys that its queue type lacks"
        )
      }
      settings.append(Setting("policy of \(queue.name)", policy.json.text()))
    }
    return settings
  }

  package func setMirroring(_ mirroring: Mirroring, of planned: [QueuePlan])
    async throws(SystemFailure)
  {
    var changed = planned
    for index in changed.indices {
      changed[index].mirroring = mirroring.replacing(planned[index].mirroring)
    }
    try commands.announce(.removeQueues, access.virtualHost, .needed)
    try await queues.setPolicies(of: changed, on: survey)
  }

  package func mirroring(of planned: [QueuePlan]) async throws(SystemFailure) -> [String] {
    try await queues.policies(of: planned).map { $0.map(PlannedPolicy.words(of:)) ?? "" }
  }

  package func words(for mirroring: Mirroring) -> String {
    PlannedPolicy.words(mirroring, queues.nodeName)
  }

  package func synchronise(_ queue: QueuePlan) async throws(SystemFailure) {
    try await queues.synchronise(queue)
  }

  package func transferLeader(of queue: QueuePlan, to node: NodeID) throws(SystemFailure) {
    throw SystemFailure(.unavailable, "the management API cannot move a single leader")
  }
}

extension ManagedSystem: StreamReplication {
  package func obstacleToCuttingStreams() async -> String? {
    partitions.filter == nil ? "Stoat cannot verify that your isolate command cuts it" : nil
  }
}

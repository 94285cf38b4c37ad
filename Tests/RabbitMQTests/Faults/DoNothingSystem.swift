import Environment
import Harness
import Operations
import SystemControl
import Systems

/// The real system with an injector that only pretends: it says yes and does nothing.
struct DoNothingSystem: QueueAdministration, HostFaults, LinkFaults, ClockFaults, FileCorruption {
  let real: RabbitMQSystem
  /// Whether kills and starts happen all the same.
  var killsNodes = false

  var nodes: [NodeID] { real.nodes }
  var credentials: Credentials { real.credentials }

  func cut(_ ways: [LinkWay], onlyStream: Bool) {}
  func shape(_ ways: [LinkWay], _ conditions: LinkConditions) {}
  func open(_ ways: [LinkWay]) {}
  func smooth(_ ways: [LinkWay]) {}
  func resetClients(of nodes: [NodeID]) {}
  func kill(_ node: NodeID) async throws(SystemFailure) {
    if killsNodes { try await real.kill(node) }
  }
  func setClock(of node: NodeID, to skew: ClockSkew) {}
  func corrupt(_ file: String, of node: NodeID, by damage: FileDamage, seed: UInt64) {}
  func killHost(_ node: NodeID) {}
  func shutDown(_ node: NodeID) {}
  func suspend(_ node: NodeID) {}
  func resume(_ node: NodeID) {}
  func launch(_ node: NodeID) async throws(SystemFailure) {
    if killsNodes { try await real.launch(node) }
  }
  func awaitBoot(_ node: NodeID, onRetry: @Sendable (String) -> Void) {}
  func setMirroring(_ mirroring: Mirroring, of queues: [QueuePlan]) {}
  func synchronise(_ queue: QueuePlan) {}
  func transferLeader(of queue: QueuePlan, to node: NodeID) {}

  func describe() async -> SystemDescription { await real.describe() }
  func start() async throws(SystemFailure) { try await real.start() }
  func prepare(_ queues: [QueuePlan]) async throws(SystemFailure) { try await real.prepare(queues) }
  func endpoint(of node: NodeID) -> Endpoint { real.endpoint(of: node) }
  func stop() async -> [String] { await real.stop() }
  func queueStates(
    _ names: [String], on node: NodeID
  ) async throws(SystemFailure) -> [QueueState] {
    try await real.queueStates(names, on: node)
  }
  func clockOffset(of node: NodeID) async throws(SystemFailure) -> Duration {
    try await real.clockOffset(of: node)
  }

  func dataFiles(_ roles: [DataFileRole], of node: NodeID) async throws(SystemFailure) -> [String] {
    try await real.dataFiles(roles, of: node)
  }

  func fingerprint(of file: String, on node: NodeID) async throws(SystemFailure) -> (
    size: Int, checksum: UInt32
  ) {
    try await real.fingerprint(of: file, on: node)
  }

  func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    try await real.clusterView(of: node)
  }
  func incarnation(of node: NodeID) async throws(SystemFailure) -> NodeIncarnation? {
    try await real.incarnation(of: node)
  }
  func isSuspended(_ node: NodeID) async -> Bool? { await real.isSuspended(node) }
  func isSilent(_ node: NodeID) async throws(SystemFailure) -> Bool {
    try await real.isSilent(node)
  }
  func acceptsClients(_ node: NodeID) async -> Bool { await real.acceptsClients(node) }
  func probe(_ ways: [LinkWay]) async throws(SystemFailure) -> LinkProbe {
    try await real.probe(ways)
  }
  func resetConnections(of nodes: [NodeID]) async throws(SystemFailure) -> Int {
    try await real.resetConnections(of: nodes)
  }
  func words(for mirroring: Mirroring) -> String { real.words(for: mirroring) }
  func mirroring(of queues: [QueuePlan]) async throws(SystemFailure) -> [String] {
    try await real.mirroring(of: queues)
  }
}

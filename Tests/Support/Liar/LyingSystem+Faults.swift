package import Environment
package import Harness
package import Operations
package import SystemControl

extension LyingSystem: ProcessFaults where Real: ProcessFaults {
  package func kill(_ node: NodeID) async throws(SystemFailure) { try await real.kill(node) }
  package func shutDown(_ node: NodeID) async throws(SystemFailure) {
    try await real.shutDown(node)
  }
  package func suspend(_ node: NodeID) async throws(SystemFailure) { try await real.suspend(node) }
  package func resume(_ node: NodeID) async throws(SystemFailure) { try await real.resume(node) }
  package func launch(_ node: NodeID) async throws(SystemFailure) { try await real.launch(node) }
  package func awaitBoot(
    _ node: NodeID, onRetry: @Sendable (String) -> Void
  ) async throws(SystemFailure) {
    try await real.awaitBoot(node, onRetry: onRetry)
  }
  package func incarnation(of node: NodeID) async throws(SystemFailure) -> NodeIncarnation? {
    try await real.incarnation(of: node)
  }
  package func isSuspended(_ node: NodeID) async -> Bool? { await real.isSuspended(node) }
  package func acceptsClients(_ node: NodeID) async -> Bool { await real.acceptsClients(node) }
}

extension LyingSystem: LinkFaults where Real: LinkFaults {
  package func cut(_ ways: [LinkWay], onlyStream: Bool) async throws(SystemFailure) {
    try await real.cut(ways, onlyStream: onlyStream)
  }
  package func shape(
    _ ways: [LinkWay], _ conditions: LinkConditions
  ) async throws(SystemFailure) {
    try await real.shape(ways, conditions)
  }
  package func open(_ ways: [LinkWay]) async throws(SystemFailure) { try await real.open(ways) }
  package func smooth(_ ways: [LinkWay]) async throws(SystemFailure) { try await real.smooth(ways) }
  package func resetClients(of nodes: [NodeID]) async throws(SystemFailure) {
    try await real.resetClients(of: nodes)
  }
  package func probe(_ ways: [LinkWay]) async throws(SystemFailure) -> LinkProbe {
    try await real.probe(ways)
  }
  package func resetConnections(of nodes: [NodeID]) async throws(SystemFailure) -> Int {
    try await real.resetConnections(of: nodes)
  }
}

extension LyingSystem: QueueAdministration where Real: QueueAdministration {
  package func setMirroring(
    _ mirroring: Mirroring, of queues: [QueuePlan]
  ) async throws(SystemFailure) {
    try await real.setMirroring(mirroring, of: queues)
  }
  package func mirroring(of queues: [QueuePlan]) async throws(SystemFailure) -> [String] {
    try await real.mirroring(of: queues)
  }
  package func words(for mirroring: Mirroring) -> String { real.words(for: mirroring) }
  package func synchronise(_ queue: QueuePlan) async throws(SystemFailure) {
    try await real.synchronise(queue)
  }
  package func transferLeader(
    of queue: QueuePlan, to node: NodeID
  ) async throws(SystemFailure) {
    try await real.transferLeader(of: queue, to: node)
  }
}

package import Environment
package import Harness
package import Operations
package import SystemControl

/// A cluster whose clients speak to liars; what is asked past the protocol, and everything else,
/// goes to the real one.
package struct LyingSystem<Real: QueueInspection>: QueueInspection {
  let real: Real
  private let proxies: [LyingProxy]
  private let isShared: Bool

  /// The liars before `real`, one for each of its nodes, in order. A cluster that `isShared` runs
  /// already, and goes on running.
  package init(_ real: Real, behind proxies: [LyingProxy], isShared: Bool = false) {
    precondition(proxies.count == real.nodes.count, "each node has its liar")
    self.real = real
    self.proxies = proxies
    self.isShared = isShared
  }

  package var nodes: [NodeID] { real.nodes }
  package var credentials: Credentials { real.credentials }
  package func endpoint(of node: NodeID) -> Endpoint {
    Endpoint(host: "127.0.0.1", port: proxies[Int(node.rawValue) - 1].port)
  }
  package func describe() async -> SystemDescription { await real.describe() }
  package func start() async throws(SystemFailure) { if !isShared { try await real.start() } }
  package func prepare(_ queues: [QueuePlan]) async throws(SystemFailure) {
    try await real.prepare(queues)
  }
  package func stop() async -> [String] { isShared ? [] : await real.stop() }
  package func queueStates(
    _ names: [String], on node: NodeID
  ) async throws(SystemFailure) -> [QueueState] {
    try await real.queueStates(names, on: node)
  }
  package func clusterView(of node: NodeID) async throws(SystemFailure) -> ClusterView {
    try await real.clusterView(of: node)
  }
}

package import Operations

/// Chooses the node of each connection attempt of a client: its own first, then all in turn.
package final class Failover {
  private let nodes: [NodeID]
  private var hasConnected = false
  /// The node of the latest attempt.
  private(set) var node: NodeID

  /// Nil without nodes to move to.
  init?(from node: NodeID, among nodes: [NodeID]) {
    if nodes.isEmpty { return nil }
    (self.node, self.nodes) = (node, nodes)
  }

  package func next() -> NodeID {
    if hasConnected { node = nodes.first { $0 > node } ?? nodes[0] }
    hasConnected = true
    return node
  }
}

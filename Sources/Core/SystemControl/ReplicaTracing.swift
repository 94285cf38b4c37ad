package import Environment
package import Operations

/// A system whose nodes can record the Raft entries that their replicas apply.
package protocol ReplicaTracing: System {
  /// Whether the nodes were started with tracing.
  var tracesReplicas: Bool { get }
  /// Discards what the nodes have recorded so far. All of them must be running.
  func restartTraces() async throws(SystemFailure)
  /// Ends a node's trace and takes it from the node. It lacks its last line if the node is running
  /// and could not end it.
  func takeTrace(of node: NodeID) async throws(SystemFailure) -> [UInt8]
}

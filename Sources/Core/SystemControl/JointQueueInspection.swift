package import Operations

/// A system in which one node's view of a queue takes a query of every node, so that all views
/// together cost no more than one.
package protocol JointQueueInspection: QueueInspection {
  /// The named queues as each of `nodes` sees them; nil for a node that does not answer.
  func queueStates(_ names: [String], onEach nodes: [NodeID]) async -> [[QueueState]?]
}

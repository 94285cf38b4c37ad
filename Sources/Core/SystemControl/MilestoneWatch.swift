package import Harness
package import Operations

/// A milestone that a node has reached, or an operation that it has begun.
package struct ReachedMilestone: Hashable, Sendable {
  /// What happened.
  package var occasion: Occasion
  /// The name of the queue; nil for a boot.
  package var queue: String?

  /// A milestone of a queue, or of the whole node.
  package init(_ occasion: Occasion, queue: String? = nil) {
    self.occasion = occasion
    self.queue = queue
  }
}

/// A system that reports elections, snapshots and boots as they happen.
package protocol MilestoneWatch: System {
  /// Reports the milestones of a node and of its replicas of these quorum queues, from now until
  /// the task is cancelled. It keeps watching while the node is down.
  func watchMilestones(
    of node: NodeID, queues: [String], report: @escaping @Sendable (ReachedMilestone) -> Void
  ) async
}

import Environment
package import Operations

/// The losses and duplicates that a queue's policy and its clients' choices allow.
package struct QueueAllowance: Hashable, Sendable {
  package var queue: QueueID
  /// Only the limits that drop or reject; dead-lettering a message does not drop it.
  package var policy: DropPolicy
  /// The most bytes that one message counts towards `max-length-bytes`; nil if unknown.
  package var largestMessage: Int?
  package var acknowledgesAutomatically = false
  /// Whether the queue keeps its messages in memory only. Quorum queues never do.
  package var isTransient = false
  package var resendsUnconfirmed = false
  /// Whether an operator purges or deletes the queue.
  package var isEmptiedByOperator = false
  /// False if messages have priorities.
  package var keepsOrder = true
  /// Whether a network partition makes nodes pause or restart.
  package var partitionsStopNodes = false
  /// How long the broker may take to notice a failed node.
  package var detectionTime = Duration.seconds(10)
  /// By how much clock faults can make a message seem older than it is.
  package var clockSkew = Duration.zero
  package var retention: StreamRetention?

  package init(queue: QueueID, policy: DropPolicy = DropPolicy()) {
    self.queue = queue
    self.policy = policy
  }

  /// Whether the clients' choices can lose a confirmed message.
  package var clientsCanLose: Bool { acknowledgesAutomatically || isTransient }

  /// Whether a correct broker may fail to deliver a confirmed message.
  package var canLose: Bool { policy.canDrop || clientsCanLose || isEmptiedByOperator }

  /// How many messages fit into the queue whatever their size; nil without a length limit.
  package var capacity: Int? {
    let bySize = policy.maxLengthBytes.map { $0 / max(1, largestMessage ?? .max) }
    return [policy.maxLength, bySize].compactMap { $0 }.min()
  }
}

extension Criteria {
  /// What is allowed for a queue; nil if nothing is.
  package func allowance(of queue: QueueID) -> QueueAllowance? {
    allowances.first { $0.queue == queue }
  }
}

package import Operations

/// What one client does that declares, fills and deletes queues.
package struct ChurnPlan: Sendable {
  /// How the churned queues are declared.
  package enum Durability: Int64, Sendable {
    case durable = 0
    case transient = 1
    /// Transient, and deleted by the broker when the connection ends.
    case exclusive = 2
  }

  /// The size of every message and probe, whatever that of the steady traffic.
  package static let messageBytes = 64

  /// The queue whose type and arguments the churned queues have.
  package var template: QueuePlan
  /// The node that the client connects to.
  package var node: NodeID
  package var durability: Durability
  /// How many queues exist at a time. Half of them, rounded down, are kept until the audit.
  package var queues: Int
  /// How many messages are published to each new queue.
  package var messages: Int
  /// The pause before the next queue is replaced.
  package var interval: Duration
  /// Whether the session gets with `no-ack`.
  package var acknowledgesAutomatically = false
  /// The nodes among which the client moves when its own is gone; empty if it stays.
  package var failoverNodes: [NodeID] = []
  /// Whether the audit empties a queue that nacks its probe, as a full `reject-publish` queue does.
  package var readsFullQueues = true

  package init(
    template: QueuePlan, node: NodeID, durability: Durability, queues: Int, messages: Int,
    interval: Duration
  ) {
    precondition(queues > 0 && interval > .zero, "churn needs a queue and an interval")
    self.template = template
    self.node = node
    self.durability = durability
    self.queues = queues
    self.messages = messages
    self.interval = interval
  }
}

/// A workload that churns queues beside its clients.
package protocol ChurningWorkload: Workload {
  /// The churning clients of one queue of the plan, at most one per node.
  func churners(of queue: QueuePlan, nodes: [NodeID]) -> [ChurnPlan]
}

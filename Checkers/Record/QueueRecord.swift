package import Environment
import Harness
package import Operations

/// What happened to one queue. The lists hold indexes into the tables of the record.
package struct QueueRecord: Sendable {
  /// A requeue that had definitely taken effect: its channel got an answer to a later dequeue.
  package struct Requeue: Sendable {
    package let hold: Int32
    /// That dequeue.
    package let request: Int32
  }

  /// An attempt to confirm that the queue is empty.
  package struct DrainAttempt: Sendable {
    package let event: BrokerEvent
    package let at: Instant
    package let position: HistoryRecord.Position
    /// How many rows `HistoryRecord.messages` had.
    package let messageCount: Int
    /// The last operation or delivery on the queue, and the last settlement on any.
    package let lastActivity: Instant
    package let lastSettlement: Instant
  }

  package let id: QueueID
  let isStream: Bool
  /// The messages that were published to it.
  package internal(set) var messages: [Int32] = []
  package internal(set) var holds: [Int32] = []
  /// By element of `holds`, for a stream: its offset plus one, or 0.
  package internal(set) var offsets: [UInt32] = []
  /// The dequeues that brought one of its messages, in the order of their answers.
  package internal(set) var gets: [Int32] = []
  /// The dequeues that found it empty, in the same order.
  package internal(set) var empties: [Int32] = []
  /// The consumes and cancels in the order in which they were sent, and the dequeues without an
  /// answer. Each of them can take messages unseen.
  package internal(set) var requests: [Int32] = []
  /// The timeline entries of its consumes and cancels.
  package internal(set) var subscriptions: [Int32] = []
  /// Whether any client asked it for messages.
  package internal(set) var isConsumed = false
  package internal(set) var requeues: [Requeue] = []
  package internal(set) var drainAttempts: [DrainAttempt] = []
  /// The unanswered gets whose delivery tag a multiple ack may have covered.
  package internal(set) var possiblyAckedGets: [Int32] = []
  /// Whether an unanswered request, or an ack of what it brought, may have removed messages.
  package internal(set) var mayBeTakenUnseen = false
  /// When its consumers lost their sessions.
  package internal(set) var consumerLosses: [Int64] = []
  /// Of the last loss of a session that had asked it for messages.
  package internal(set) var lastConsumerLoss: HistoryRecord.Position = 0
  /// The confirms that came in time.
  package internal(set) var confirmed = 0
  /// The confirms of the churned and bound queues that have its settings, and those that were late.
  package internal(set) var sideConfirms = (all: 0, late: 0)
  /// The most confirmed messages that no consumer had received yet.
  package internal(set) var mostWaiting = 0
  package internal(set) var hasDropWitness = false
  package internal(set) var operations: [OperatorRecord] = []
  package internal(set) var availability: QueueAvailability

  var lastActivity = Instant.always

  /// When the nodes confirmed that it was empty.
  package var proofs: [Int64] {
    drainAttempts.filter { $0.event.kind == .drained }.map(\.at.nanoseconds)
  }

  init(_ queue: QueueDescription, in header: HistoryHeader, criteria: Criteria) {
    (id, isStream) = (queue.id, queue.isStream)
    availability = QueueAvailability(of: queue, in: header, criteria: criteria)
  }
}

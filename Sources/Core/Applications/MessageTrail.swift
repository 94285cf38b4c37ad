import Environment
import Operations

/// What the history shows of one copy of a publish.
struct MessageTrail: Sendable {
  /// What consumers did with it in one queue.
  struct Visit: Sendable {
    enum State: Sendable { case unseen, held, requeued, discarded, acked }

    let queue: QueueID
    var state = State.unseen
    /// How many deliveries were acked, and whether Stoat's drain was the first to do so.
    var acks: UInt8 = 0
    var isDrained = false
    /// The command that last received it.
    var consumer: UInt8?
    /// Whether that command did not requeue it.
    var isKept = false
    /// Since it last entered the queue.
    var deliveries: Int32 = 0
    /// Of its last delivery.
    var session = SessionID(.max)
    var deliveredAt = Instant.zero
    var settledAt = Instant.zero

    var isAcked: Bool { acks > 0 }
  }

  /// How its publish ended.
  enum Answer: Sendable {
    case confirmed, nacked, unanswered
    /// After a rollback, or if its body was cut off.
    case notSent
  }

  let id: MessageID
  let publishedAt: Instant
  var completedAt = Instant(nanoseconds: .max)
  /// Nil if its body never reached the proxy completely.
  var facts: PublishFacts?
  /// In the queue that it was published to.
  var first: Visit
  /// In the queues that it reached as a dead letter.
  var later: [Visit] = []
  /// The number of the receipt that was acked first, among all of the history.
  var ackedReceipt: UInt32?
  var answer = Answer.unanswered
  /// A program that received it while another delivery `isKept`.
  var secondReceiver: UInt8?
  var wasDiscarded = false
  /// Whether a program received it as a dead letter, or again after rejecting it.
  var wasRetried = false
  var isReturned = false
  /// Whether its publisher held an unacked delivery when it was published.
  var wasPublishedWhileHolding = false
  /// Whether its last consumer published nothing between the delivery and the ack.
  var wasAckedWithoutPublish = false
  /// If so, the position of the message that it acked next, before it lost its deliveries.
  var nextAcked: Int32?
  /// Version 1 of the record has this in place of `later`.
  var isDeadLettered = false

  var queue: QueueID { first.queue }
  var wasSent: Bool { answer != .notSent }
  var isConfirmed: Bool { answer == .confirmed }
  var wasSeen: Bool { first.state != .unseen || !later.isEmpty }
  /// Whether it is known to have left its queue without an ack.
  var hasMoved: Bool { wasDiscarded || !later.isEmpty }
  /// The command that received it and did not requeue it.
  var receiver: UInt8? { first.isKept ? first.consumer : later.first(where: \.isKept)?.consumer }

  subscript(queue: QueueID) -> Visit {
    get { queue == first.queue ? first : later.first { $0.queue == queue } ?? Visit(queue: queue) }
    set {
      if queue == first.queue {
        first = newValue
      } else if let index = later.firstIndex(where: { $0.queue == queue }) {
        later[index] = newValue
      } else {
        later.append(newValue)
      }
    }
  }
}

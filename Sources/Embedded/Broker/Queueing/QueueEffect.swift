/// What follows from a command outside of the queue. Plain queues know only some of these.
package enum QueueEffect: Hashable, Sendable {
  /// A session may use the queue. The leader watches it from now on, to command `close`.
  case opened(SessionID, acceptsPublishes: Bool)
  /// A session that the queue does not know (any more) wanted something.
  case unknownSession(SessionID)
  /// A publish is safe.
  case confirm(SessionID, sequence: UInt64)
  /// A publish was not taken, since a plain queue is full. Nothing of it is left.
  case refused(SessionID, sequence: UInt64)
  /// Publishes are missing: the session has to send all from `next` on.
  case missingPublishes(SessionID, next: UInt64)
  /// The queue has become too long, or short enough again.
  case acceptPublishes(SessionID, Bool)
  /// A consumer is there; its deliveries follow.
  case consuming(ConsumerID)
  /// A consumer is not there, since it or another one is exclusive.
  case consumeRefused(ConsumerID)
  /// Consumers or gets are missing: the session has to send all from `next` on.
  case missingConsumers(SessionID, next: UInt32)
  /// A consumer has become the single active one.
  case activated(ConsumerID)
  /// A message for a consumer.
  case deliver(ConsumerID, Delivery)
  /// A consumer gets nothing more.
  case cancelled(ConsumerID)
  /// The answer to a get, with the number of messages left; nil if there was none.
  case got(ConsumerID, Delivery?, remaining: Int)
  /// Nobody can get from a queue with a single active consumer.
  case getRefused(ConsumerID)
  /// The answer to a purge.
  case purged(SessionID, count: Int)
  /// A dropped message to publish, without waiting for what comes of it.
  case deadLetter(QueuedMessage)
  /// A dropped message to publish until all its queues have it; then `deadLettersConfirmed`.
  case forward(Delivery)
  /// Nobody has used the queue for too long, or will any more: it is to be deleted.
  case unused
  /// A message is gone. It changes nothing; every replica may note it.
  case dropped(number: UInt64, DropReason)
}

/// A message that somebody holds, under the number by which he will settle it.
package struct Delivery: Hashable, Sendable {
  /// Counts the deliveries of one consumer from 1; a gap tells that one was lost on the way.
  package var number: UInt64
  /// The message.
  package var message: QueuedMessage

  /// The delivery `number` of somebody.
  package init(number: UInt64, message: QueuedMessage) {
    self.number = number
    self.message = message
  }
}

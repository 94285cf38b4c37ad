package import Environment

/// A message in a queue: 32 bytes beside its body, which all replicas of a node's copy share.
package struct QueuedMessage: Hashable, Sendable {
  /// What was published: properties and body, in whatever form the broker keeps them.
  package let payload: [UInt8]
  /// Its place in the order in which the queue took messages in, from 1.
  package let number: UInt64
  /// The last instant at which it may still be handed out.
  package let expiry: Instant
  /// How often it was handed out and came back.
  package var returns: UInt32 = 0
  /// Whether a plain queue has written it to the journal.
  package var isRecorded = false
  /// Why it left the queue; nil as long as it is in there.
  package var dropReason: DropReason?

  /// A message that was published to a queue.
  package init(payload: [UInt8], number: UInt64, expiry: Instant = .never) {
    self.payload = payload
    self.number = number
    self.expiry = expiry
  }

  /// Whether a consumer has to be told that somebody may have seen it before.
  package var isRedelivered: Bool { returns > 0 }
}

/// Why a queue parted with a message that nobody has acknowledged.
package enum DropReason: UInt8, Hashable, Sendable, CaseIterable {
  /// Its time to live was over.
  case expired
  /// The queue was too long.
  case maxLength
  /// It came back more often than the queue allows.
  case deliveryLimit
  /// A consumer rejected it for good.
  case rejected
}

package import Environment
package import Operations

/// A publish with its outcome, or a message that the broker moved to a dead-letter queue.
package struct MessageRecord: Sendable {
  /// How its client saw the publish end.
  package enum Outcome: UInt8, Sendable {
    case pending, confirmed, notWritten, returned, nacked, timedOut
    /// Indeterminate for another reason than a nack or a timeout.
    case interrupted
    /// No client published it to this queue.
    case deadLettered
  }

  /// What else is known of it.
  package struct Flags: OptionSet, Sendable {
    package let rawValue: UInt8

    @inlinable package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// It was not written in the order of the invocations, so channel order does not cover it.
    @inlinable package static var unordered: Flags { Flags(rawValue: 1) }
    /// A consumer received it, from any queue.
    @inlinable package static var received: Flags { Flags(rawValue: 2) }
    /// What the broker's frames said, whatever outcome the client recorded.
    @inlinable package static var acked: Flags { Flags(rawValue: 4) }
    @inlinable package static var nacked: Flags { Flags(rawValue: 8) }
    @inlinable package static var returned: Flags { Flags(rawValue: 16) }
    /// It was written with a sequence number.
    @inlinable package static var numbered: Flags { Flags(rawValue: 32) }
    /// Its ack was a confirm, rather than the end of a return.
    @inlinable package static var promised: Flags { Flags(rawValue: 64) }
    /// It had no confirm, and the broker answered the close of its channel.
    @inlinable package static var closedInOrder: Flags { Flags(rawValue: 128) }
  }

  package let message: MessageID
  package let invokedAt: Int64
  /// `.max` while it is pending.
  package internal(set) var endedAt = Int64.max
  package let operation: UInt32
  /// The session to which it was written.
  package internal(set) var session: Int32 = -1
  /// Its latest hold.
  package internal(set) var last: Int32 = -1
  package let queue: UInt16
  package internal(set) var outcome = Outcome.pending
  package internal(set) var flags: Flags = []

  /// Whether it was confirmed before its deadline.
  @inlinable package var isConfirmed: Bool { outcome == .confirmed }
  /// `.max` unless it `isConfirmed`.
  @inlinable package var confirmedAt: Int64 { isConfirmed ? endedAt : .max }
  @inlinable package var hasFailed: Bool { outcome == .notWritten || outcome == .returned }
  @inlinable package var isDeadLetter: Bool { outcome == .deadLettered }

  /// Whether it ended without an ack or a nack.
  @inlinable package var isUnanswered: Bool { outcome == .timedOut || outcome == .interrupted }
}

/// A `basic.ack` for a publish that had already ended as indeterminate.
package struct LateConfirm: Hashable, Sendable {
  package var message: MessageID
  package var queue: QueueID
  package var at: Instant
  /// Whether it stands for the answer to an orderly close, and not for an ack.
  package var isClose = false
}

/// An ack, nack or return that belongs to no outstanding publish.
package struct StrayAnswer: Sendable {
  /// Why it fits none.
  package enum Kind: Sendable {
    case neverPublished(ConfirmAnswer, highest: UInt64)
    case alreadyAnswered(ConfirmAnswer)
    case nothingOutstanding(ConfirmAnswer)
    case returned(MessageID)
  }

  package let kind: Kind
  package let session: SessionID
  package let at: Instant
}

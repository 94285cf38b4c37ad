package import Operations

/// One delivery, from its arrival until its consumer settled it or lost its session.
package struct Hold: Sendable {
  /// How it ended.
  package enum End: UInt8, Sendable {
    /// It was still held when the history ended.
    case held
    /// Its session was lost first.
    case abandoned
    case acked, requeued, discarded
    /// The broker forgot the message when it sent it.
    case taken

    init(_ kind: SettlementKind) {
      switch kind {
      case .ack: self = .acked
      case .requeue, .reject: self = .requeued
      case .discard: self = .discarded
      }
    }
  }

  /// What else is known of the delivery.
  package struct Flags: OptionSet, Sendable {
    package let rawValue: UInt8

    @inlinable package init(rawValue: UInt8) { self.rawValue = rawValue }

    /// The lowest three bits are those of `MessageDefects`.
    @inlinable package static var redelivered: Flags { Flags(rawValue: 8) }
    @inlinable package static var pushed: Flags { Flags(rawValue: 16) }
    /// Another open session consumed from the queue when it arrived.
    @inlinable package static var contested: Flags { Flags(rawValue: 32) }
    /// Its settlement had the flag `multiple`.
    @inlinable package static var settledInBulk: Flags { Flags(rawValue: 64) }
    /// It was requeued by basic.reject.
    @inlinable package static var rejected: Flags { Flags(rawValue: 128) }
  }

  /// The broker sent it no earlier than this.
  package let sentAfter: Int64
  /// The same, if the broker always kept to the prefetch.
  package let roomAfter: Int64
  package let receivedAt: Int64
  /// When it was settled; `.max` if it was not.
  package internal(set) var endedAt = Int64.max
  package let tag: UInt64
  /// -1 if it brought something that was not published to its queue.
  package let message: Int32
  package let session: Int32
  /// The hold of the same message that arrived before it.
  package let previous: Int32
  package let position: HistoryRecord.Position
  /// Of its settlement, or of the loss of its session.
  package internal(set) var endPosition = HistoryRecord.Position.max
  package let queue: UInt16
  package internal(set) var end = End.held
  package internal(set) var flags: Flags

  @inlinable package var isFlagged: Bool { flags.contains(.redelivered) }
  @inlinable package var isPushed: Bool { flags.contains(.pushed) }
  @inlinable package var defects: MessageDefects { MessageDefects(rawValue: flags.rawValue & 7) }
  /// Whether its consumer processed the message.
  @inlinable package var isEffect: Bool { end == .acked || end == .taken }
  /// Whether its consumer removed the message from the queue, by an ack or a discard.
  @inlinable package var isAcked: Bool { isEffect || end == .discarded }
  /// Whether it arrived on a session that was already lost, so that nobody held it.
  @inlinable package var isOnLostSession: Bool { end == .abandoned && endPosition == position }
}

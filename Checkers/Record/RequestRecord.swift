import Operations

/// An operation other than a publish, with its outcome.
package struct RequestRecord: Sendable {
  /// The `Action`, without its parameters.
  package enum Kind: UInt8, Sendable {
    case get, take, drain, consume, cancel
  }

  /// How it ended.
  package enum Outcome: UInt8, Sendable {
    case pending, failed, indeterminate
    /// It was answered with a message.
    case delivered
    /// It was answered otherwise: a dequeue found the queue empty.
    case answered
  }

  package let invokedAt: Int64
  /// `.max` while it is pending.
  package internal(set) var endedAt = Int64.max
  package let operation: UInt32
  /// The session to which it was written before it ended.
  package internal(set) var session: Int32 = -1
  /// The delivery that it brought.
  package internal(set) var hold: Int32 = -1
  package internal(set) var endPosition = HistoryRecord.Position.max
  package let client: UInt16
  package let queue: UInt16
  /// Of a consume; 0 is unlimited.
  package let prefetch: UInt16
  package let kind: Kind
  package internal(set) var outcome = Outcome.pending

  @inlinable package var isDequeue: Bool { kind != .consume && kind != .cancel }
  /// Whether it may or may not have taken effect.
  @inlinable package var isIndeterminate: Bool { outcome == .pending || outcome == .indeterminate }

  /// Nil for a publish.
  init?(_ invocation: Invocation, queue: Int, at: Int64) {
    switch invocation.action {
    case .publish: return nil
    case .get: (kind, prefetch) = (.get, 0)
    case .take: (kind, prefetch) = (.take, 0)
    case .drain: (kind, prefetch) = (.drain, 0)
    case .cancel: (kind, prefetch) = (.cancel, 0)
    case .consume(let asked): (kind, prefetch) = (.consume, asked)
    }
    invokedAt = at
    operation = invocation.operation.rawValue
    client = UInt16(clamping: invocation.client.rawValue)
    self.queue = UInt16(queue)
  }
}

import Operations

/// Matches receipts with enqueues where several enqueues have the same value.
///
/// The queue is a multiset, as in Jepsen's `total-queue`. A receipt takes the oldest unreceived
/// enqueue that has been invoked, and a confirmed one before an indeterminate one. Every enqueue
/// that is open to a receipt is open to all later ones, so no other matching loses fewer values.
/// Another one may have a better order; see `ImportedKnowledge.Gap.uniqueValues`.
struct RepeatedValues: Sendable {
  private struct Pending: Sendable {
    private var messages: [MessageID] = []
    private var next = 0

    mutating func append(_ message: MessageID) { messages.append(message) }

    mutating func popFirst() -> MessageID? {
      guard next < messages.count else { return nil }
      next += 1
      return messages[next - 1]
    }
  }

  private struct Copies: Sendable {
    var confirmed = Pending()
    var indeterminate = Pending()
    /// The copy that was received last, or else the first one. A surplus receipt counts for it.
    var latest: MessageID

    mutating func receive() -> MessageID {
      if let message = confirmed.popFirst() ?? indeterminate.popFirst() { latest = message }
      return latest
    }
  }

  private var copies: [JepsenKey: Copies] = [:]

  var isEmpty: Bool { copies.isEmpty }

  /// Declares that a value is enqueued again after `earlier`, before the history is replayed.
  mutating func declare(_ key: JepsenKey, after earlier: MessageID) {
    if copies[key] == nil { copies[key] = Copies(latest: earlier) }
  }

  /// Records the invocation of an enqueue that does not fail. Unique values are ignored.
  mutating func enqueue(_ key: JepsenKey, as message: MessageID, isConfirmed: Bool) {
    if isConfirmed {
      copies[key]?.confirmed.append(message)
    } else {
      copies[key]?.indeterminate.append(message)
    }
  }

  /// The message that a receipt of `key` stands for; nil if the value is unique.
  mutating func receive(_ key: JepsenKey) -> MessageID? {
    copies[key]?.receive()
  }
}

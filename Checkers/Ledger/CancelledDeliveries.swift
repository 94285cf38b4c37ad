/// Bounds the messages that cancels requeued before any client saw them; instants in nanoseconds.
///
/// A quorum queue requeues the deliveries that reach the channel after a cancel. Those are at most
/// a prefetch per cancel, and were published before the queue had applied it.
struct CancelledDeliveries: Sendable {
  /// More than any history has messages.
  private static let unlimited = 1 << 40
  /// A channel may answer a cancel this long before the queue applies it.
  private static let delay: Int64 = 1_000_000_000

  private(set) var explained = 0
  private var largestPrefetch = 0
  private var remaining = 0
  private var unanswered = 0
  private var lastAnswer = Int64.min

  /// A prefetch of 0 is unlimited.
  mutating func subscribe(prefetch: Int) {
    largestPrefetch = max(largestPrefetch, prefetch == 0 ? Self.unlimited : prefetch)
  }

  mutating func cancel() {
    unanswered += 1
    remaining = min(Self.unlimited, remaining + largestPrefetch)
  }

  mutating func answer(at instant: Int64) {
    unanswered = max(0, unanswered - 1)
    lastAnswer = instant
  }

  /// Whether a cancel explains the `redelivered` flag on the first delivery of a message.
  mutating func explain(publishedAt: Int64) -> Bool {
    guard remaining > 0, unanswered > 0 || publishedAt <= lastAnswer + Self.delay else {
      return false
    }
    remaining -= 1
    explained += 1
    return true
  }
}

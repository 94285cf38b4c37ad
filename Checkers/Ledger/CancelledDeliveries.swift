import Harness
import Operations
import Record

/// Bounds the messages that cancels requeued before any client saw them.
///
/// A quorum queue requeues the deliveries that reach the channel after a cancel. Those are at most
/// a prefetch per cancel, and were published before the queue had applied it.
struct CancelledDeliveries {
  /// A channel may answer a cancel this long before the queue applies it, in nanoseconds.
  private static let delay: Int64 = 1_000_000_000

  private let record: HistoryRecord
  private let isAutomatic: Bool
  private var entries: ArraySlice<TimelineEntry>
  private var largestPrefetch = 0
  private var remaining = 0
  private var unanswered = 0
  private var lastAnswer = Int64.min

  init(of queue: Int, in record: HistoryRecord) {
    self.record = record
    let allowance = record.criteria.allowance(of: record.queues[queue].id)
    isAutomatic = allowance?.acknowledgesAutomatically == true
    entries = record.queues[queue].subscriptions.map { record.timeline[Int($0)] }[...]
  }

  /// Whether a cancel explains the `redelivered` flag on a first delivery. Calls must come in the
  /// order of arrival.
  mutating func explain(_ hold: Hold) -> Bool {
    while let entry = entries.first, entry.position < hold.position {
      apply(entries.removeFirst())
    }
    let publishedAt = record.messages[Int(hold.message)].invokedAt
    guard remaining > 0, unanswered > 0 || publishedAt <= lastAnswer + Self.delay else {
      return false
    }
    remaining -= 1
    return true
  }

  private mutating func apply(_ entry: TimelineEntry) {
    let request = record.requests[Int(entry.request)]
    switch (entry.event.event, request.kind) {
    case (.written, .consume):
      let isUnlimited = request.prefetch == 0 || isAutomatic
      largestPrefetch = max(largestPrefetch, isUnlimited ? .unlimited : Int(request.prefetch))
    case (.written, .cancel):
      unanswered += 1
      remaining = min(.unlimited, remaining + largestPrefetch)
    case (.completed(_, .ok), .cancel):
      unanswered = max(0, unanswered - 1)
      lastAnswer = request.endedAt
    default: break
    }
  }
}

import Environment
import Harness
import Operations
import Record

/// Dates the losses of one queue, so that a later failure cannot explain them.
///
/// A message was lost once a later one has been delivered while nothing failed: it was then neither
/// ready, nor on its way to a consumer.
struct Overtakings {
  /// How long a delivery may take while nothing fails.
  private static let transit = Duration.seconds(1)
  /// How long the broker may take to requeue what it had sent to a lost or cancelled consumer.
  private static let requeue = Duration.seconds(3)

  /// Ascending in both members.
  private var passages: [(publishedAt: Instant, passedAt: Instant)] = []
  private var lastFailure: Instant

  init(of place: Int, in record: HistoryRecord) {
    let (queue, effects) = (record.header.queues[place], record.faults.narrowDisturbances)
    lastFailure = effects.only(.failures).incidents.map(\.from).max() ?? .always
    // When a consumer may have left deliveries unseen.
    var interruptions = record.messages.filter { $0.isUnanswered || $0.outcome == .nacked }
      .map(\.endedAt)
    interruptions += record.requests.filter { $0.outcome == .indeterminate }.map(\.endedAt)
    interruptions += record.requests.filter { $0.kind == .cancel }.map(\.invokedAt)
    for event in record.timeline.map(\.event) {
      if case .sessionLost = event.event { interruptions.append(event.at.nanoseconds) }
      // A failed host can explain only the losses that were not certain by then.
      if case .watched(let watch) = event.event, !watch.hostOutages.isEmpty { lastFailure = .never }
    }
    interruptions.sort()
    // A message that has left a queue with a dead-letter queue may be in that one.
    guard queue.deadLetters == nil else { return }
    guard record.planWithUsage(of: place)?.usage.marks.priorities ?? 0 < 2 else { return }
    let disturbances = effects.only(.disturbances, in: EffectScope(consumersOf: queue))
    var all: [(publishedAt: Instant, passedAt: Instant)] = []
    for hold in record.queues[place].holds.lazy.map({ record.holds[Int($0)] })
    where hold.message >= 0 && hold.previous < 0 {
      let message = record.messages[Int(hold.message)]
      let seen = message.rounded(hold.receivedAt).instant
      let passed = seen + Self.transit
      let next = interruptions.firstPlace { $0.instant < seen.earlier(by: Self.requeue) }
      if next < interruptions.count, interruptions[next].instant <= passed { continue }
      if !disturbances.occur(from: seen, to: passed) {
        all.append((message.invokedAt.instant, passed))
      }
    }
    for passage in all.sorted(by: { $0.passedAt < $1.passedAt })
    where passage.publishedAt > passages.last?.publishedAt ?? .always {
      passages.append(passage)
    }
  }

  /// When a message that was in the queue at `instant` had left it, if that was before a failure.
  func departure(after instant: Instant) -> Instant? {
    let index = passages.firstPlace { $0.publishedAt <= instant }
    guard index < passages.count, passages[index].passedAt < lastFailure else { return nil }
    return passages[index].passedAt
  }
}

import Environment
import Harness
import Operations

/// Bounds the deliveries from one queue that no client received; instants in nanoseconds.
///
/// A message that was passed over had left the queue, unless it was in flight to a client that
/// never got it. Such a message is requeued, and a policy may drop it later.
struct UnseenDeliveries: Sendable {
  /// A missing message, and when it was passed over.
  struct Candidate: Sendable {
    var number: Int
    var invokedAt: Int64
    var confirmedAt: Int64
    var passedAt: Int64
  }

  /// Up to `count` deliveries of messages that were confirmed from `horizon` on, passed over from
  /// `from` on and published by `until`.
  private struct Window: Sendable {
    var horizon: Int64
    var from: Int64
    var until: Int64
    var count: Int
  }

  /// Ordered by `until`.
  private let windows: [Window]

  /// `grace` is how long after an interruption the broker may still deliver.
  init(_ exposure: QueueExposure, in log: DropLog, grace: Int64) {
    let disturbance = log.disturbance
    // A delivery does not stay in flight for longer than `grace` in a healthy cluster.
    let calmUntil = disturbance.cameUnplanned ? Int64.min : disturbance.from - grace
    var windows: [Window] = []
    for interruption in exposure.interruptions {
      let subscription = exposure.subscriptions[interruption.subscription]
      let silentFrom = interruption.at - QueueDrops.heartbeatTimeout.nanoseconds
      let from = interruption.endsSession ? min(calmUntil, silentFrom) : calmUntil
      windows.append(
        Window(
          horizon: disturbance.cameUnplanned ? Int64.min : interruption.earliestHorizon,
          from: max(subscription.startedAt, from), until: interruption.at + grace,
          count: subscription.prefetch == 0 ? Int.max : subscription.prefetch))
    }
    for dequeue in exposure.unansweredDequeues {
      let until = dequeue.sessionLostAt.map { max($0, log.lastDisturbedAt) + grace } ?? Int64.max
      windows.append(Window(horizon: Int64.min, from: dequeue.at, until: until, count: 1))
    }
    self.windows = windows.sorted { $0.until < $1.until }
  }

  /// The numbers of the candidates that can each have been delivered unseen.
  func possible(among candidates: [Candidate]) -> Set<Int> {
    match(candidates, isBounded: false)
  }

  /// The numbers of as many candidates as can have been delivered unseen in one execution.
  func most(among candidates: [Candidate]) -> Set<Int> {
    match(candidates, isBounded: true)
  }

  /// Running maxima widen each window to a range of the candidates in publish order. For ranges,
  /// serving the one that ends first with the earliest free candidates is a maximum matching.
  private func match(_ candidates: [Candidate], isBounded: Bool) -> Set<Int> {
    let ordered = candidates.sorted { $0.invokedAt < $1.invokedAt }
    let publishes = ordered.map(\.invokedAt)
    let confirms = runningMaxima(ordered.map(\.confirmedAt))
    let passes = runningMaxima(ordered.map(\.passedAt))
    // Leads from each position towards the next free one.
    var next = Array(0...ordered.count)
    var matched: Set<Int> = []
    for window in windows {
      var position = max(lowerBound(confirms, window.horizon), lowerBound(passes, window.from))
      var left = isBounded ? window.count : Int.max
      while left > 0 {
        while next[position] != position {
          next[position] = next[next[position]]
          position = next[position]
        }
        guard position < ordered.count, publishes[position] <= window.until else { break }
        matched.insert(ordered[position].number)
        next[position] = position + 1
        left -= 1
      }
    }
    return matched
  }
}

/// For each position, the greatest value up to it.
func runningMaxima(_ values: [Int64]) -> [Int64] {
  var results: [Int64] = []
  results.reserveCapacity(values.count)
  for value in values { results.append(max(results.last ?? value, value)) }
  return results
}

import Environment
import Harness
import Operations
import Record

/// What a publisher has been waiting for.
struct PublisherProgress: Sendable {
  /// Fewer failures do not show that the publisher kept trying.
  private static let fewestFailures = 3

  /// The first publish since the last confirm.
  private var waitingSince: Instant?
  private var failures = 0
  private var lastFailure = Instant.zero
  /// The unanswered publishes of the open session, in order; kept for quorum queues only.
  private var unanswered: [(message: Int32, writtenAt: Instant)] = []
  /// The latest of its publishes that was answered.
  private var latestAnswered: Int32 = -1

  mutating func publish(at now: Instant) {
    if waitingSince == nil { waitingSince = now }
  }

  mutating func succeed() {
    waitingSince = nil
    failures = 0
  }

  /// Counts a failure; those before `calmSince` no longer count.
  mutating func fail(at now: Instant, calmSince: Instant) {
    failures = lastFailure < calmSince ? 1 : failures + 1
    lastFailure = now
  }

  mutating func write(_ message: Int32, at now: Instant) { unanswered.append((message, now)) }

  /// A channel answers a returned publish itself, so that overtakes those which wait for the queue.
  mutating func answer(_ message: Int32, isReturned: Bool) {
    guard let place = unanswered.firstIndex(where: { $0.message == message }) else { return }
    unanswered.remove(at: place)
    if !isReturned { latestAnswered = max(latestAnswered, message) }
  }

  /// A new session does not end the wait for a confirm.
  mutating func endSession() {
    (unanswered, latestAnswered) = ([], -1)
  }

  /// Since when all publishes have failed, if that lasted for `deadline` after `calmSince`.
  func stallStart(calmSince: Instant, deadline: Duration) -> Instant? {
    guard let waitingSince, failures >= Self.fewestFailures else { return nil }
    let start = max(waitingSince, calmSince)
    return lastFailure - start >= deadline ? start : nil
  }

  /// The oldest unanswered publish, if the broker answered a later one and so has read it.
  var skipped: (message: Int32, writtenAt: Instant)? {
    unanswered.first.flatMap { $0.message < latestAnswered ? $0 : nil }
  }
}

/// Whether a consumer is ready for a delivery, and since when.
struct ConsumerProgress: Sendable {
  /// The first sample at which it was idle, and the counts of its queue then.
  struct Idleness: Sendable {
    let since: Instant
    let deliveries: Int
    let backlog: Int
  }

  private(set) var idle: Idleness?
  private var isSubscribed = false

  /// How many deliveries it has not settled.
  private(set) var held = 0

  mutating func setSubscribed(_ isSubscribed: Bool) {
    self.isSubscribed = isSubscribed
    idle = nil
  }

  mutating func receive() {
    held += 1
    idle = nil
  }

  mutating func settle() { held -= 1 }

  /// A consumer that holds a message may be at its prefetch limit, so it is not idle.
  mutating func sample(isOwed: Bool, deliveries: Int, backlog: Int, at now: Instant) {
    guard isOwed, isSubscribed, held == 0 else {
      idle = nil
      return
    }
    if idle == nil { idle = Idleness(since: now, deliveries: deliveries, backlog: backlog) }
  }

  mutating func restartClock() { idle = nil }
}

extension MessageRecord {
  /// Whether its ack followed a return, which the client may have been unable to attribute.
  var followsReturn: Bool {
    flags.contains(.returned) || flags.contains(.acked) && !flags.contains(.promised)
  }
}

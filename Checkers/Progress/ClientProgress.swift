import Environment
import Harness
import Operations

/// What a publisher has been waiting for.
struct PublisherProgress: Sendable {
  /// Fewer failures do not show that the publisher kept trying.
  private static let fewestFailures = 3

  /// The first publish since the last confirm.
  private var waitingSince: Instant?
  private var failures = 0
  private var lastFailure = Instant.zero
  /// The publishes of the open session; kept for quorum queues only.
  private var unanswered = UnansweredPublishes()
  private var highestAnswered: UInt64 = 0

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

  mutating func write(_ written: Written, at now: Instant) throws(CheckerFailure) {
    var entry = UnansweredPublishes.Entry(message: nil, operation: written.operation)
    entry.writtenAt = now
    try unanswered.assign(written.sequence, entry)
  }

  mutating func receive(_ answer: ConfirmAnswer) {
    let sequence = answer.multiple && answer.sequence == 0 ? unanswered.last : answer.sequence
    guard sequence > 0, sequence <= unanswered.last else { return }
    if answer.multiple {
      _ = unanswered.answer(through: sequence)
    } else {
      _ = unanswered.answer(sequence)
    }
    highestAnswered = max(highestAnswered, sequence)
  }

  /// A new session does not end the wait for a confirm.
  mutating func endSession() {
    unanswered = UnansweredPublishes()
    highestAnswered = 0
  }

  /// Since when all publishes have failed, if that lasted for `deadline` after `calmSince`.
  func stallStart(calmSince: Instant, deadline: Duration) -> Instant? {
    guard let waitingSince, failures >= Self.fewestFailures else { return nil }
    let start = max(waitingSince, calmSince)
    return lastFailure - start >= deadline ? start : nil
  }

  /// The oldest unanswered publish, if the broker answered a later one and so has read it.
  var skipped: UnansweredPublishes.Entry? {
    guard let oldest = unanswered.oldest, oldest.sequence < highestAnswered else { return nil }
    return oldest.entry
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
  private var tags = HeldTags()
  /// How many deliveries it has not settled.
  private(set) var held = 0

  mutating func setSubscribed(_ isSubscribed: Bool) {
    self.isSubscribed = isSubscribed
    idle = nil
  }

  mutating func receive(_ tag: UInt64) {
    tags.append(HeldTag(tag: tag, slot: .none, queue: 0))
    held += 1
    idle = nil
  }

  mutating func settle(_ settlement: Settlement) {
    let bound = settlement.tag == 0 ? UInt64.max : settlement.tag
    if settlement.multiple {
      while tags.takeFirst(through: bound) != nil { held -= 1 }
    } else if tags.take(settlement.tag) != nil {
      held -= 1
    }
  }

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

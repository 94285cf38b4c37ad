import Environment
import Harness
import Operations

/// Dates losses, so that a later failure cannot explain them.
protocol LossDating: Sendable {
  mutating func observe(_ event: TimedEvent, quietFrom: Instant)
  mutating func noteReturn(of slot: MessageSlot, at now: Instant)
  /// When each of these requeued messages was last back in its queue.
  func lastReturns(of slots: Set<MessageSlot>) -> [MessageSlot: Instant]
  /// Tells when a loss was certain, if that was before a failure that could explain it.
  func dating(
    _ queue: QueueDescription, at place: Int, in messages: MessageStore, under effects: FaultEffects
  ) -> (_ queuedAt: Instant, _ isRequeued: Bool) -> Instant?
}

/// A message was lost once a later one has been delivered while nothing failed: it was then neither
/// ready, nor on its way to a consumer.
struct Overtakings: LossDating {
  /// The deliveries of one queue that date losses.
  struct Dates {
    /// Ascending in both members.
    fileprivate var passages: [(publishedAt: Instant, passedAt: Instant)] = []

    /// When a message that was in the queue at `instant` had left it; nil if nothing shows that.
    func departure(after instant: Instant) -> Instant? {
      let index = passages.firstPlace { $0.publishedAt <= instant }
      return index < passages.count ? passages[index].passedAt : nil
    }
  }

  /// How long a delivery or a requeue may take while nothing fails.
  private static let transit = Duration.seconds(1)
  /// How long the broker may take to requeue what it had sent to a lost or cancelled consumer.
  private static let requeue = Duration.seconds(3)

  /// When a consumer may have left deliveries unseen, in order.
  private var interruptions: [Instant] = []
  /// Whether a host failed, which can explain only the losses that were not certain by then.
  private var hasHostOutage = false
  private var returns: [(slot: MessageSlot, at: Instant)] = []

  @inline(__always)
  mutating func observe(_ event: TimedEvent, quietFrom: Instant) {
    switch event.event {
    case .invoked(let invocation):
      if case .cancel = invocation.action { interruptions.append(event.at) }
    case .sessionLost, .completed(_, .info): interruptions.append(event.at)
    case .watched(let watch): if !watch.hostOutages.isEmpty { hasHostOutage = true }
    default: break
    }
  }

  mutating func noteReturn(of slot: MessageSlot, at now: Instant) { returns.append((slot, now)) }

  func lastReturns(of slots: Set<MessageSlot>) -> [MessageSlot: Instant] {
    if slots.isEmpty { return [:] }
    return returns.reduce(into: [:]) {
      if slots.contains($1.slot) { $0[$1.slot] = $1.at + Self.transit }
    }
  }

  func dating(
    _ queue: QueueDescription, at place: Int, in messages: MessageStore, under effects: FaultEffects
  ) -> (_ queuedAt: Instant, _ isRequeued: Bool) -> Instant? {
    // A message that has left a queue with a dead-letter queue may be in that one.
    guard queue.deadLetters == nil else { return { _, _ in nil } }
    let dates = dates(
      of: place, in: messages,
      under: effects.only(.disturbances, in: EffectScope(consumersOf: queue)))
    let lastFailure: Instant =
      hasHostOutage ? .never : effects.only(.failures).incidents.map(\.from).max() ?? .always
    return { queuedAt, _ in dates.departure(after: queuedAt).flatMap { $0 < lastFailure ? $0 : nil }
    }
  }

  private func dates(of queue: Int, in messages: MessageStore, under disturbances: FaultEffects)
    -> Dates
  {
    var all: [(publishedAt: Instant, passedAt: Instant)] = []
    messages.forEach { _, _, state in
      guard Int(state.queue) == queue, let seen = state.seenAt else { return }
      let passed = seen + Self.transit
      let next = interruptions.firstPlace { $0 < seen.earlier(by: Self.requeue) }
      if next < interruptions.count, interruptions[next] <= passed { return }
      if disturbances.occur(from: seen, to: passed) { return }
      all.append((Instant(nanoseconds: state.invokedAt), passed))
    }
    var dates = Dates()
    for passage in all.sorted(by: { $0.passedAt < $1.passedAt })
    where passage.publishedAt > dates.passages.last?.publishedAt ?? .always {
      dates.passages.append(passage)
    }
    return dates
  }
}

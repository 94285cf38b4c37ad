import Environment
import Harness
import Operations

/// Tracks where one consumer is in its `ConsumerLifecycle`.
struct SubscriptionSchedule: Sendable {
  private let lifecycle: ConsumerLifecycle
  private let client: ClientID
  private var departures: UInt64 = 0
  /// The choices for the current subscription and when it ends; nil until it is accepted.
  private var current: (turn: ConsumerChurn.Turn, endsAt: Instant)?
  private var absentUntil = Instant.zero
  private var tagNumber = 0
  /// The channel incarnation whose prefetch is known to be set.
  private var limitedIncarnation: UInt32?

  init(_ lifecycle: ConsumerLifecycle, of client: ClientID) {
    self.lifecycle = lifecycle
    self.client = client
  }

  /// The tag of the current or next subscription.
  var tag: String { tagNumber == 0 ? "stoat" : "stoat-\(tagNumber)" }

  /// The earliest time of the next subscription during the load.
  func nextStart(loadBegan: Instant) -> Instant {
    max(loadBegan + lifecycle.joinDelay, absentUntil)
  }

  /// Begins a subscription on a channel.
  mutating func subscribe(to queue: String, prefetch: Int, incarnation: UInt32) -> Subscription {
    current = nil
    return Subscription(
      queue: queue, tag: tag, prefetch: limitedIncarnation == incarnation ? nil : prefetch,
      priority: lifecycle.priority)
  }

  /// When the accepted subscription ends, counted from the first call; nil if it does not.
  mutating func end(acceptedBy now: Instant) -> Instant? {
    if current == nil, let turn = lifecycle.churn?.turn(of: client, number: departures) {
      current = (turn, now + turn.lifetime)
    }
    return current?.endsAt
  }

  /// Ends the subscription and returns the choices for it.
  mutating func depart(at now: Instant) -> ConsumerChurn.Turn? {
    guard let turn = current?.turn else { return nil }
    current = nil
    departures += 1
    absentUntil = now + turn.absence
    return turn
  }

  /// Records a cancel-ok. Only then may the tag change, because no delivery for the old one can
  /// follow.
  mutating func confirmCancel(reusingTag: Bool, incarnation: UInt32?) {
    if !reusingTag { tagNumber += 1 }
    limitedIncarnation = incarnation
  }
}

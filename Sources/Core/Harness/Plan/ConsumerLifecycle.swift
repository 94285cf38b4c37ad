import Environment
package import Operations

/// When a push consumer subscribes and leaves during the load, and its priority.
///
/// Once the load ends, every consumer subscribes and stays.
package struct ConsumerLifecycle: Hashable, Sendable {
  /// The value of `x-priority`; nil sends none.
  package var priority: Int32?
  /// How long after the start of the load it first subscribes.
  package var joinDelay: Duration
  /// Nil if it never ends a subscription itself.
  package var churn: ConsumerChurn?

  /// A lifecycle.
  package init(priority: Int32? = nil, joinDelay: Duration = .zero, churn: ConsumerChurn? = nil) {
    self.priority = priority
    self.joinDelay = joinDelay
    self.churn = churn
  }
}

/// How consumers end their subscriptions. Shares are in thousandths and are taken in the order of
/// the properties; the remaining subscriptions end with a cancel and an immediate consume.
///
/// A consumer's k-th subscription is a function of (seed, client, k).
package struct ConsumerChurn: Hashable, Sendable {
  /// How a subscription ends.
  package enum Departure: Hashable, Sendable, CaseIterable {
    /// basic.cancel, and basic.consume as soon as it is answered.
    case resubscribe
    /// basic.cancel, and basic.consume on the same channel after an absence.
    case cancel
    /// channel.close.
    case closeChannel
    /// connection.close.
    case closeConnection
    /// The socket is closed without an AMQP handshake.
    case dropConnection
  }

  /// The random choices for one subscription.
  package struct Turn: Hashable, Sendable {
    /// From consume-ok to the departure.
    package var lifetime: Duration
    /// How it ends.
    package var departure: Departure
    /// From the departure to the next subscription.
    package var absence: Duration
    /// Whether the subscription after a cancel reuses the consumer tag.
    package var reusesTag: Bool
    /// Whether a resubscription sends its cancel and its consume together, with `no-wait`.
    package var isPipelined = false
  }

  private static let stream: UInt64 = 0x6368_0000_0000

  /// The seed of the plan.
  package var seed: UInt64
  /// The mean duration of a subscription.
  package var lifetime: Duration
  /// The mean time without a subscription.
  package var absence: Duration
  /// The share of `Departure.cancel`.
  package var cancelled = 0
  /// The share of `Departure.closeChannel`.
  package var closedChannel = 0
  /// The share of `Departure.closeConnection`.
  package var closedConnection = 0
  /// The share of `Departure.dropConnection`.
  package var dropped = 0
  /// Thousandths of the cancels after which the consumer tag is reused.
  package var sameTag = 1_000
  /// Thousandths of the resubscriptions under the same tag that are pipelined.
  package var pipelined = 0
  /// The id of the first client of the queue group; streams count from it.
  package var firstClient: UInt32 = 0

  /// Churn in which every consumer resubscribes under the same tag.
  package init(seed: UInt64, lifetime: Duration, absence: Duration) {
    self.seed = seed
    self.lifetime = lifetime
    self.absence = absence
  }

  /// The choices for subscription `number` of `client`, counted from 0.
  package func turn(of client: ClientID, number: UInt64) -> Turn {
    var draws = SeededGenerator(
      seed: seed, stream: Self.stream | UInt64(client.rawValue &- firstClient), index: number)
    let departure = self.departure(at: draws.index(of: 1_000))
    let stay = draws.draw(in: 0...(2 * lifetime.nanoseconds))
    let away = draws.draw(in: 0...(2 * absence.nanoseconds))
    var turn = Turn(
      lifetime: .nanoseconds(stay), departure: departure,
      absence: departure == .resubscribe ? .zero : .nanoseconds(away),
      reusesTag: draws.index(of: 1_000) < sameTag)
    turn.isPipelined =
      departure == .resubscribe && turn.reusesTag && draws.index(of: 1_000) < pipelined
    return turn
  }

  private func departure(at draw: Int) -> Departure {
    let shares: [(Int, Departure)] = [
      (cancelled, .cancel), (closedChannel, .closeChannel), (closedConnection, .closeConnection),
      (dropped, .dropConnection),
    ]
    var bound = 0
    for (share, departure) in shares {
      bound += share
      if draw < bound { return departure }
    }
    return .resubscribe
  }
}

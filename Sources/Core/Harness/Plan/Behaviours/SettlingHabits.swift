import Environment
package import Operations

/// When and with which method a consumer settles its deliveries. What it does with delivery k is a
/// function of the seed and k. Shares are in thousandths of the deliveries.
package struct SettlingHabits: Hashable, Sendable {
  /// How far a settlement reaches.
  package enum Reach: Hashable, Sendable {
    case single
    /// It has the flag `multiple`, and covers all that the consumer holds.
    case multiple
    /// It is a `basic.recover`, which requeues all that the consumer holds.
    case recover
  }

  /// The random choices for one delivery.
  package struct Handling: Hashable, Sendable {
    /// How much longer than usual the delivery is held.
    package var delay: Duration
    package var reach: Reach
  }

  /// How long a hoarded delivery is held at most, and at least half as long.
  package static let hoardTime = Duration.seconds(20)
  private static let stream: UInt64 = 0x7365_7474

  package var seed: UInt64
  /// The consumer works for this long, then settles nothing for as long, and so on.
  package var stall = Duration.zero
  /// Each delivery is held up to this much longer, so that settlements overtake each other.
  package var jitter = Duration.zero
  package var hoarded = 0
  package var multipleAcks = 0
  package var recovered = 0

  package init(seed: UInt64) { self.seed = seed }

  /// A third of all nacks have the flag `multiple`. Such a settlement waits for more deliveries.
  package func handling(of number: UInt64, settledAs kind: SettlementKind) -> Handling {
    var draws = SeededGenerator(seed: seed, stream: Self.stream, index: number)
    let gathering = Duration.milliseconds(draws.draw(in: 100...900))
    if draws.index(of: 1_000) < recovered {
      return Handling(delay: gathering + .seconds(1), reach: .recover)
    }
    let multiples = kind == .ack ? multipleAcks : kind == .reject ? 0 : 333
    if draws.index(of: 1_000) < multiples { return Handling(delay: gathering, reach: .multiple) }
    let longest = Self.hoardTime.nanoseconds
    let delays = draws.index(of: 1_000) < hoarded ? longest / 2...longest : 0...jitter.nanoseconds
    return Handling(delay: .nanoseconds(draws.draw(in: delays)), reach: .single)
  }

  /// The first time since the start of the load, from `elapsed` on, at which it is not stalled.
  package func resumption(from elapsed: Duration) -> Duration {
    guard stall > .zero, elapsed >= .zero else { return elapsed }
    let period = elapsed.nanoseconds / stall.nanoseconds
    return period % 2 == 0 ? elapsed : stall * Int(period + 1)
  }
}

import Environment
import Harness
import Operations

extension Behaviour {
  /// The publishers of a queue saturate it for a moment, without regard to their confirms.
  static let publishBursts = Behaviour(
    "publish-bursts", "every few seconds, each publisher sends up to # messages at once",
    values: .count(10...150, atMost: 10_000), sign: .backToBackPublishes
  ) { size, combination in
    combination.wrapPublishers { base, seed in Bursting(base, seed: seed, largest: Int(size)) }
  }
}

/// Adds a burst to a publisher's own pace every `period`.
private struct Bursting: Generator {
  private static let period = Duration.milliseconds(6_700)

  private var base: any Generator
  private var sizes: Publishes
  private var draws: SeededGenerator
  private let largest: Int
  private var bursts = 0
  private var left = 0

  init(_ base: any Generator, seed: UInt64, largest: Int) {
    (self.base, self.largest) = (base, largest)
    sizes = Publishes(seed: seed, client: 0, bytes: 32...256)
    draws = SeededGenerator(seed: seed, stream: 0x6275_7273)
  }

  mutating func next(in situation: Situation) -> Step {
    let due = situation.loadBegan + Self.period * bursts + .seconds(2)
    if situation.now >= due {
      bursts += 1
      left = situation.isOpen ? 1 + draws.index(of: largest) : 0
    }
    guard left == 0 else {
      left -= 1
      return sizes.next(in: situation)
    }
    let step = base.next(in: situation)
    if case .wait(let until) = step { return .wait(until: min(until, due)) }
    return step
  }
}

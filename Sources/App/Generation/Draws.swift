import Environment

/// The random choices of one part of the generator.
struct Draws {
  /// Independent streams, so that one part's draws do not shift another's.
  enum Stream: UInt64 {
    case cluster = 0x6765_6E01
    case groups, faults, batches, strandedLeader, crashes, failpoints, suite, storms
  }

  var generator: SeededGenerator

  init(seed: UInt64, stream: Stream) {
    generator = SeededGenerator(seed: seed, stream: stream.rawValue)
  }

  mutating func percent(_ chance: Int) -> Bool { generator.index(of: 100) < chance }

  /// Uniform in `low...high`; `low` if that range is empty.
  mutating func uniform(_ low: Int, _ high: Int) -> Int {
    Int(generator.draw(in: Int64(low)...Int64(max(low, high))))
  }

  /// In `low...high`, with every doubling equally likely. Bounds below 1 count as 1.
  mutating func logarithmic(_ low: Int, _ high: Int) -> Int {
    let first = max(1, low)
    var doublings = 0
    while first << doublings <= high / 2 { doublings += 1 }
    let start = first << uniform(0, doublings)
    return uniform(start, min(high, start + (start - 1)))
  }

  /// One of `choices`, which must not be empty.
  mutating func pick<Choice>(_ choices: [Choice]) -> Choice {
    choices[generator.index(of: choices.count)]
  }

  /// One of `choices`, in proportion to its weight; some weight must be positive.
  mutating func weighted<Choice>(_ choices: [(Choice, Int)]) -> Choice {
    var rest = generator.index(of: choices.reduce(0) { $0 + $1.1 })
    for (choice, weight) in choices {
      if rest < weight { return choice }
      rest -= weight
    }
    preconditionFailure("the draw is below the sum of the weights")
  }

  /// A random subset for swarm testing, which is empty only if `choices` is.
  mutating func subset<Choice>(of choices: [Choice], percent chance: Int) -> [Choice] {
    var kept = choices.filter { _ in percent(chance) }
    if kept.isEmpty, !choices.isEmpty { kept.append(pick(choices)) }
    return kept
  }
}

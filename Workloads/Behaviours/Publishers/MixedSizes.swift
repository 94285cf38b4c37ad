import Environment
import Harness

extension Behaviour {
  /// Brokers store and send small and large bodies in different ways, and split the largest into
  /// frames.
  static let mixedSizes = Behaviour(
    "mixed-sizes-bytes", "message bodies have every order of magnitude up to #",
    values: .kibibytes(32...256), sign: .confirms
  ) { largest, combination in
    combination.usage.largestBody = max(combination.usage.largestBody, Int(largest))
    combination.wrapPublishers { base, seed in
      Resizing(
        base: base, largest: largest, draws: SeededGenerator(seed: seed, stream: 0x7369_7A65))
    }
  }
}

/// Draws a size for each publish.
private struct Resizing: Generator {
  var base: any Generator
  let largest: Int64
  var draws: SeededGenerator

  mutating func next(in situation: Situation) -> Step {
    let step = base.next(in: situation)
    guard case .invoke(.publish, let due) = step else { return step }
    let bytes = draws.magnitude(in: min(32, largest)...largest)
    return .invoke(.publish(bytes: Int(bytes)), due: due)
  }
}

import Harness
import Operations
import Scenarios

/// Draws storms with calm periods between them. They are a run's only faults, so that `progress`
/// has its short deadline.
struct StormDraws {
  private static let percentOfRuns = 15
  /// In milliseconds. The nodes report a storm's faults before its calm period begins.
  private static let calm = LivenessPlan.stormDeadline.inMilliseconds + 4_000

  private var draws: Draws

  /// Nil unless the seed draws storms.
  init?(for draft: ScenarioDraft, on target: GenerationTarget, seed: UInt64) {
    draws = Draws(seed: seed, stream: .storms)
    guard target.faults.contains(.storm), draft.kinds.contains(.quorum),
      draws.percent(Self.percentOfRuns)
    else { return nil }
  }

  /// One step each.
  mutating func episodes() -> [FaultEpisode] {
    var time = 3_000
    return (0..<draws.uniform(2, 3)).map { _ in
      let length = draws.uniform(8_000, 20_000)
      var episode = FaultEpisode()
      episode.add(
        .storm(FaultOptions().setting(.stormLength, to: .milliseconds(length))), .at(time))
      time += length + Self.calm
      return episode
    }
  }
}

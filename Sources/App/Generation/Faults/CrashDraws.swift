import Harness
import Operations
import Scenarios

/// Draws kills of Erlang processes, which go between and into the other faults of a scenario. They
/// need no boot and no heal, so a run can have dozens.
struct CrashDraws {
  /// Some bugs need a leader that stays, so some runs have no crash.
  private static let percentOfRuns = 90
  private static let shortestSchedule = 45_000
  /// With the other steps, they stay within what a scenario file may have.
  private static let mostSteps = 120 - FailpointDraws.maxEpisodes

  private let kinds: [FaultKind]
  private let end: Int
  private var draws: Draws

  init(for draft: ScenarioDraft, on target: GenerationTarget, seed: UInt64) {
    draws = Draws(seed: seed, stream: .crashes)
    end = max(Self.shortestSchedule, draft.steps.map(\.trigger.latest.inMilliseconds).max() ?? 0)
    let possible = target.faults.filter { kind in
      kind.has(.killsErlangProcess) && !kind.has(.waitsForCall) && kind != .storm
        && kind.form.fewestNodes <= draft.nodes
        && kind.form.queues.allSatisfy(draft.kinds.contains)
    }
    // The user may have allowed nothing else.
    let isWanted = draws.percent(Self.percentOfRuns) || draft.steps.isEmpty
    kinds = isWanted ? draws.subset(of: possible, percent: 75) : []
  }

  /// One step each, until the last of the other steps. The run picks a node on which the step
  /// applies.
  mutating func episodes() -> [FaultEpisode] {
    if kinds.isEmpty { return [] }
    let meanGap = draws.uniform(450, 950)
    var episodes: [FaultEpisode] = []
    var time = 3_000
    while time < end, episodes.count < Self.mostSteps,
      let fault = draws.pick(kinds).form.fault(.random, nil)
    {
      var episode = FaultEpisode()
      episode.add(fault, .at(time))
      episodes.append(episode)
      time += draws.uniform(50, 2 * meanGap)
    }
    return episodes
  }
}

import Capabilities
import Environment
import Harness
import Operations
import Scenarios

/// The steps of a scenario of the replication suite, for drawn queues and with varied distances.
/// Independent draws almost never line up so many faults.
struct SuiteOpening {
  private static let percent = 30
  private static let suite = ScenarioLibrary.suite.compactMap(ScenarioLibrary.named)

  private let scenario: Scenario
  private let target: GenerationTarget
  private var draws: Draws

  var nodes: Int { scenario.nodes ?? Scenario.usualNodes }

  /// Nil for most seeds, and if no scenario suits the target.
  init?(on target: GenerationTarget, seed: UInt64) {
    self.target = target
    draws = Draws(seed: seed, stream: .suite)
    guard target.profile == .real, target.hasMilestones, target.kinds.contains(.quorum),
      target.groupSize == nil, draws.percent(Self.percent)
    else { return nil }
    let suitable = Self.suite.filter { scenario in
      [nil, scenario.nodes ?? Scenario.usualNodes].contains(target.nodes)
        && scenario.steps.allSatisfy {
          $0.fault.kind.isRestoring || $0.fault.kind.staysInsideNode
            || target.faults.contains($0.fault.kind)
        }
    }
    if suitable.isEmpty { return nil }
    scenario = draws.pick(suitable)
  }

  /// Places the quorum queues as the steps expect, and returns the steps.
  mutating func apply(to draft: inout ScenarioDraft) -> FaultEpisode {
    for index in draft.groups.indices where draft.groups[index].kinds == [.quorum] {
      draft.groups[index].leader = NodeID(1)
      draft.groups[index].groupSize = scenario.groupSize ?? 0
    }
    var episode = FaultEpisode()
    var time = 0
    for step in scenario.steps {
      let distance =
        switch step.beginning {
        case .at(let delay), .after(let delay): delay.latest.inMilliseconds
        case .when(_, let delay, _):
          delay.latest.inMilliseconds
            + (episode.steps.last?.fault.kind.startsNode == true ? target.limits.bootTime : 2_000)
        }
      time += draws.uniform(distance * 9 / 10, distance * 6 / 5)
      // No step refers to a fault inside a node, or to a step after one.
      if step.fault.kind.staysInsideNode, !target.faults.contains(step.fault.kind) { continue }
      episode.add(step.fault, .at(time))
    }
    return episode
  }
}

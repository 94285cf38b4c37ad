import Harness
import Operations
import Scenarios

/// The beginning of a simulated scenario: a quorum queue's leader is isolated with its only
/// publisher, while the idle majority takes a snapshot.
///
/// The old leader then installs a snapshot that ends before its own uncommitted entries do. That
/// needs so many choices to coincide that independent draws reach it once in hundreds of seeds.
struct StrandedLeader {
  private static let percent = 12
  private static let workload = "queue"
  private static let leader = NodeID(1)

  private let target: GenerationTarget
  private var draws: Draws

  /// Nil for most seeds, and if the target does not allow it.
  init?(on target: GenerationTarget, nodes: Int, seed: UInt64) {
    self.target = target
    draws = Draws(seed: seed, stream: .strandedLeader)
    guard target.isSimulated, target.kinds.contains(.quorum), target.faults.contains(.isolate),
      target.workload(named: Self.workload) != nil, target.fixedParameters.isEmpty,
      nodes >= 3, target.groupSize ?? 0 == 0, draws.percent(Self.percent)
    else { return nil }
  }

  /// Replaces the queues and snapshot thresholds of a draft, and returns its first episode.
  mutating func apply(to draft: inout ScenarioDraft) -> FaultEpisode {
    var group = QueueGroup(id: 0, kinds: [.quorum])
    group.workload = Self.workload
    group.leader = Self.leader
    group.traffic.producers = 1
    let interval = Int64(draws.uniform(50, 100)) * 1_000_000
    group.parameters = [
      WorkloadSettings.Entry("publish-interval-ns", interval),
      WorkloadSettings.Entry("hold-ns", 0),
    ]
    draft.groups = [group]
    draft.simulator?[.snapshotEntries] = draws.logarithmic(1, 4)
    draft.simulator?[.snapshotBytes] = 64
    draft.simulator?[.retainedEntries] = 1

    var episode = FaultEpisode()
    let warmUp = draft.simulator?.warmUp.inMilliseconds ?? 0
    let timing = StepTiming.at(max(warmUp, draws.uniform(300, 600)))
    let step = episode.add(.partition(.isolate(.node(Self.leader))), timing)
    episode.end(step, timing.later(by: draft.netTick.inMilliseconds + draws.uniform(1_500, 3_000)))
    return episode
  }
}

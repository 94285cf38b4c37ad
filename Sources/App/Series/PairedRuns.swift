import Environment
import Harness
import Judging
import Planning

/// The order of an assessment whose two versions run at the same time, each on its own worker.
///
/// A run spends most of its time watching a light load, so two clusters fit on two cores. The two
/// runs of a scenario start together, so that both versions meet the same competition.
struct PairedRuns {
  typealias Run = (entry: AssessmentPlan.Entry, spec: RunSpec)

  private(set) var runs: [Run] = []
  /// One for each run.
  private(set) var placements: [SeriesRunner.Placement] = []

  /// `planned` is in the order of `AssessmentPlan.runs`.
  init(_ planned: [Run]) {
    for pair in planned.grouped(by: { [UInt64($0.entry.owner), $0.spec.plan.seed] }) {
      let first = runs.count
      let isAlone = pair.contains(where: Self.needsWholeMachine)
      for run in pair {
        placements.append(
          SeriesRunner.Placement(
            batch: isAlone ? runs.count : first, worker: run.entry.isOnTarget ? 1 : 0))
        runs.append(run)
      }
    }
  }

  /// The baseline measures latency, a known bug depends on timing, and the outage after all nodes
  /// are killed is the time of a boot, which takes every core.
  private static func needsWholeMachine(_ run: Run) -> Bool {
    run.entry.scenario.role != .fault || run.spec.plan.killsAllNodes
  }
}

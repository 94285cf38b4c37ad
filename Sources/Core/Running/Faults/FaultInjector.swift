import Environment
import Harness
import Operations
import SystemControl

/// Carries out the faults of a schedule. Each step has its own task and `StepRunner`, so faults may
/// overlap.
struct FaultInjector: Sendable {
  let cluster: FaultedCluster
  let state: FaultState
  /// Without them, a step that waits for a trigger never happens.
  var triggers: Triggers?
  /// Whether a partition outlasts its heal.
  var ignoresPartitions = false
  /// Whether every election is recorded, because publishers burst after it.
  var recordsElections = false
  /// Called when a fault fails because the broker rejects one of the user's settings.
  var onRejection: @Sendable (SystemFailure) -> Void = { _ in }

  /// Runs the schedule from now on; returns when its last fault is done, or soon after the task is
  /// cancelled.
  func run(_ schedule: FaultSchedule) async {
    let clock = cluster.clock
    let start = clock.now()
    let mayBeSkipped = schedule.hasOptionalSteps
    let repair: ScheduleRepair? = mayBeSkipped ? ScheduleRepair(of: schedule, by: self) : nil
    await withDiscardingTaskGroup { group in
      if let milestones = MilestoneRecorder(schedule, for: self) {
        group.addTask { await milestones.run(from: start, clock: clock, report: cluster.report) }
      }
      let order = StepOrder(schedule)
      for step in schedule.steps {
        let earlier = order.predecessors(of: step)
        group.addTask {
          var runner = StepRunner(step, by: self)
          await runner.run(from: start, after: earlier, mayBeSkipped: mayBeSkipped)
        }
      }
      if let repair { group.addTask { await repair.begin(after: start) } }
    }
    if let repair { await repair.finish() }
  }
}

import ClientLogic
import Environment
import Harness
import Operations
import SystemControl

/// Waits while the churning clients probe, empty and delete their queues after the drain.
struct ChurnAudit: Sendable {
  let plan: TestPlan
  let pool: any ClientPool
  let clock: any RunClock
  let watch: @Sendable (RunSignal) -> Void

  /// Returns when all queues are audited, or when none was finished for as long as a publish and
  /// another operation may take. The checker reports what was left.
  func wait() async throws {
    guard plan.queueDescriptions.contains(where: { $0.isChurnTemplate || $0.isRoutingTemplate })
    else { return }
    let patience = plan.deadlines.confirm + plan.deadlines.operation
    var deadline = Deadline(after: patience, from: clock.now())
    var left = Int.max
    defer { watch(.waiting(nil)) }
    while true {
      let unaudited = try await pool.snapshot().unauditedQueues
      if unaudited < left { deadline = Deadline(after: patience, from: clock.now()) }
      left = unaudited
      if left == 0 || deadline.hasPassed(at: clock.now()) { return }
      let reason = "queues left to audit: \(left)"
      watch(.waiting(Waiting(reason: reason, left: deadline.remaining(at: clock.now()))))
      try await clock.sleep(for: RunExecutor.pollInterval)
    }
  }
}

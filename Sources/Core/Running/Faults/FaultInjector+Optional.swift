import Environment
import Harness
import Operations

extension FaultInjector {
  /// Records that a step is not carried out, and releases the steps that wait for it.
  func skip(_ step: FaultStep, because reason: String) {
    ledger.skip(step.id)
    StageLog(step: step, nodes: [], report: report).reached(.skipped, reason)
    board.giveUp(step.id)
  }

  /// The first step that this one refers to and that was skipped. It waits until each is decided,
  /// and for a step that undoes it until it has acted.
  func skippedPrerequisite(of step: FaultStep) async -> FaultID? {
    for earlier in step.prerequisites {
      _ = await board.target(of: earlier, untilDone: step.fault.kind.isRestoring)
      if ledger.isSkipped(earlier) { return earlier }
    }
    return nil
  }

  /// Records how a step ended. An optional step that another one got in the way of is superseded.
  func conclude(
    _ log: StageLog, _ stage: FaultStage, _ detail: String, _ evidence: FaultEvidence? = nil,
    isExcusable: Bool = true
  ) {
    let step = log.step
    ledger.conclude(step, isVerified: stage == .proved, at: clock.now())
    guard stage != .proved, step.isOptional, isExcusable,
      let other = ledger.step(overlapping: step.id, window: evidenceWithin)
    else { return log.reached(stage, detail, evidence) }
    let reason = "it overlapped with step \(other.id) (\(other.kind.rawValue)): \(detail)"
    log.reached(.superseded, reason, evidence)
  }

  /// Waits for nodes to boot, until another step kills one of them.
  func awaitInterruptibleBoot(
    of nodes: [NodeID], _ processes: any ProcessFaults, for step: FaultID
  ) async throws(SystemFailure) {
    ledger.setActivity(of: step, to: .awaitingBoot)
    defer { ledger.setActivity(of: step, to: .operating) }
    let failure = await withTaskGroup(of: SystemFailure?.self) { group -> SystemFailure? in
      group.addTask {
        do throws(SystemFailure) {
          try await awaitEachBoot(of: nodes, processes)
        } catch {
          return error
        }
        return nil
      }
      group.addTask {
        while !Task.isCancelled, !ledger.isInterrupted(step) {
          try? await clock.sleep(for: Self.probeInterval)
        }
        return SystemFailure(.failed, "the boot of \(nodes) was interrupted")
      }
      defer { group.cancelAll() }
      guard let first = await group.next() else { return nil }
      return first
    }
    if let failure { throw failure }
  }
}

import Checkers
import Environment
import Harness
import Operations

extension RunJudgement {
  /// Adds the implied claims of each queue, unless failures explain all their violations.
  ///
  /// `planned` are the queues before any claim was dropped for a failure that nobody planned.
  mutating func claimOutsideFailures(
    of plan: TestPlan, planned: [QueuePlan], isFaulted: Bool, faults: FaultEffectTracker
  ) {
    let reach = FailureReach(faults)
    for (index, queue) in plan.queues.enumerated() {
      let defaults = Requirements.usual(of: queue.kind, isFaulted: isFaulted)
      let waived =
        queue.waived
        + (defaults.required + defaults.claimed).filter { !planned[index].requirements.concern($0) }
      let failures = reach.failures(of: queue.description)
      for guarantee in queue.impliedClaims
      where !waived.contains(guarantee) && !queues[index].concerns(guarantee) {
        let result = queues[index]
        guard let finding = result.finding(guarantee) else { continue }
        let counts = finding.witnesses.contains { witness in
          // One problem is one finding, so that its acceptance or waiver keeps working.
          let isRestated = witness.restates.contains {
            $0 != guarantee && (waived.contains($0) || result.concerns($0) && result.violates($0))
          }
          // A consumer can keep the credit that a failover gave it.
          let isEarly = guarantee == .prefetch && !failures.occur(from: .always, to: witness.to)
          return (witness.isOutsideFailures || isEarly) && !isRestated
        }
        let followsBag =
          guarantee == .linearizableFIFO && result.concerns(.linearizableBag)
          && result.violates(.linearizableBag)
        if finding.judgement != .violated || counts && !followsBag {
          queues[index].claimed.append(guarantee)
        }
      }
    }
  }
}

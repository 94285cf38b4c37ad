import Harness
import Operations

extension RunJudgement {
  /// Makes the run inconclusive if an optional fault was skipped or superseded.
  mutating func requireEveryFault() {
    let missed = stepCourses.first { course in
      !course.isProved && !course.isInDoubt
        && FaultKind(rawValue: course.step.name)?.isRestoring != true
    }
    guard let missed else { return }
    warnings.append(
      RunWarning(
        .skippedStep,
        "the bug was not tested, because fault \(missed.step.id) (\(missed.step.name)) "
          + missed.shortcoming))
  }

  /// Stoat's clients set no priority, so the order of a priority queue is checked on one level.
  mutating func notePriorities(of plan: TestPlan) {
    for (index, queue) in plan.queues.enumerated() {
      guard let levels = queue.options.arguments["x-max-priority"]?.integer, levels > 0 else {
        continue
      }
      queues[index].measures.append(
        Measure(.unusedPriorities, queue: queue.id, .count(Int(levels))))
    }
  }

  mutating func noteMissingTraces() {
    for (index, queue) in queues.enumerated()
    where queue.required.contains(.stateMachineSafety) && queue.finding(.stateMachineSafety) == nil
    {
      let reason =
        "the traces of the replicas are not with the history; check the run or its bundle"
      queues[index].findings.append(
        Finding(
          guarantee: .stateMachineSafety, queue: queue.description.id, judgement: .unknown(reason)))
    }
  }

  /// Plans up to generator version 2 dropped the claim of `exclusive-hold` wherever a consumer
  /// could time out. The ledger excuses only those that did, so the claim applies again.
  mutating func restoreHoldClaims(of plan: TestPlan) {
    guard plan.generatorVersion <= 2, plan.schedule.steps.isEmpty, timeline.faults.isEmpty,
      !timeline.hasOwnTrouble
    else { return }
    for (index, queue) in queues.enumerated()
    where plan.criteria.consumerTimeouts[queue.description.id] != nil && queue.kind != .stream
      && !queue.concerns(.exclusiveHold)
    {
      queues[index].claimed.append(.exclusiveHold)
    }
  }
}

import Report
import Harness
package import Judging
import Operations

extension RunOutcome {
  /// `isExpectationExplicit` says that the expectation is the cell's, not the scenario's.
  package init(_ result: CompareResult, isExpectationExplicit: Bool) {
    let run = result.run
    self.init(verdict: result.verdict, system: run.identity.system, reproduce: run.reproduce)
    let found = RunFindings(
      result, for: .test(isExpectationExplicit: isExpectationExplicit), setsAsideQueues: true)
    hasControl = result.control != nil
    findings = found.findings
    inconclusive = found.inconclusive
    held = found.held
    figures = run.queueTypes.map { Figures(measuring: $0) }
    changes = run.recordedChanges ?? []
    rules = result.rules
    details = RunDetails(result, doubt: found.doubt)
    isOverloaded = run.overload != nil
    let isSpoiled = result.hostFailure != nil
    let answers = run.queueTypes.map { type in
      let linearizable = LinearizabilityAnswer(type)
      let isProven = type.queues.contains { $0.violates(.atLeastOnce) }
      return Scope.Answers(
        queueType: type.kind, knowsLosses: isSpoiled ? isProven : run.knowsLosses(of: type.kind),
        linearizable: linearizable == .yes && !run.doubts.isEmpty ? .unknown : linearizable)
    }
    // A run that cannot tell whether a rule held has not exercised it.
    let exercises = run.timeline.exercises.map {
      isSpoiled ? RuleExercise($0.rule, queues: 0, detail: "a host failed") : $0
    }
    scope = Scope(
      hosts: run.isAttached ? ["an attached cluster"] : run.hosts,
      faults: run.verifiedFaultNames,
      answers: answers, isSpoiled: isSpoiled, exercises: exercises,
      omissions: RuleCoverage(of: [run]).omissions, behaviours: BehaviourTally.all(in: run),
      unsupportedBehaviours: run.unsupportedBehaviours,
      generatedQueues: run.generatedQueues.count, unknownQueues: UnknownQueue.all(in: result))
  }
}

extension RunOutcome.Figures {
  fileprivate init(measuring type: QueueTypeResult) {
    self.init(queueType: type.kind)
    confirmed = type.count(.confirmed) ?? 0
    lost = type.count(.lost) ?? 0
    duplicated = type.count(.duplicated) ?? 0
    latency = type.latency?.confirm?.p99
    outage = type.longestOutage
  }
}

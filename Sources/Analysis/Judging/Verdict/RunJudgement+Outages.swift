import Applications
import Harness
import Operations

extension RunJudgement {
  /// Makes a queue answer for an outage that outlasted the faults: it counts as a lack of progress,
  /// and no program is to blame for waiting.
  mutating func blameOutages(in plan: TestPlan) {
    // The simulator's unrecorded faults, such as its memory alarms, last as long as the load.
    let hasCalmEnd = LivenessPlan(plan).unrecordedEffects.isEmpty
    for (place, queue) in queues.enumerated()
    where hasCalmEnd && queue.figure(.unfinishedOutage) != nil && !queue.concerns(.progress)
      && !plan.queues[place].waived.contains(.progress)
      && queue.finding(.progress)?.witnesses.contains(where: { $0.symptom == .noConfirms }) == true
    {
      queues[place].claimed.append(.progress)
    }
    guard let dead = queues.first(where: { $0.finding(.eventualDrain)?.isOutage == true }),
      let application
    else { return }
    let stalls: [ApplicationFinding.Kind] = [.stalled, .neverConsumedAgain, .stoppedPromising]
    var findings = application.findings.filter { !stalls.contains($0.kind) }
    for stall in application.findings where stalls.contains(stall.kind) {
      findings.add(.unknownRecovery, of: stall.program, "\(dead.description.name) served nobody")
    }
    self.application?.findings = findings
  }
}

extension Finding {
  /// Whether a drain failed because its queue served nobody.
  var isOutage: Bool { guarantee == .eventualDrain && witnesses.first?.symptom != nil }
}

import Report
import Harness
package import Judging
import Operations

extension RunOutcome {
  /// `isExpectationExplicit` says that the expectation is the cell's, not the scenario's.
  package init(_ result: CompareResult, isExpectationExplicit: Bool) {
    let run = result.run
    self.init(verdict: result.verdict, system: run.identity.system, reproduce: run.reproduce)
    let found = RunFindings(result, for: .test(isExpectationExplicit: isExpectationExplicit))
    hasControl = result.control != nil
    findings = found.findings
    inconclusive = found.inconclusive
    held = found.held
    figures = run.queueTypes.map { Figures(measuring: $0) }
    changes = run.recordedChanges ?? []
    rules = result.rules
    isOverloaded = run.overload != nil
  }
}

extension RunOutcome.Figures {
  fileprivate init(measuring type: QueueTypeResult) {
    self.init(queueType: type.kind)
    confirmed = type.count(.confirmed) ?? 0
    lost = type.count(.lost) ?? 0
    duplicated = type.count(.duplicated) ?? 0
    latency = type.latency?.confirm?.p99
    switch type.figure(of: MeasureCatalogue.measure(MeasureName.longestUnavailability)) {
    case .duration(let duration)?: outage = duration
    case .uninterrupted?: outage = Duration.zero
    default: break
    }
  }
}

import Harness
package import Judging

extension JUnitReport {
  /// A case per scenario, and one for the proposal. All pass or are skipped only if the assessment
  /// is valid.
  package init(_ assessment: Assessment) {
    var states = assessment.scenarios.map { ($0.name, Self.state(of: $0)) }
    let gap = assessment.hasTestedFault ? assessment.missingEvidence : "no fault was tested"
    states.append(
      ("faults tested", gap.map { .open(kind: "unknown", message: $0, lines: []) } ?? .passed))
    if let trial = assessment.migration.trial {
      let state: JUnitCase.State =
        switch trial.outcome {
        case .verified: .passed
        case .failed: .open(kind: "failed", message: trial.sentence, lines: trial.details)
        case .notTried: .skipped(message: trial.sentence)
        }
      states.append(("proposed definitions", state))
    }
    self.init(
      suite: "assessment",
      cases: states.map { JUnitCase(className: "assessment", name: $0, state: $1) },
      duration: assessment.elapsed)
  }

  private static func state(of scenario: AssessedScenario) -> JUnitCase.State {
    if let reason = scenario.exclusion { return .skipped(message: reason) }
    var failures = scenario.results.flatMap { RunFindings($0, for: .assessment).findings }.filter {
      !$0.isExpected
    }.map(\.detail)
    if !scenario.reproductions.isEmpty { failures.insert("reproduced: " + scenario.title, at: 0) }
    if let first = failures.first {
      return .failed(kind: "violated", message: first, lines: failures)
    }
    let open =
      scenario.inconclusive.compactMap { RunFindings($0, for: .assessment).inconclusive }
      + scenario.unfinished.filter { scenario.isMissing || $0.state == .failed }.map(\.line)
    if open.isEmpty, !scenario.isMissing { return .passed }
    return .open(kind: "unknown", message: open.first ?? "it did not run", lines: open)
  }
}

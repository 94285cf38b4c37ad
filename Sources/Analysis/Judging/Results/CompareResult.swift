package import CanonicalJSON
package import Harness

/// A run and the control run without faults that preceded it; what results.json holds.
///
/// A single run (`stoat test`) is one without a control.
package struct CompareResult: Hashable, Sendable {
  /// The run without faults; nil if there was none.
  package var control: RunResult?
  /// The run that the report is about.
  package var run: RunResult

  /// What somebody expected of it beforehand; nil if nobody did.
  package var expectation: Expectation?
  /// The rules by which it was judged.
  package var rules = RulesVersion.current
  /// What the run's files say about its violations; empty in the results of earlier releases.
  package var causes: [ViolationCause] = []

  /// A comparison.
  package init(
    control: RunResult? = nil, run: RunResult, expectation: Expectation? = nil
  ) {
    self.control = control
    self.run = run
    self.expectation = expectation
  }

  /// How each term of the expectation fared; nil if there is none.
  package var outcomes: [ExpectationOutcome]? { expectation?.outcomes(for: self) }

  /// A warning if the rules of its verdict have been corrected since; nil if they are today's.
  package var rulesWarning: String? {
    guard rules < .current else { return nil }
    return "This result was reached under rules that have since been corrected, so a pass may be "
      + "wrong. Run stoat check on it to apply today's rules."
  }

  /// The worse of the two runs' verdicts; it decides the exit code.
  package var verdict: Verdict {
    max(run.verdict, control?.verdict ?? .valid)
  }
}

extension JSONCodec<RulesVersion> {
  /// The key `rules_version` of results.json and of a nightly run record.
  package static let rules = Self.converted(
    .integer(in: 1...RulesVersion.current.rawValue), write: \.rawValue, read: RulesVersion.init)
}

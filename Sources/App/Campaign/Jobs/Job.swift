import Harness
package import Judging
package import Report

/// A spec, and how to judge its result.
package struct Job: Sendable {
  package var spec: RunSpec
  /// The command that repeats the run, for the reports.
  var reproduce: String
  /// Replaces `reproduce` with a command that names the run's directory.
  package var reproduceFromDirectory: (@Sendable (String) -> String)?
  /// The outcome that the user expects; it decides the exit code.
  package var expectation: Expectation?
  /// The outcome that the scenario expects; it counts only if the user expects none.
  package var scenarioExpectation: ScenarioExpectation?
  /// Added to the environment of the result.
  var settings: [EnvironmentSetting] = []

  package init(_ spec: RunSpec, reproduce: String) {
    self.spec = spec
    self.reproduce = reproduce
  }

  /// What a finished job produced.
  package struct Outcome: Sendable {
    /// The result, with the expectation by which it is judged.
    package var result: CompareResult
    /// The report files that were written.
    package var files: [ReportFile]
    /// Why some of them could not be written; nil if all were.
    package var writeError: String?
    /// Why the scenario's expectation does not decide; nil if it does, or if there is none.
    package var remark: String?
    /// Whether the user asked for the expectation with `--expect`.
    var isExpectationExplicit: Bool

    /// Whether the expectation is met, or else the verdict.
    package var exitCode: Int32 {
      if result.outcomes?.allSatisfy(\.isMet) == true { return 0 }
      return RunFindings(result, for: .test(isExpectationExplicit: isExpectationExplicit)).verdict
        .exitCode
    }
  }
}

import Capabilities
package import Planning
import Program
import RunFiles
import Harness
package import Judging

/// A spec, and how to judge its result.
package struct RunRequest: Sendable {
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
  package var settings: [EnvironmentSetting] = []

  package init(_ spec: RunSpec, reproduce: String) {
    self.spec = spec
    self.spec.plan = spec.plan.asRequested
    self.reproduce = reproduce
  }

  /// The user's expectation, or else the scenario's.
  var anyExpectation: Expectation? { expectation ?? scenarioExpectation?.expectation }

  /// The request as its system runs it.
  package func adapted() -> RunRequest {
    guard spec.system.traits.isVirtual else { return self }
    var adapted = self
    adapted.spec = spec.adaptedToSimulator
    return adapted
  }

  /// Adds to a checked run what only its request knows.
  func outcome(of checked: CompareResult, doubts: [String]) -> Outcome {
    var result = checked
    result.setOrigin(plan: spec.plan, control: spec.control, spec: spec)
    result.run.environment += settings
    if let command = reproduceFromDirectory?(result.run.identity.directory) {
      result.run.reproduce = command
    }
    let decision = expectation == nil ? scenarioExpectation?.decide(result) : nil
    result.expectation = expectation ?? decision?.expectation
    result.run.warnings += doubts.map { RunWarning(.other, $0) }
    var outcome = Outcome(result: result, isExpectationExplicit: expectation != nil)
    outcome.remark = decision?.remark
    return outcome
  }

  /// What a finished run produced.
  package struct Outcome: Sendable {
    /// The result, with the expectation by which it is judged.
    package var result: CompareResult
    /// Why the results or reports could not be written; nil if all were.
    package var writeError: String?
    /// Why the scenario's expectation does not decide; nil if it does, or if there is none.
    package var remark: String?
    /// Whether the user asked for the expectation with `--expect`.
    var isExpectationExplicit: Bool
    /// Why no run may follow this one; see `RunPool.halt`.
    var halt: CommandFailure?

    package init(result: CompareResult, isExpectationExplicit: Bool) {
      self.result = result
      self.isExpectationExplicit = isExpectationExplicit
    }

    /// Whether the expectation is met, or else the verdict. It is never 0 after a halt.
    package var exitCode: Int32 {
      let code =
        result.outcomes?.allSatisfy(\.isMet) == true
        ? 0
        : RunFindings(result, for: .test(isExpectationExplicit: isExpectationExplicit)).verdict
          .exitCode
      return code == 0 ? halt?.status ?? 0 : code
    }
  }
}

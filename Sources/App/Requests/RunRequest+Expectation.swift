package import Execution
package import Judging
package import Planning
import Program

extension RunRequest {
  /// A request that is judged as `--expect` says; `scenario` is what its scenario expects.
  /// The command `reproduce` gains that option, because it decides the exit code.
  package init(
    _ spec: RunSpec, reproduce: String, expect: String?, scenario: ScenarioExpectation? = nil
  ) throws {
    let option = expect.map { " --expect " + ShellWord.quoted($0) } ?? ""
    self.init(spec, reproduce: reproduce.isEmpty ? "" : reproduce + option)
    switch expect?.lowercased() {
    case nil: scenarioExpectation = scenario
    case "verdict": break
    case "scenario" where scenario?.expectation == nil:
      throw CommandFailure.usage("--expect scenario: the scenario has no expectation")
    case "scenario": expectation = scenario?.expectation
    default: expectation = try Expectation.ofOption(expect)
    }
  }
}

extension Expectation {
  /// Parses the value of `--expect`; nil if there is none.
  package static func ofOption(_ text: String?) throws -> Expectation? {
    guard let text else { return nil }
    do {
      return try Expectation(parsing: text)
    } catch {
      throw CommandFailure.usage("--expect: \(error)")
    }
  }
}

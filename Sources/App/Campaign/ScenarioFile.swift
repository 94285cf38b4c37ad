package import Operations
package import Scenarios
import YAMLDocuments

/// Scenarios as the command line names them.
package enum ScenarioFile {
  /// What shells offer for a schedule: the library, and the YAML files that are at hand.
  package static var offers: [String] {
    ScenarioLibrary.all.map(\.name)
      + (Paths.readableEntries(of: ".") ?? []).filter {
        $0.hasSuffix(".yaml") || $0.hasSuffix(".yml")
      }
  }

  /// The scenario of the library with this name, or the one in this file: whatever ends in `.yaml`
  /// or `.yml` or has a slash is a file.
  package static func find(_ name: String) throws -> Scenario {
    guard name.hasSuffix(".yaml") || name.hasSuffix(".yml") || name.contains("/") else {
      return try known(
        "schedule", name, among: ScenarioLibrary.all.map(\.name), ScenarioLibrary.named)
    }
    let text = try Paths.text(of: name)
    return try readable { () throws(DocumentError) in try Scenario(yaml: text, file: name) }
  }

  /// The options that a scenario makes, aimed at a queue of one of these kinds.
  package static func options(
    of scenario: Scenario, aimedAtOneOf kinds: [QueueKind] = QueueKind.allCases
  ) throws -> PlanOptions {
    try readable { () throws(DocumentError) in
      try PlanOptions(scenario.aimed(atOneOf: kinds))
    }
  }

  private static func readable<Value>(_ body: () throws(DocumentError) -> Value) throws -> Value {
    do throws(DocumentError) {
      return try body()
    } catch {
      throw CommandFailure(ExitStatus.corrupt, error.description)
    }
  }
}

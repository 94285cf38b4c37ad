import ArgumentParser
import Planning
import Requests
import Scenarios

/// `stoat scenarios`: the library of fault schedules, and what one is written like.
struct ScenarioListing: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "scenarios",
    abstract: "List the built-in scenarios, or print one.",
    discussion: """
      Given a name or a file, validates the scenario and the files that it names, and prints its \
      YAML. An invalid file gives exit code 65. For the format, see scenarios.md in Stoat's \
      documentation.

      Example:
        stoat scenarios
        stoat scenarios kill-leader > mine.yaml
      """)

  @Argument(
    help: "A scenario name, a YAML file, or - for standard input. (default: list all)",
    completion: .custom { _, _, _ in ScenarioFile.offers })
  var scenario: String?

  @Flag(help: "Print the JSON Schema of scenarios instead.")
  var schema = false

  @Flag(help: "Print only the names, one per line.")
  var names = false

  func validate() throws {
    if schema, scenario != nil || names { throw ValidationError("--schema must be used alone") }
    if names, scenario != nil { throw ValidationError("--names takes no scenario") }
  }

  func run() throws {
    if schema {
      Terminal.say(String(ScenarioSchema.text.dropLast()))
    } else if let scenario {
      let found = try ScenarioFile.find(scenario)
      var options = try ScenarioFile.options(of: found)
      try options.configure()
      try options.checkWorkload()
      try options.checkPartitionHandling()
      Terminal.notices.noteConfiguration(of: options)
      Terminal.notices.note(options.plan())
      Terminal.notices.warn(ScheduleDoubts(options.plan()).sentences)
      Terminal.say(found.yaml)
    } else {
      for scenario in ScenarioLibrary.all {
        Terminal.say(names ? scenario.name : Self.entry(scenario))
      }
      if names { return }
      let suite = ScenarioLibrary.suite.joined(separator: ", ")
      Terminal.say("\nThe name \(ScenarioLibrary.suiteName) selects \(suite).")
    }
  }

  private static let nameWidth = 20

  /// A scenario as the list has it: name, summary, and what RabbitMQ makes of it.
  private static func entry(_ scenario: Scenario) -> String {
    let margin = String(repeating: " ", count: nameWidth)
    let gap = String(repeating: " ", count: max(1, nameWidth - scenario.name.count))
    let expected = scenario.expectation.map { "\n\(margin)RabbitMQ 3.10.8: \($0)" } ?? ""
    return scenario.name + gap + scenario.summary + expected
  }
}

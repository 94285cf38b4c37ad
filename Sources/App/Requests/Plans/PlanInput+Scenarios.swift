import Operations
import Harness
import Planning
import Program
import Environment
import Scenarios

extension PlanInput {
  /// The scenarios that `--scenario` lists; nil stands for the default scenario.
  package func scenarioNames() throws -> [String?] {
    try writtenNames().flatMap { name -> [String?] in
      name.map(ScenarioFile.isSuite) == true ? try suiteNames : [name]
    }
  }

  /// Whether one of the scenarios belongs to the replication suite.
  package var usesSuite: Bool {
    get throws { try scenarioNames().contains { ScenarioLibrary.suite.contains($0 ?? "") } }
  }

  /// The scenarios that only the suite selects. They are left out where they cannot run.
  package var suiteNames: [String] {
    get throws {
      let written = try writtenNames().compactMap(\.self)
      guard written.contains(where: ScenarioFile.isSuite) else { return [] }
      return ScenarioLibrary.suite.filter { !written.contains($0) }
    }
  }

  /// A scenario that aims at rules runs only the queue types that have them.
  static func narrow(_ kinds: [QueueKind], to scenario: Scenario) throws -> [QueueKind] {
    let needed = scenario.exercises.map(\.queueType).uniqued()
    if needed.isEmpty { return kinds }
    guard kinds.contains(where: needed.contains) else {
      throw CommandFailure.usage(
        "the scenario needs \(needed.map(\.displayName).alternatives) queues")
    }
    return kinds.filter(needed.contains)
  }

  private func writtenNames() throws -> [String?] {
    // A file's name may have a comma.
    guard let text = schedule, text.contains(byte: ","), !Paths.isFile(text) else {
      return [schedule]
    }
    let names = text.fields(separatedBy: ",").map { String($0.trimmingSpace) }
    guard !names.isEmpty else {
      throw CommandFailure.usage("--scenario names no scenario")
    }
    return names
  }

  /// Whether the options or one of the scenarios name a program.
  package var hasApplications: Bool {
    get throws {
      guard applications.isEmpty else { return true }
      let scenarios = try scenarioNames().compactMap(\.self).map { try ScenarioFile.find($0) }
      return scenarios.contains { !$0.applications.isEmpty }
    }
  }

  func applyApplications(to options: inout PlanOptions) throws {
    if !applications.isEmpty { options.applications = applications }
    var given = applicationOptions
    let names = ApplicationOptions.acceptableFindings
    given.accepted = try given.accepted.flatMap(\.listItems).map { text in
      let finding = ApplicationOptions.parts(ofAccepted: text).finding
      return try known("finding to accept", finding, among: names) { _ in
        ApplicationOptions.canonical(accepted: text)
      }
    }
    options.applicationOptions = options.applicationOptions.overridden(by: given)
    let choosesTraffic =
      workload != nil || queues != nil || !settings.isEmpty || traffic != TrafficInput()
      || !brokerConfiguration.queueArg.isEmpty
    guard !options.applications.isEmpty, choosesTraffic else { return }
    throw CommandFailure.usage(
      "an application has its own queues and traffic: remove --workload, --set, --queues, "
        + "--queue-arg and the traffic options"
    )
  }
}

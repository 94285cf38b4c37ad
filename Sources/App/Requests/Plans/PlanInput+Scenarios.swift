import Harness
import Planning
import Program
import Environment
import Scenarios

extension PlanInput {
  /// The scenarios that `--scenario` lists; nil stands for the default scenario.
  package func scenarioNames() throws -> [String?] {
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

import ArgumentParser
import Execution
import Harness
import Operations
import Planning
import Program
import Scenarios

/// The options that run the user's own programs.
struct ApplicationArguments: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      """
      A shell command to run in place of the workload, once per queue type; may be repeated. It \
      connects to $AMQP_URL, or to a node in $AMQP_URLS. In test and replay, this allows that \
      command of the plan. (default: none)
      """, valueName: "command"))
  var app: [String] = []

  @Flag(help: "Allow the commands in a scenario file, plan or bundle to run.")
  var allowApps = false

  /// Only for options that come from the command line itself.
  func consent(isDryRun: Bool = false) { ApplicationConsent.grant(app, all: allowApps || isDryRun) }
}

extension PlanArguments {
  /// Whether the options or one of the scenarios name a program.
  var hasApplications: Bool {
    get throws {
      guard applications.app.isEmpty else { return true }
      let scenarios = try scenarioNames().compactMap(\.self).map { try ScenarioFile.find($0) }
      return scenarios.contains { !$0.applications.isEmpty }
    }
  }

  func applyApplications(to options: inout PlanOptions) throws {
    if !applications.app.isEmpty { options.applications = applications.app }
    let choices: [Any?] = [
      workload, queues, settings.first, brokerConfiguration.queueArg.first, traffic.rate,
      traffic.size, traffic.producers,
      traffic.consumers, traffic.prefetch, traffic.resend, traffic.autoAck, traffic.transient,
      traffic.failover, traffic.stayConnected,
    ]
    guard !options.applications.isEmpty, choices.contains(where: { $0 != nil }) else { return }
    throw CommandFailure.usage(
      "an application has its own queues and traffic: remove --workload, --set, --queues, "
        + "--queue-arg and the traffic options"
    )
  }
}

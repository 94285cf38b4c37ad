import ArgumentParser
import Execution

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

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

  @Option(
    help: ArgumentHelp(
      "A shell command that runs to its end before the programs; may be repeated. (default: none)",
      valueName: "command"))
  var setup: [String] = []

  @Option(
    help: ArgumentHelp(
      """
      A shell command that runs beside the programs and is not checked, such as a database; may \
      be repeated. (default: none)
      """, valueName: "command"))
  var helper: [String] = []

  @Option(
    help: ArgumentHelp(
      """
      A shell command that drives the programs, such as a load generator. It starts after them, \
      and is stopped first; may be repeated. (default: none)
      """, valueName: "command"))
  var generator: [String] = []

  @Option(
    help: ArgumentHelp(
      """
      A shell command that runs once the programs have finished their backlog. The run fails \
      unless it exits with 0; may be repeated. (default: none)
      """, valueName: "command"))
  var check: [String] = []

  @Flag(help: "Allow the commands in a scenario file, plan or bundle to run.")
  var allowApps = false

  /// Only for options that come from the command line itself.
  func consent(isDryRun: Bool = false) {
    ApplicationConsent.grant(app + setup + helper + generator + check, all: allowApps || isDryRun)
  }
}

import ArgumentParser
import Environment
import Glibc
import Harness
import Installation
import Judging
import Procedures
import Program
import Rehearsal
import Report
import Requests
import Store

/// `stoat rehearse`: a migration procedure for an export, tried on test clusters.
struct Rehearse: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "rehearse",
    abstract: "Rehearse a migration to quorum queues; write its runbook.",
    discussion: """
      Derives a procedure from --definitions, and performs it on local test clusters under load: \
      without faults, with a killed node, with a partition, and with two ways back. Writes \
      runbook.md and migrate.sh, the script that it ran. It never connects to your cluster.

      Exit codes: 0 every run passed; 1 a confirmed message was lost or expired, a step failed, a \
      queue crashed or ended with the wrong type, settings or bindings, or the target version \
      rejects rabbitmq.conf; 2 a run was inconclusive.

      Example:
        stoat rehearse --definitions definitions.json --target-version 4.2.5 --dry-run
        stoat rehearse --definitions definitions.json --target-version 4.2.5
      """)

  @Option(
    help: ArgumentHelp(
      "The exported definitions of your whole cluster. (default: none)", valueName: "file"),
    completion: .file())
  var definitions: String?

  @Option(
    help: ArgumentHelp(
      "Your rabbitmq.conf, as for stoat assess; may be repeated. (default: none)", valueName: "path"
    ),
    completion: .file())
  var rabbitmqConf: [String] = []

  @Option(
    help: ArgumentHelp("An advanced.config file. (default: none)", valueName: "file"),
    completion: .file())
  var advancedConfig: String?

  @Option(
    help: ArgumentHelp(
      "Further plugins: comma-separated names, or an enabled_plugins file. (default: none)",
      valueName: "names"))
  var plugin: [String] = []

  @Option(
    help: "The RabbitMQ version that you run. (default: that of the export)",
    completion: .custom { _, _, _ in UnpackedRabbitMQ.versions })
  var rabbitmq: String?

  @Option(
    help: "The RabbitMQ version that you are moving to. (default: the current version)",
    completion: .custom { _, _, _ in UnpackedRabbitMQ.versions })
  var targetVersion: String?

  @Option(
    help: """
      in-place converts the queues and then upgrades node by node; blue-green moves clients and \
      messages to a second cluster.
      """, completion: .list(Procedure.Route.allCases.map(\.rawValue)))
  var route = RehearsalInput().route

  @Option(
    help: ArgumentHelp(
      """
      Convert only this queue, as NAME or NAME@VHOST; may be repeated. The others stay classic. \
      (default: all that can move)
      """, valueName: "name"))
  var queue: [String] = []

  @Option(
    help: ArgumentHelp(
      "Like --queue, for groups of stoat assess, separated by commas. (default: none)",
      valueName: "numbers"))
  var group: [String] = []

  @Option(
    help: ArgumentHelp(
      """
      A regular expression for queues that come and go; may be repeated. The script treats them as \
      temporary, so their messages may be lost. (default: none)
      """, valueName: "pattern"))
  var ignoreQueues: [String] = []

  @Option(
    help: ArgumentHelp(
      """
      A regular expression for the queues that only their TTL empties; may be repeated. All others \
      get consumers. (default: none)
      """, valueName: "pattern"))
  var retryQueues: [String] = []

  @Option(
    help: ArgumentHelp(
      """
      Findings that do not fail it, comma-separated: such as expired, or script-findings to resume \
      the script with --accept. (default: none)
      """, valueName: "findings"),
    completion: .list(RehearsalInput.acceptableFindings))
  var accept: [String] = []

  @Option(help: "Start no new runs after this duration, e.g. 10m. (default: no limit)")
  var budget: TimeSpan?

  @Option(help: "The number of nodes in each cluster, 1 to 9. (default: from your files, or 3)")
  var nodes: Int?

  @Option(help: "The net tick time of the nodes. (default: from your files, or 5s)")
  var netTick: TimeSpan?

  @Option(
    help: ArgumentHelp(
      """
      The runs after the one without faults: kill@STEP, cut@STEP and back@STEP, separated by \
      commas, or none. (default: a kill, a cut and two ways back)
      """, valueName: "runs"))
  var inject: [String] = []

  @Option(
    help: ArgumentHelp(
      "An edited migrate.sh to run, with the JSON files beside it. (default: the generated one)",
      valueName: "file"),
    completion: .file())
  var script: String?

  @Option(help: "The most durable queues in the test cluster, 1 to 500; --app gets all.")
  var sample = RehearsalInput().sample

  @Option(help: "The messages per second on all routes together, 1 to 2000.")
  var rate = RehearsalInput().rate

  @Option(help: "The messages that wait in each queue, 0 to 5000.")
  var backlog = RehearsalInput().backlog

  @OptionGroup(title: "Application") var applications: ApplicationArguments

  @Flag(help: "Print the runbook; start nothing.")
  var dryRun = false

  @Option(
    help: ArgumentHelp(
      "With --dry-run, write the runbook and the script into this new directory. (default: none)",
      valueName: "directory"), completion: .directory)
  var output: String?

  @Option(help: "Where to store the rehearsal.")
  var runsDirectory = "runs"

  @Flag(name: .shortAndLong, help: "Do not show progress.")
  var quiet = false

  private var input: RehearsalInput {
    var input = RehearsalInput()
    input.plan.brokerConfiguration.definitions = definitions
    input.plan.brokerConfiguration.rabbitmqConf = rabbitmqConf
    input.plan.brokerConfiguration.advancedConfig = advancedConfig
    input.plan.brokerConfiguration.plugin = plugin
    (input.plan.nodes, input.plan.netTick) = (nodes, netTick?.duration)
    input.plan.applications = applications.app
    input.plan.applicationOptions.setup = applications.setup
    input.plan.applicationOptions.helpers = applications.helper
    input.plan.applicationOptions.generators = applications.generator
    input.plan.applicationOptions.checks = applications.check
    (input.rabbitmq, input.targetVersion, input.route) = (rabbitmq, targetVersion, route)
    (input.inject, input.script) = (inject, script)
    input.queues = queue
    input.groups = group
    input.ignoredQueues = ignoreQueues
    input.retryQueues = retryQueues
    input.accepted = accept
    input.budget = budget?.duration
    (input.sample, input.rate, input.backlog) = (sample, rate, backlog)
    return input
  }

  func run() async throws {
    if output != nil, !dryRun {
      throw CommandFailure.usage("--output needs --dry-run; a rehearsal goes to --runs-directory")
    }
    let plan = try await RehearsalPlan(input, isDryRun: dryRun, notices: Terminal.notices)
    if !quiet { Terminal.complain("the rehearsal has " + plan.estimate) }
    if dryRun { return try preview(plan) }
    let words = Reproduction(arguments: ProgramArguments.ofCommand, isPlan: true).text
    let console = RehearsalConsole(isQuiet: quiet)
    let rehearser = try Rehearser(
      plan, runsDirectory: runsDirectory, command: "\(ProgramName.quoted) rehearse \(words)",
      observe: console.show)
    Glibc.exit(try await console.run(rehearser, of: plan))
  }

  private func preview(_ plan: RehearsalPlan) throws {
    guard let output else { return Terminal.say(Runbook(plan, result: nil).document.markdown) }
    guard ReportDirectory.isFree(output) else {
      throw CommandFailure.usage("--output: \(output) exists; name a new or empty directory")
    }
    try RunDirectory.makeDirectories(Paths.absolute(output))
    let files = RehearsalFiles(RunDirectory(existing: Paths.absolute(output)))
    try files.writeUntested(plan)
    Terminal.say(Readable.printable(files.path(RehearsalFiles.runbookName)))
  }
}

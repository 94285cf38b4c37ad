import ArgumentParser
import CanonicalJSON
import Capabilities
import Environment
import Execution
import Glibc
import Harness
import Judging
import Planning
import Program
import Report
import Requests
import Scenarios

/// `stoat compare`: the main job.
struct Compare: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "compare",
    abstract: "Run each queue type under the same workload and faults.",
    discussion: """
      Starts a fresh cluster behind TCP proxies, without root. Runs a control without faults, then \
      the scenario; drains the queues, checks the history and prints a summary per queue type. \
      Each run is stored in its own directory under --runs-directory.

      Example:
        stoat compare --scenario split-brain --seed 1
        stoat compare --scenario kill-leader --queue-types quorum --seeds 1..10
      """, aliases: ["run"])

  @OptionGroup(title: "Plan") var plan: PlanArguments
  @OptionGroup(title: "System") var system: SystemArguments
  @OptionGroup(title: "Output") var output: OutputArguments

  @Flag(help: "Skip the control run, which has no faults.")
  var noControl = false

  @Flag(
    help: """
      Count violations of cluster-recovers, progress and single-active, as assess and nightly do. \
      Unlike with --require, a run that cannot test them keeps its verdict.
      """)
  var checkLiveness = false

  @Option(
    name: .customLong("repeat"),
    help: "Run each plan this many times, and report the losses that the runs have in common.")
  var repetitions = 1

  @Option(
    help: """
      The seeds to run, at most \(Self.mostSeeds): 1..10, 1-10 or 1,5,9. A single number is one \
      seed. --scenario also takes a comma-separated list; each scenario runs with every seed. \
      (default: the value of --seed)
      """)
  var seeds: String?

  @Flag(
    help: """
      Reuse one local RabbitMQ cluster for all runs, with fresh queues and a single control run. A \
      new cluster is started after any run that is not valid.
      """)
  var oneCluster = false

  @Option(help: "Start no new runs after this duration, e.g. 6h. (default: no limit)")
  var budget: TimeSpan?

  @Flag(help: "Print the steps, and every command that --faults can run; change nothing.")
  var dryRun = false

  private static let mostSeeds = 10_000

  var input: ComparisonInput {
    var input = ComparisonInput()
    input.plan = plan.input
    input.system = system.input
    input.expect = output.expect
    input.noControl = noControl
    input.checksLiveness = checkLiveness
    return input
  }

  func run() async throws {
    plan.applications.consent(isDryRun: dryRun)
    let notices = Terminal.notices
    var resolved = try await system.input.resolved(isDryRun: dryRun, notices: notices)
    if try plan.input.usesSuite { resolved = await resolved.surveyed(isDryRun: dryRun) }
    try checkOptions(on: resolved.spec)
    let requests = try input.requests(
      seeds: chosenSeeds(), repetitions: repetitions, on: resolved,
      words: ProgramArguments.ofCommand, notices: notices)
    let plans = requests.map(\.spec.plan)
    notices.warn(try await resolved.preflight(plans, isDryRun: dryRun))
    if dryRun { return try await FaultPreview.show(plans, on: resolved.spec) }
    let console = RunConsole(output)
    if requests.count == 1 { Glibc.exit(try await console.run(requests[0]).exitCode) }
    Glibc.exit(
      try await console.run(requests, sharingCluster: oneCluster, budget: budget?.duration))
  }

  private func checkOptions(on spec: SystemSpec) throws {
    if oneCluster, !spec.isLocalRabbitMQ {
      throw CommandFailure.usage(
        "--one-cluster requires a RabbitMQ that Stoat starts on this machine")
    }
    if oneCluster, output.expect?.lowercased().contains("control:") == true {
      throw CommandFailure.usage(
        "--expect cannot use control: with --one-cluster, because not every run has a control")
    }
    try checkRange("--repeat", repetitions, 1...1_000)
  }

  private func chosenSeeds() throws -> [UInt64] {
    guard let seeds else { return [plan.seed.value] }
    try SeedList.refuseSeedOption()
    let list = try SeedList(parsing: seeds, limit: Self.mostSeeds)
    var hint = ""
    if let number = list.loneNumber, number > 1, number <= UInt64(Self.mostSeeds) {
      hint = " (for \(number) seeds write 1..\(number))"
    }
    Terminal.complain("--seeds is read as \(list.reading)\(hint)")
    return list.all
  }
}

/// `stoat test`: one plan on one system.
struct Test: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "test",
    abstract: "Run a plan file, as printed by stoat plan.",
    discussion: """
      Runs a plan that stoat plan printed or that an earlier run stored, without a control run, \
      and checks the history.

      Example:
        stoat test plan.json --rabbitmq 4.3.6
      """)

  @Argument(help: "A plan.json file, or the directory of an earlier run.")
  var planFile: String

  @OptionGroup(title: "System") var system: SystemArguments
  @OptionGroup(title: "Output") var output: OutputArguments

  @OptionGroup(title: "Application") var applications: ApplicationArguments

  func run() async throws {
    applications.consent()
    let plan = try PlanFile.read(planFile)
    let resolved = try await system.input.resolved(notices: Terminal.notices)
    let words = Reproduction(arguments: ProgramArguments.ofCommand, isPlan: true).text
    let prefix = system.input.reproductionPrefix(for: resolved.spec)
    let request = try RunRequest(
      RunSpec(plan: plan, system: resolved.spec),
      reproduce: "\(prefix)\(ProgramName.quoted) test \(words)", expect: output.expect)
    Terminal.notices.warn(try await resolved.preflight([plan], isDryRun: false))
    Glibc.exit(try await RunConsole(output).run(request).exitCode)
  }
}

/// `stoat plan`: prints a plan without running it.
struct Plan: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "plan",
    abstract: "Print a plan as JSON without running it.",
    discussion: """
      A plan fixes the cluster, queues, clients and fault times of a run. Run it with stoat test. \
      stoat help workloads lists the parameters of --set.

      Example:
        stoat plan --scenario kill-leader --set prefetch=10 > plan.json
      """)

  @OptionGroup(title: "Plan") var plan: PlanArguments

  @Flag(help: "Print the plan of the control run instead.")
  var control = false

  @Option(
    help: """
      The RabbitMQ version to plan for, from stoat rabbitmq install. It determines the default \
      queue types. (default: the installed version)
      """)
  var rabbitmq: String?

  func run() async throws {
    var spec = SystemSpec(.rabbitmq)
    spec.version = rabbitmq
    let system = try await spec.resolved()
    if rabbitmq != nil, let missing = system.missingBroker {
      // The name of a version is enough to plan for it.
      guard system.capabilities.release != nil else { throw missing }
      Terminal.notices.warn([missing.message])
    }
    let options = try plan.input.options(on: system, notices: Terminal.notices)
    guard options.applications.isEmpty || (options.kinds.count == 1 && !control) else {
      throw CommandFailure.usage(
        "the plan of an application has one queue type and no control: pass --queue-types TYPE")
    }
    let resolved = control ? options.controlPlan() : options.plan()
    Terminal.notices.warn(ScheduleDoubts(resolved).sentences)
    resolved.behaviourSentences.forEach(Terminal.complain)
    Terminal.say(resolved.canonicalText)
  }
}

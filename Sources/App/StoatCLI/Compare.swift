import ArgumentParser
import Execution
import Planning
import Program
import CanonicalJSON
import Environment
import Glibc
import Harness
import Report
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
  private static let mostRuns = 100_000

  func run() async throws {
    plan.applications.consent(isDryRun: dryRun)
    let spec = try await system.spec(isDryRun: dryRun)
    if oneCluster, spec.broker != .rabbitmq || spec.hosts != nil {
      throw CommandFailure.usage(
        "--one-cluster requires a RabbitMQ that Stoat starts on this machine")
    }
    if oneCluster, output.expect?.lowercased().contains("control:") == true {
      throw CommandFailure.usage(
        "--expect cannot use control: with --one-cluster, because not every run has a control")
    }
    let jobs = try await makeJobs(on: spec)
    for job in jobs where job.spec.plan.application != nil {
      try spec.checkConfiguration(of: job.spec.plan)
    }
    if dryRun { return try await FaultPreview.show(jobs.map(\.spec.plan), on: spec) }
    let console = RunConsole(output)
    if jobs.count == 1 { Glibc.exit(try await console.run(jobs[0]).exitCode) }
    Glibc.exit(try await console.run(jobs, sharingCluster: oneCluster, budget: budget?.duration))
  }

  /// Schedules alternate, so that a series that ends early has covered all of them equally.
  private func makeJobs(on spec: SystemSpec) async throws -> [RunRequest] {
    try checkRange("--repeat", repetitions, 1...1_000)
    let seeds = try chosenSeeds()
    let schedules = try plan.scenarioNames()
    let count = seeds.count * schedules.count * repetitions
    guard count <= Self.mostRuns else {
      throw CommandFailure.usage("a series has at most \(Self.mostRuns) runs, not \(count)")
    }
    let kinds = try await spec.availableKinds()
    // Each scenario is read once: it may come from a pipe.
    let templates = try schedules.map {
      try RunTemplate.all(self, scenario: $0, seed: seeds[0], on: spec, available: kinds)
    }
    let command = system.reproductionPrefix(for: spec) + "\(ProgramName.quoted) compare "
    var all: [RunRequest] = []
    for seed in seeds {
      var round: [RunRequest] = []
      for (schedule, templates) in zip(schedules, templates) {
        let name = schedule ?? templates[0].options.scenario.name
        let again = count == 1 ? Reproduction(arguments: words) : reproduction(name, seed)
        round += try templates.map {
          try $0.job(
            seed: seed, reproduce: command + again.text + (templates.count > 1 ? $0.selector : ""))
        }
      }
      for _ in 0..<repetitions { all += round }
    }
    return all
  }

  /// The options that run one job of a series alone.
  private func reproduction(_ schedule: String, _ seed: UInt64) -> Reproduction {
    var reproduction = Reproduction(
      arguments: words.filter { $0 != "--one-cluster" }, isPlan: true,
      without: ["--repeat", "--seeds", "--seed", "--schedule", "--scenario", "--budget"])
    reproduction.add("--scenario", schedule)
    reproduction.add("--seed", "\(seed)")
    return reproduction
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

  /// What the user has written behind `compare`.
  private var words: [String] { ProgramArguments.ofCommand }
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
    let spec = try await RunSpec(plan: PlanFile.read(planFile), system: system.spec())
    let words = Reproduction(arguments: ProgramArguments.ofCommand, isPlan: true).text
    let job = try output.job(
      spec,
      reproduce: system.reproductionPrefix(for: spec.system) + "\(ProgramName.quoted) test \(words)"
    )
    Glibc.exit(try await RunConsole(output).run(job).exitCode)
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
    var system = SystemSpec(.rabbitmq)
    system.version = rabbitmq
    let options = try plan.options(on: system, available: try await system.availableKinds())
    guard options.applications.isEmpty || (options.kinds.count == 1 && !control) else {
      throw CommandFailure.usage(
        "the plan of an application has one queue type and no control: pass --queue-types TYPE")
    }
    let resolved = control ? options.controlPlan() : options.plan()
    RunConsole.warn(about: resolved)
    Terminal.say(resolved.canonicalText)
  }
}

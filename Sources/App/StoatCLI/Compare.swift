import ArgumentParser
import Campaign
import CanonicalJSON
import Environment
import Glibc
import Harness
import Report
import Scenarios

/// `stoat compare`: the main job.
struct Compare: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Run plain, mirrored and quorum queues under the same seeded workload and faults.",
    discussion: """
      Boots a fresh cluster under relays, as an ordinary user; runs a control without faults, then \
      the schedule; drains, checks, takes everything down and prints what each queue kind lost. \
      Everything of the run is kept in a directory of its own under --runs-directory.
      """)

  @OptionGroup(title: "Plan") var plan: PlanArguments
  @OptionGroup(title: "System") var system: SystemArguments
  @OptionGroup(title: "Output") var output: OutputArguments

  @Flag(help: "Leave out the control run without faults.")
  var noControl = false

  @Option(
    name: .customLong("repeat"),
    help: "Run each plan so many times; what the repeats lost in common is told at the end.")
  var repetitions = 1

  @Option(
    help: """
      The seeds to run, at most \(Self.mostSeeds): 1..10, 1-10 or 1,5,9. A single number is one \
      seed. --schedule takes a list too; the schedules alternate, and each runs with every seed.
      """)
  var seeds: String?

  @Flag(
    help: """
      Several runs use one cluster of RabbitMQ on this machine, each with fresh queues, after one \
      control. Another one is booted after a run that is not valid.
      """)
  var oneCluster = false

  @Option(help: "Start no new runs after this duration, e.g. 6h.")
  var budget: TimeSpan?

  private static let mostSeeds = 10_000
  private static let mostRuns = 100_000

  func run() async throws {
    let spec = try system.spec()
    if oneCluster, spec.broker != .rabbitmq || spec.hosts != nil {
      throw CommandFailure(
        ExitStatus.usage, "--one-cluster is for a RabbitMQ that is started on this machine")
    }
    if oneCluster, output.expect?.lowercased().contains("control:") == true {
      throw CommandFailure(
        ExitStatus.usage, "with --one-cluster not every run has a control to expect something of")
    }
    let jobs = try await makeJobs(on: spec)
    let console = JobConsole(output)
    if jobs.count == 1 { Glibc.exit(try await console.run(jobs[0]).exitCode) }
    Glibc.exit(try await console.run(jobs, sharingCluster: oneCluster, budget: budget?.duration))
  }

  /// Schedules alternate, so that a series that ends early has covered all of them equally.
  private func makeJobs(on spec: SystemSpec) async throws -> [Job] {
    guard (1...1_000).contains(repetitions) else {
      throw CommandFailure(ExitStatus.usage, "--repeat takes 1 to 1000, not \(repetitions)")
    }
    let seeds = try chosenSeeds()
    let schedules = try chosenSchedules()
    let count = seeds.count * schedules.count * repetitions
    guard count <= Self.mostRuns else {
      throw CommandFailure(
        ExitStatus.usage, "a series has at most \(Self.mostRuns) runs, not \(count)")
    }
    let kinds = try await spec.availableKinds()
    // Each scenario is read once: it may come from a pipe.
    let scenarios = try schedules.map { schedule -> PlanOptions in
      var arguments = plan
      arguments.schedule = schedule
      arguments.seed = Seed(value: seeds[0])
      return try arguments.options(attachedTo: spec.addresses, available: kinds)
    }
    let command = system.reproductionPrefix(for: spec) + "stoat compare "
    var all: [Job] = []
    for seed in seeds {
      var round: [Job] = []
      for (schedule, scenario) in zip(schedules, scenarios) {
        var options = scenario
        options.seed = seed
        try options.checkFit()
        let again =
          count == 1
          ? Reproduction(arguments: words) : reproduction(schedule ?? options.scenario.name, seed)
        round.append(
          try output.job(
            RunSpec(options, withControl: !noControl, system: spec),
            reproduce: command + again.text, scenario: ScenarioExpectation(options, on: spec)))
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
    reproduction.add("--schedule", schedule)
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

  /// Nil stands for the default scenario.
  private func chosenSchedules() throws -> [String?] {
    // A file's name may have a comma.
    guard let text = plan.schedule, text.contains(byte: ","), !Paths.isFile(text) else {
      return [plan.schedule]
    }
    let names = text.fields(separatedBy: ",").map { String($0.trimmingSpace) }
    guard !names.isEmpty else {
      throw CommandFailure(ExitStatus.usage, "--schedule names no scenario")
    }
    return names
  }

  /// What the user has written behind `compare`.
  private var words: [String] { ProgramArguments.ofCommand }
}

/// `stoat test`: one plan on one system.
struct Test: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Run one plan, as stoat plan prints it or a run directory keeps it, on one system.")

  @Argument(help: "The plan: a plan.json, or the directory of an earlier run.")
  var planFile: String

  @OptionGroup(title: "System") var system: SystemArguments
  @OptionGroup(title: "Output") var output: OutputArguments

  func run() async throws {
    let spec = try RunSpec(plan: PlanFile.read(planFile), system: system.spec())
    let words = Reproduction(arguments: ProgramArguments.ofCommand, isPlan: true).text
    let job = try output.job(
      spec, reproduce: system.reproductionPrefix(for: spec.system) + "stoat test " + words)
    Glibc.exit(try await JobConsole(output).run(job).exitCode)
  }
}

/// `stoat plan`: prints a plan without running it.
struct Plan: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Print the plan that these options make; stoat test runs it.",
    discussion: "Workload parameters for --set:\n" + parameterHelp)

  @OptionGroup(title: "Plan") var plan: PlanArguments

  @Flag(help: "The plan of the control run instead.")
  var control = false

  @Option(help: "For which RabbitMQ: a version of scripts/rabbitmq; it decides the usual kinds.")
  var rabbitmq: String?

  func run() async throws {
    var system = SystemSpec(.rabbitmq)
    system.version = rabbitmq
    let options = try plan.options(attachedTo: [], available: try await system.availableKinds())
    let resolved = control ? options.controlPlan() : options.plan()
    JobConsole.warn(about: resolved)
    Terminal.say(resolved.canonicalText)
  }
}

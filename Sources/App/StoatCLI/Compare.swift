import ArgumentParser
import Campaign
import CanonicalJSON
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
      Several seeds instead of one: 1..10, or 1,5,9. --schedule takes several, too, with commas \
      between them; every schedule runs with every seed.
      """)
  var seeds: SeedList?

  @Flag(
    help: """
      Several runs use one cluster of RabbitMQ on this machine, each with fresh queues, after one \
      control. Another one is booted after a run that is not valid.
      """)
  var oneCluster = false

  @Option(help: "Of several runs no other begins after so long, e.g. 6h.")
  var budget: TimeSpan?

  func run() async throws {
    let spec = try system.spec()
    if oneCluster, spec.broker != .rabbitmq || spec.hosts != nil {
      throw CommandFailure(
        ExitStatus.usage, "--one-cluster is for a RabbitMQ that is started on this machine")
    }
    if oneCluster, output.expect?.contains("control:") == true {
      throw CommandFailure(
        ExitStatus.usage, "with --one-cluster not every run has a control to expect something of")
    }
    let plans = try series()
    let kinds = try await spec.availableKinds()
    func job(_ plan: PlanArguments, _ reproduction: Reproduction) throws -> Job {
      let options = try plan.options(attachedTo: spec.addresses, available: kinds)
      // What the library expects is what RabbitMQ was seen to do; it excuses no other broker.
      let isForeign =
        spec.broker == .attached
        && ScenarioLibrary.all.contains { $0.yaml == options.scenario.yaml }
      return try output.job(
        RunSpec(
          plan: options.plan(), control: noControl ? nil : options.controlPlan(), system: spec),
        reproduce: system.reproductionPrefix(for: spec) + "stoat compare " + reproduction.text,
        scenario: isForeign ? nil : options.expectation)
    }
    let console = JobConsole(output)
    if plans.count == 1, let plan = plans.first {
      Glibc.exit(try await console.run(job(plan, Reproduction(arguments: words))).exitCode)
    }
    let varied: Set<String> = ["--repeat", "--seeds", "--seed", "--schedule", "--budget"]
    let alone = words.filter { $0 != "--one-cluster" }
    var jobs: [Job] = []
    for plan in plans {
      var reproduction = Reproduction(arguments: alone, isPlan: true, without: varied)
      reproduction.add("--schedule", plan.schedule ?? ScenarioLibrary.losing.name)
      reproduction.add("--seed", "\(plan.seed.value)")
      jobs.append(try job(plan, reproduction))
    }
    Glibc.exit(try await console.run(jobs, sharingCluster: oneCluster, budget: budget?.duration))
  }

  /// The arguments of every run.
  private func series() throws -> [PlanArguments] {
    guard (1...1_000).contains(repetitions) else {
      throw CommandFailure(ExitStatus.usage, "--repeat takes 1 to 1000, not \(repetitions)")
    }
    if seeds != nil, words.contains(where: { $0 == "--seed" || $0.hasPrefix("--seed=") }) {
      throw CommandFailure(ExitStatus.usage, "name seeds by --seed or by --seeds, not by both")
    }
    // A file's name may have a comma.
    let isOne = plan.schedule.map { Paths.isFile($0) || !$0.contains(",") } ?? true
    let schedules =
      isOne ? [plan.schedule] : plan.schedule?.split(separator: ",").map { String($0) } ?? [nil]
    let seeds = seeds?.values ?? [plan.seed.value]
    return schedules.flatMap { schedule in
      seeds.flatMap { seed in
        var plan = plan
        plan.schedule = schedule
        plan.seed = Seed(value: seed)
        return Array(repeating: plan, count: repetitions)
      }
    }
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

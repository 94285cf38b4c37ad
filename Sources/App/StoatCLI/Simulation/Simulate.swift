import ArgumentParser
import Broker
import BrokerServer
import Execution
import Planning
import Program
import Environment
import Harness
import Judging
import Operations
import Report
import Requests
import Scenarios
import Store

/// `stoat simulate`: many seeds in virtual time.
struct Simulate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "simulate",
    abstract: "Run the embedded broker in a deterministic simulation.",
    discussion: """
      Nodes, clients and the harness run the same code as in real runs. The network, disks, \
      processes and time are simulated, and the seed determines every random choice. By default \
      each seed gets random faults, and the queue types are classic and quorum; --scenario runs a \
      scenario instead. Each failing seed is printed with the command that reproduces it.

      Mirrored queues run when --queue-types, the scenario, --compare or a planted bug asks for \
      them. With random faults, their policy and the partition handling also vary by seed unless \
      options set them. A mirrored loss fails a seed only if it has no known cause.

      Exit codes: 0 no seed failed, 1 a seed failed, 2 a seed has unaccounted messages or no seed \
      was conclusive; with --until-found, 0 if the planted bug is found and 1 if not.

      Example:
        stoat simulate --seeds 100
        stoat simulate --compare --seeds 1000 --output comparison.html
        stoat simulate --plant-bug M4 --until-found --seeds 2000
      """)

  @OptionGroup(title: "Plan") var plan: PlanArguments

  @Option(
    help: """
      The number of seeds to run, starting at --seed; or a list such as 1..10, 1-10 or 1,5,9. At \
      most \(Self.mostSeeds).
      """)
  var seeds = "1"

  @Option(help: "The number of seeds to run in parallel, 1 to 1024. (default: one per core)")
  var jobs: Int?

  @Flag(help: "Print a SHA-256 digest of each seed's history and node steps.")
  var digest = false

  @Option(help: "Plant a bug in the nodes; may be repeated: \(Self.bugNames). (default: none)")
  var plantBug: [String] = []

  @Option(
    help: """
      A node, e.g. n3, that restarts with an empty disk after each kill-host fault. (default: none)
      """)
  var loseDisk: String?

  @Flag(
    help: """
      Stop at the first seed in which the responsible checker finds the planted bug. The exit code \
      is 0 if it is found, 1 if not. For a mirroring bug it tries \(Self.searchedSeeds) seeds \
      unless --seeds is given.
      """)
  var untilFound = false

  @Flag(
    help: """
      Run classic queues, quorum queues and several mirroring policies under the same faults, and \
      show how often and how much each loses.
      """)
  var compare = false

  @Option(help: "With --compare, also write the result to this .html file. (default: none)")
  var output: String?

  @Option(
    help: "Where to store the runs of the first \(SimulationConsole.mostKeptSeeds) failing seeds.")
  var runsDirectory = "runs"

  private static let bugNames = PlantedBugs.allNames.joined(separator: ", ")
  private static let mostSeeds = 10_000_000
  /// The seeds that --until-found tries for a mirroring bug unless --seeds is given.
  private static let searchedSeeds = 2_000

  func run() async throws {
    try checkOptions()
    let input = try SimulationInput(
      plan: plan.input, plantBug: plantBug, loseDisk: loseDisk, compare: compare)
    let searches = untilFound && input.hasMirroringBug && !ProgramArguments.has("--seeds")
    let chosenSeeds = try readSeeds(searches ? String(Self.searchedSeeds) : seeds)
    var runner = try await input.runner(jobs: jobs, notices: Terminal.notices)
    runner.attemptsEveryStep = digest
    QuickBuild.warn(about: "simulate")
    if untilFound { return try await search(chosenSeeds, for: input.bugs, with: runner) }
    var console = SimulationConsole(
      seeds: chosenSeeds.count, printsDigests: digest, compares: compare)
    await runner.run(chosenSeeds) { seed, result in console.add(result, of: seed) }
    for seed in console.keptSeeds { await store(runner.spec(of: seed)) }
    if let report = console.finish(), let output {
      try SmallFile.replace(output, with: Array(report.html.utf8))
      Terminal.say("report: \(output)")
    }
    if console.exitCode != 0 { throw ExitCode(console.exitCode) }
  }

  /// Runs a failing seed again, into a run directory. Its failure stands even if this fails.
  private func store(_ spec: RunSpec) async {
    let seed = spec.plan.seed
    let job = RunRequest(
      spec, reproduce: "\(ProgramName.quoted) simulate \(SimulationConsole.reproduction(of: seed))")
    do {
      let doubts = ScheduleDoubts(spec.plan).sentences
      let pool = RunPool(runsDirectory: runsDirectory, linksLatest: true) { event in
        guard case .warning(let text) = event, !doubts.contains(text) else { return }
        Terminal.complain("warning: \(text)")
      }
      let outcome = try await pool.workers[0].run(job)
      let directory = outcome.result.run.identity.directory
      Terminal.say("run of seed \(seed): \(Terminal.printable(directory))")
    } catch {
      Terminal.complain("warning: seed \(seed) was not stored: \(CommandFailure(error).message)")
    }
  }

  private func checkOptions() throws {
    try checkRange("--jobs", jobs, 1...1024)
    if compare, untilFound {
      throw CommandFailure.usage("--compare cannot be combined with --until-found")
    }
    guard let output else { return }
    guard compare else { throw CommandFailure.usage("--output needs --compare") }
    guard output.hasSuffix(".html") else {
      throw CommandFailure.usage("--output takes an .html file, not \(output)")
    }
    guard Paths.isDirectory("\(output.cut(atLast: "/")?.before ?? ".")/") else {
      throw CommandFailure.usage("--output: the directory of \(output) does not exist")
    }
  }

  /// A single number is a count.
  private func readSeeds(_ text: String) throws -> [UInt64] {
    let list = try SeedList(parsing: text, limit: Self.mostSeeds)
    guard let count = list.loneNumber else {
      try SeedList.refuseSeedOption()
      Terminal.complain("--seeds is read as \(list.reading)")
      return list.all
    }
    guard count > 0 else {
      throw CommandFailure.usage("--seeds: a count is at least 1; for seed 0 write --seed 0")
    }
    guard count <= UInt64(Self.mostSeeds) else { throw SeedList.tooMany(limit: Self.mostSeeds) }
    let first = plan.seed.value
    if count > 1 {
      Terminal.complain("--seeds is read as \(count) seeds: \(first) to \(first &+ (count - 1))")
    } else if ProgramArguments.has("--seeds") {
      Terminal.complain("--seeds is read as 1 seed: \(first)")
    }
    return (0..<count).map { first &+ $0 }
  }

  /// Runs seeds until the responsible checker finds the planted bug.
  private func search(_ seeds: [UInt64], for bugs: [String], with runner: SeedRunner) async throws {
    guard bugs.count == 1, let finder = Complaint.Finder(ofPlanted: bugs[0]) else {
      throw CommandFailure.usage("--until-found needs one --plant-bug")
    }
    guard let index = await runner.firstIndex(in: seeds, foundBy: finder) else {
      Terminal.say("\(bugs[0]): not found by \(finder.name) in \(seeds.count) seeds")
      throw ExitCode(1)
    }
    Terminal.say(
      "\(bugs[0]): found by \(finder.name) in seed \(seeds[index]), after \(index + 1) seeds")
  }
}

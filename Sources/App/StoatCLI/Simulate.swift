import ArgumentParser
import Broker
import BrokerServer
import Campaign
import Environment
import Harness
import Operations
import Scenarios
import Simulator

/// `stoat simulate`: many seeds in virtual time.
struct Simulate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Run the embedded broker in a deterministic simulation.",
    discussion: """
      Nodes, clients and the harness run the same code as in real runs. The network, disks, \
      processes and time are simulated, and the seed determines every random choice. By default \
      each seed gets random faults, and the queue types are classic and quorum; --scenario runs a \
      scenario instead. Each failing seed is printed with the command that reproduces it.

      Exit codes: 0 no seed failed, 1 a seed failed.

      Example:
        stoat simulate --seeds 100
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
      is 0 if it is found, 1 if not.
      """)
  var untilFound = false

  private static let bugNames = PlantedBugs.allNames.joined(separator: ", ")
  /// How many seeds a core gets at a time when the next ones may not be needed.
  private static let batch = 4
  private static let mostSeeds = 10_000_000

  func run() async throws {
    if let jobs, !(1...1024).contains(jobs) {
      throw CommandFailure(ExitStatus.usage, "--jobs takes 1 to 1024, not \(jobs)")
    }
    let chosenSeeds = try readSeeds()
    let count = chosenSeeds.count
    // Faults that are drawn fit into any load.
    var arguments = plan
    arguments.schedule = plan.schedule ?? ScenarioLibrary.none.name
    let options = try arguments.options(attachedTo: [], available: [.plain, .quorum])
    guard !options.kinds.contains(.mirrored) else {
      throw CommandFailure(
        ExitStatus.usage, "the embedded broker has no mirrored queues: use --kinds classic,quorum")
    }
    var system = SystemSpec(.simulated)
    try system.checkConfiguration(of: options.plan())
    _ = try PlantedBugs(names: plantBug)
    system.plantedBugs = plantBug.map { WrittenName.find($0, among: PlantedBugs.allNames) ?? $0 }
    if let loseDisk {
      let nodes = options.plan().nodes
      system.diskLoser = try known("node", loseDisk, among: nodes.map(\.description)) { name in
        nodes.first { $0.description == name }
      }
    }
    if untilFound { return try await hunt(through: chosenSeeds, options, system) }
    var (failed, unknown, pace) = (0, 0, Pace())
    await run(chosenSeeds, options, system) { seed, result in
      let isClean = tell(seed, result, isAlone: count == 1)
      failed += isClean ? 0 : 1
      unknown += isClean && (try? result.get())?.verdict != .valid ? 1 : 0
      pace.add(result)
    }
    Terminal.say("\(failed) of \(count) seeds failed; \(pace.words)")
    if unknown > 0 {
      Terminal.say(
        "\(unknown) of the passing seeds are inconclusive (verdict unknown), for example because a "
          + "fault targeted a node that was already down; all their confirmed messages are "
          + "accounted for")
    }
    if failed > 0 { throw ExitCode(1) }
  }

  /// A single number is a count.
  private func readSeeds() throws -> [UInt64] {
    let list = try SeedList(parsing: seeds, limit: Self.mostSeeds)
    guard let count = list.loneNumber else {
      try SeedList.refuseSeedOption()
      Terminal.complain("--seeds is read as \(list.reading)")
      return list.all
    }
    guard count > 0 else {
      throw CommandFailure(
        ExitStatus.usage, "--seeds: a count is at least 1; for seed 0 write --seed 0")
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

  private func run(
    _ seeds: [UInt64], _ options: PlanOptions, _ system: SystemSpec,
    take: (UInt64, Result<SeedTrial, any Error>) -> Void
  ) async {
    let drawsFaults = plan.schedule == nil
    await ParallelWork(seeds, jobs: jobs).forEach {
      seed -> (UInt64, Result<SeedTrial, any Error>) in
      let plan = options.simulatedPlan(seed: seed, drawsFaults: drawsFaults)
      do {
        return (seed, .success(try await JobRunner.simulate(RunSpec(plan: plan, system: system))))
      } catch {
        return (seed, .failure(error))
      }
    } take: { seed, result in
      take(seed, result)
    }
  }

  /// Goes through seeds until the planted mistake is found by whom it has to be found.
  private func hunt(
    through seeds: [UInt64], _ options: PlanOptions, _ system: SystemSpec
  ) async throws {
    let bugs = system.plantedBugs
    guard bugs.count == 1, let finder = Complaint.Finder(ofPlanted: bugs[0]) else {
      throw CommandFailure(ExitStatus.usage, "--until-found needs one --plant-bug")
    }
    let batch = Self.batch * ParallelWork(seeds, jobs: jobs).atATime
    for start in stride(from: 0, to: seeds.count, by: batch) {
      var found: UInt64?
      await run(Array(seeds[start...].prefix(batch)), options, system) { seed, result in
        let complaints = (try? result.get())?.complaints ?? []
        if found == nil, complaints.contains(where: { $0.finder == finder }) { found = seed }
      }
      guard let found else { continue }
      return Terminal.say(
        "\(bugs[0]): found by \(finder.name) in seed \(found), after "
          + "\((seeds.firstIndex(of: found) ?? 0) + 1) seeds")
    }
    Terminal.say("\(bugs[0]): not found by \(finder.name) in \(seeds.count) seeds")
    throw ExitCode(1)
  }

  /// Says what came of a seed; true if nothing was wrong.
  private func tell(
    _ seed: UInt64, _ result: Result<SeedTrial, any Error>, isAlone: Bool
  ) -> Bool {
    let complaints: [String]
    switch result {
    case .success(let trial):
      if digest { Terminal.say("seed \(seed): \(trial.digest)") }
      complaints = trial.complaints.map(\.description)
    case .failure(let error): complaints = ["\(error)"]
    }
    guard let first = complaints.first else { return true }
    let others = complaints.count == 1 ? "" : " (and \(complaints.count - 1) more)"
    Terminal.say("seed \(seed): \(Terminal.printable(first))\(others)")
    Terminal.say("  stoat simulate \(repetition(of: seed))")
    if isAlone {
      for complaint in complaints.dropFirst() { Terminal.say("  \(complaint)") }
      let story = (try? result.get())?.story ?? []
      for line in story { Terminal.say("  " + Terminal.printable(line)) }
    }
    return false
  }

  /// The options that run one seed alone.
  private func repetition(of seed: UInt64) -> String {
    let arguments = ProgramArguments.ofCommand
    let same = Reproduction(
      arguments: arguments, isPlan: true, without: ["--seed", "--seeds", "--jobs"])
    return ((same.text.isEmpty ? [] : [same.text]) + ["--seed \(seed)"]).joined(separator: " ")
  }
}

/// How fast virtual time passes.
private struct Pace {
  private var virtual = Duration.zero
  private var processor = Duration.zero

  mutating func add(_ result: Result<SeedTrial, any Error>) {
    guard case .success(let trial) = result else { return }
    virtual += trial.duration
    processor += trial.processorTime
  }

  var words: String {
    let ratio = processor > .zero ? Int((virtual / processor).rounded()) : 0
    return "\(virtual.components.seconds) s of virtual time, \(ratio) s per CPU second"
  }
}

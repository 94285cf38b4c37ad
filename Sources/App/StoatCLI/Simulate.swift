import ArgumentParser
import Broker
import BrokerServer
import Campaign
import Harness
import Operations
import Scenarios
import Simulator

/// `stoat simulate`: many seeds in virtual time.
struct Simulate: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Run our own broker through many seeds in virtual time, on all cores.",
    discussion: """
      Nodes, clients and the harness are those of real runs; links, disks, processes and the time \
      are simulated, and every chance is drawn from the seed. Without --schedule the faults are \
      drawn as well. Each seed that shows something wrong gets a line with the command that \
      repeats it. Exit codes: 0 nothing was wrong, 1 something was.
      """)

  @OptionGroup(title: "Plan") var plan: PlanArguments

  @Option(help: "How many seeds, from --seed on.")
  var seeds = 1

  @Option(help: "How many seeds run at the same time; the default is one a core.")
  var jobs: Int?

  @Flag(help: "Print the SHA-256 of each seed's history and of all steps of its nodes.")
  var digest = false

  @Option(help: "A mistake that the nodes make on purpose; may be repeated. \(Self.bugNames)")
  var plantBug: [String] = []

  @Option(help: "A node, e.g. n3, whose host comes back with an empty disk after each kill-host.")
  var loseDisk: String?

  @Flag(
    help: """
      Stop at the first seed in which the planted mistake is found by the checker that has to find \
      it. Exit codes then: 0 found, 1 not found.
      """)
  var untilFound = false

  private static let bugNames = PlantedBugs.allNames.joined(separator: ", ")
  /// How many seeds a core gets at a time when the next ones may not be needed.
  private static let batch = 4

  func run() async throws {
    guard (1...10_000_000).contains(seeds), jobs.map({ (1...1024).contains($0) }) ?? true else {
      throw CommandFailure(
        ExitStatus.usage, "--seeds takes 1 to 10000000 and --jobs 1 to 1024")
    }
    // Faults that are drawn fit into any load.
    var arguments = plan
    arguments.schedule = plan.schedule ?? ScenarioLibrary.none.name
    let options = try arguments.options(attachedTo: [], available: [.plain, .quorum])
    guard !options.kinds.contains(.mirrored) else {
      throw CommandFailure(ExitStatus.usage, "our own broker has no mirrored queues yet")
    }
    var system = SystemSpec(.simulated)
    _ = try PlantedBugs(names: plantBug)
    system.plantedBugs = plantBug
    if let loseDisk {
      let nodes = options.plan().nodes
      system.diskLoser = try known("node", loseDisk, among: nodes.map(\.description)) { name in
        nodes.first { $0.description == name }
      }
    }
    let chosenSeeds = (0..<UInt64(seeds)).map { plan.seed.value &+ $0 }
    if untilFound { return try await hunt(through: chosenSeeds, options, system) }
    var (failed, unknown, pace) = (0, 0, Pace())
    await run(chosenSeeds, options, system) { seed, result in
      let isClean = tell(seed, result)
      failed += isClean ? 0 : 1
      unknown += isClean && (try? result.get())?.verdict != .valid ? 1 : 0
      pace.add(result)
    }
    Terminal.say("\(seeds - failed) of \(seeds) seeds showed nothing wrong; \(pace.words)")
    if unknown > 0 {
      Terminal.say(
        "in \(unknown) of those the verdict is unknown, as when a fault meets a node that is down "
          + "already; all their confirmed messages are accounted for")
    }
    if failed > 0 { throw ExitCode(1) }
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
    guard plantBug.count == 1, let finder = Complaint.Finder(ofPlanted: plantBug[0]) else {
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
        "\(plantBug[0]): found by \(finder.name) in seed \(found), after "
          + "\(found &- plan.seed.value + 1) seeds")
    }
    Terminal.say("\(plantBug[0]): not found by \(finder.name) in \(seeds.count) seeds")
    throw ExitCode(1)
  }

  /// Says what came of a seed; true if nothing was wrong.
  private func tell(_ seed: UInt64, _ result: Result<SeedTrial, any Error>) -> Bool {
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
    if seeds == 1 {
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
    return "\(virtual.components.seconds) s of virtual time, \(ratio) s a second of processor time"
  }
}

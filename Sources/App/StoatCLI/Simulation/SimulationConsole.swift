import Execution
import Program
import Harness
import Judging
import Report
import Requests

/// Prints each failing seed as it finishes, and the totals at the end.
struct SimulationConsole {
  static let mostKeptSeeds = 10

  private let seeds: Int
  private let printsDigests: Bool
  private let compares: Bool
  private(set) var failed = 0
  /// The first failing seeds, which get a run directory.
  private(set) var keptSeeds: [UInt64] = []
  private var inconclusive = 0
  /// The seeds that did not fail, but have unaccounted messages.
  private var unaccounted: [(seed: UInt64, messages: Int)] = []
  private var virtualTime = Duration.zero
  private var processorTime = Duration.zero
  private var causes: [SimulatedComparison.CauseCount] = []
  private var samples: [[SimulatedComparison.Sample]] = []

  init(seeds: Int, printsDigests: Bool, compares: Bool) {
    self.seeds = seeds
    self.printsDigests = printsDigests
    self.compares = compares
  }

  mutating func add(_ result: Result<SeedTrial, any Error>, of seed: UInt64) {
    switch result {
    case .failure(let error): fail(seed, ["\(error)"], story: [])
    case .success(let trial):
      if printsDigests { Terminal.say("seed \(seed): \(trial.digest)") }
      virtualTime += trial.duration
      processorTime += trial.processorTime
      causes = SimulatedComparison.merged(causes + trial.attributedLosses)
      if compares, !trial.samples.isEmpty { samples.append(trial.samples) }
      if !trial.complaints.isEmpty {
        fail(seed, trial.complaints.map(\.description), story: trial.story)
      } else if trial.unaccounted > 0 {
        unaccounted.append((seed, trial.unaccounted))
      } else if trial.verdict != .valid, trial.attributedLosses.isEmpty {
        inconclusive += 1
      }
    }
  }

  /// 1 if a seed failed; otherwise 2 if one has unaccounted messages, or none was conclusive.
  var exitCode: Int32 {
    if failed > 0 { return 1 }
    return !unaccounted.isEmpty || inconclusive == seeds ? ExitStatus.unknown : 0
  }

  /// Prints the totals, and returns the comparison if one was asked for and any seed has figures.
  func finish() -> SimulationReport? {
    let report = samples.isEmpty ? nil : SimulationReport(SimulatedComparison(seeds: samples))
    if let report {
      Terminal.say(report.terminalText(Terminal.style) + "\n")
    } else {
      for line in SimulationReport.lines(of: causes) { Terminal.say(line) }
    }
    let ratio = processorTime > .zero ? Int((virtualTime / processorTime).rounded()) : 0
    Terminal.say(
      "\(failed) of \(seeds) seeds failed; \(virtualTime.components.seconds) s of virtual time, "
        + "\(ratio) s per CPU second")
    if compares, samples.count < seeds {
      Terminal.say("\(seeds - samples.count) seeds are not compared: their losses are unknown")
    }
    if let first = unaccounted.map(\.seed).min() {
      let messages = unaccounted.reduce(0) { $0 + $1.messages }
      Terminal.say(
        "inconclusive: \(Readable.counted(messages, "confirmed message")) unaccounted in "
          + "\(Readable.counted(unaccounted.count, "seed")), such as seed \(first)")
    }
    if inconclusive > 0, !compares || inconclusive == seeds {
      Terminal.say(
        "\(inconclusive) of the passing seeds are inconclusive (verdict unknown), for example "
          + "because no fault met any traffic; all their confirmed messages "
          + "are accounted for")
    }
    return report
  }

  private mutating func fail(_ seed: UInt64, _ complaints: [String], story: [String]) {
    failed += 1
    if keptSeeds.count < Self.mostKeptSeeds { keptSeeds.append(seed) }
    let others = complaints.count == 1 ? "" : " (and \(complaints.count - 1) more)"
    Terminal.say("seed \(seed): \(Terminal.printable(complaints[0]))\(others)")
    Terminal.say("  \(ProgramName.quoted) simulate \(Self.reproduction(of: seed))")
    guard seeds == 1 else { return }
    for complaint in complaints.dropFirst() { Terminal.say("  \(complaint)") }
    for line in story { Terminal.say("  " + Terminal.printable(line)) }
  }

  /// The options that run one seed alone.
  static func reproduction(of seed: UInt64) -> String {
    let same = Reproduction(
      arguments: ProgramArguments.ofCommand, isPlan: true,
      without: ["--seed", "--seeds", "--jobs", "--output"])
    return ((same.text.isEmpty ? [] : [same.text]) + ["--seed \(seed)"]).joined(separator: " ")
  }
}

import BugReports
import Capabilities
import Evidence
import Requests
import RunFiles
import Planning
import Program
import Clients
import Exploration
import Judging
import Scenarios

/// Shrinks one finding of a run, shows the progress, and writes the scenario and the bug report.
struct ShrinkSession {
  let path: String
  let output: String
  let system: SystemSpec
  /// The signature to preserve, or a part of it; nil for the run's first finding.
  var finding: String?
  var budget: Duration?
  var jobs: Int?
  var overwrites = false
  let runsDirectory: String
  let isQuiet: Bool

  private var isSimulated: Bool { system.traits.isVirtual }

  /// Handles Ctrl-C itself: it writes the best result so far, and then throws.
  func run() async throws {
    let source = try RunSource(path)
    let results = try source.results()
    let original = try source.namingErrors { try FailingRun(results, in: source.directory) }
    let target = try chooseTarget(in: original.triaged)
    let files = try ShrinkFiles(
      scenario: output, overwrites: overwrites, hasFolder: system.traits.isRabbitMQ)
    let shrinker = try makeShrinker()
    let result = try await InterruptWatch.finish(
      { try await shrinker.shrink(original, preserving: target) },
      onInterrupt: { await shrinker.interrupt() })
    if case .error(let reason) = result.ending, !result.isReproduced {
      throw CommandFailure(ExitStatus.failure, "cannot run the scenario of \(path): \(reason)")
    }
    let command = self.command(seed: result.seed)
    try files.write(scenario: result.draft.yaml)
    var report = BugReport(
      ReportedFailure(result.target, in: result.evidence), command: command, shrinking: result)
    let runner = await makeRunner(after: result)
    if let runner { report = try await runner.verified(report, isQuiet: isQuiet) }
    try files.write(report)
    var lines = [result.summary, result.frequency] + result.behaviours
    if files.folder != nil { lines += report.verdict }
    lines += ["", "Scenario:   \(files.scenario)", "Bug report: \(files.report)"]
    if result.evidence.directory != source.directory {
      lines.append("Run:        \(result.evidence.directory)")
    }
    lines.append("Reproduce:  \(command)")
    Terminal.say(Terminal.printable(lines.joined(separator: "\n")))
    if runner?.isInterrupted == true {
      throw CommandFailure(ExitStatus.interrupted, "interrupted; wrote the report so far")
    }
    try requireSuccess(of: result)
  }

  private var totalBudget: Duration { budget ?? .seconds(isSimulated ? 120 : 3_600) }
  /// The part of the budget that is kept for the runs of the reproduction.
  private var reserve: Duration { system.isLocalRabbitMQ ? totalBudget / 4 : .zero }

  /// Nil if the reproduction cannot be run here and now.
  private func makeRunner(after result: ShrinkResult) async -> StandaloneRunner? {
    guard system.isLocalRabbitMQ, result.ending != .interrupted, result.isReproduced else {
      return nil
    }
    return try? await StandaloneRunner(
      on: system, budget: max(reserve, totalBudget - result.duration))
  }

  private func requireSuccess(of result: ShrinkResult) throws {
    switch result.ending {
    case .interrupted:
      throw CommandFailure(ExitStatus.interrupted, "interrupted; wrote the best result so far")
    case .error(let reason):
      throw CommandFailure(ExitStatus.failure, "trials could not be run: \(reason)")
    case .minimal, .budget:
      if result.isReproduced { return }
      throw CommandFailure(
        ExitStatus.unknown,
        "the failure did not recur, so the scenario is unchanged; check the system options, or "
          + "raise --budget")
    }
  }

  private func chooseTarget(in run: DraftResult) throws -> ShrinkTarget {
    let target = try ShrinkTarget(choosing: finding, in: run)
    if isQuiet { return target }
    Terminal.complain("shrinking the finding \"\(target.signature.text)\"")
    let others = ShrinkTarget.choices(in: run).filter {
      ![$0, $0.withoutCrashSite].contains(target.signature)
    }
    if finding == nil, !others.isEmpty {
      let names = others.map { "\"\($0.text)\"" }.joined(separator: ", ")
      Terminal.complain("--finding selects another one: \(names)")
    }
    return target
  }

  private func makeShrinker() throws -> Shrinker {
    // Parallel trials would share the cluster, or the addresses.
    let isExclusive = !system.traits.startsNodes || system.netOctet != nil
    if isExclusive, (jobs ?? 1) > 1 {
      throw CommandFailure.usage("--jobs must be 1 with an attached cluster or with --net-octet")
    }
    let defaultJobs = isSimulated ? GeneralHistoryCheck.cores : (system.isExclusive ? 1 : 2)
    let (isQuiet, showsRounds) = (self.isQuiet, !isSimulated)
    return Shrinker(
      system: system, budget: totalBudget - reserve,
      jobs: jobs ?? defaultJobs, runsDirectory: runsDirectory
    ) { event in
      switch event {
      case .warning(let text): Terminal.complain("warning: \(text)")
      case .round(let failed, let count):
        if isQuiet || !showsRounds { return }
        Terminal.tell("  \(failed) of \(Readable.counted(count, "trial")) showed the failure\n")
      case .shrunk(let draft, let trials):
        if !isQuiet { Terminal.tell("trial \(trials): \(draft.sizeText)\n") }
      }
    }
  }

  private func command(seed: UInt64) -> String {
    var words = [
      ProgramName.current, "compare", "--scenario", output, "--seed", String(seed), "--no-control",
    ]
    words += system.arguments
    return words.map { ShellWord.quoted($0) }.joined(separator: " ")
  }
}

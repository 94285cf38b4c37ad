import Diagnosis
import ArgumentParser
import CanonicalJSON
import Execution
import Exploration
import Generation
import Glibc
import Harness
import Judging
import Planning
import Program

/// `stoat explore`: generated scenarios within a time budget.
struct Explore: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "explore",
    abstract: "Search for failures with generated workloads and faults.",
    discussion: """
      Generates random scenarios and runs them. Findings are grouped by signature and run again \
      to see how often they reproduce. Of those, only the first run is kept. Documented \
      losses of mirrored and classic queues are counted apart.

      Exit codes: 0 no finding, 1 a finding, 2 mostly inconclusive, 75 the corpus is in use.

      Example:
        stoat explore --rabbitmq 3.13.7 --queue-types quorum --budget 1h
        stoat explore --system simulated --plant-bug M4 --until-found
      """)

  @Option(help: "Finish within this time. (default: 1h)")
  var budget: TimeSpan?

  @Option(help: "Stop after this many runs. (default: no limit)")
  var runs: Int?

  @Flag(help: "Stop at the first finding. The corpus starts empty unless --corpus is given.")
  var untilFound = false

  @Option(help: "The seed of the search: decimal, or hexadecimal with 0x.")
  var seed = Seed(value: 1)

  @Option(
    help: """
      The number of runs side by side. (default: one per core in the simulator, as many local \
      clusters as the measured load allows, otherwise 1)
      """)
  var jobs: Int?

  @Option(
    help: """
      The directory of the corpus, from which a later search resumes. (default: explore/corpus in \
      the runs directory; none with --until-found)
      """,
    completion: .directory)
  var corpus: String?

  @Flag(help: "After the search, run stoat shrink on each finding. This takes additional time.")
  var shrink = false

  @Option(
    help: ArgumentHelp(
      """
      After the search, run each finding three times on the searched RabbitMQ and on this \
      version. This takes additional time. (default: none)
      """, valueName: "version"))
  var verifyOn: String?

  @Option(help: "Where to store the runs of findings, and the summary.", completion: .directory)
  var runsDirectory = "runs"

  @Flag(help: "Print explore.json instead of the summary.")
  var json = false

  @Flag(name: .shortAndLong, help: "Do not show progress.")
  var quiet = false

  @Flag(help: "Print the possible faults, and every command that --faults can run; change nothing.")
  var dryRun = false

  @OptionGroup(title: "Search space") var space: SearchSpaceArguments
  @OptionGroup(title: "System") var system: SystemArguments

  var input: SearchInput {
    var input = SearchInput()
    input.plan = space.input
    input.system = system.input
    input.seed = seed.value
    input.budget = budget?.duration
    input.runs = runs
    input.jobs = jobs
    input.verifyOn = verifyOn
    return input
  }

  func run() async throws {
    try checkOptions()
    var settings = try await input.settings(isDryRun: dryRun, notices: Terminal.notices)
    settings.stopsAtFirstFinding = untilFound
    settings.runsDirectory = runsDirectory
    settings.corpusDirectory = corpus ?? (untilFound ? nil : runsDirectory + "/explore/corpus")
    if dryRun {
      Terminal.say("Faults: " + settings.target.faults.map(\.rawValue).joined(separator: ", "))
      return try await FaultPreview.show([], on: settings.system)
    }
    QuickBuild.warn(about: "explore")
    let console = ExplorationConsole(isQuiet: quiet)
    let explorer = Explorer(settings) { console.show($0) }
    let summary = try await InterruptWatch.finish {
      try await explorer.run()
    } onInterrupt: {
      Terminal.complain("interrupted: stopping all clusters")
      explorer.cancel()
    }
    Terminal.say(json ? summary.json.text(pretty: true) : summary.terminalText)
    if summary.ending == .interrupted { Glibc.exit(ExitStatus.interrupted) }
    if shrink { try await shrinkFindings(of: summary, on: settings.system) }
    if summary.exitCode != 0 { throw ExitCode(summary.exitCode) }
  }

  private func checkOptions() throws {
    if corpus == "" || runsDirectory.isEmpty {
      throw CommandFailure.usage(
        "--corpus and --runs-directory take a directory, not an empty name")
    }
    if json, shrink {
      throw CommandFailure.usage(
        "--json cannot be combined with --shrink; read explore.json instead")
    }
  }

  /// A finding that cannot be shrunk does not keep the others from it.
  private func shrinkFindings(of summary: ExplorationSummary, on spec: SystemSpec) async throws {
    for finding in summary.findings {
      guard let run = finding.directory, let output = finding.shrunkFile else { continue }
      let session = ShrinkSession(
        path: run, output: output, system: spec, finding: finding.selector, jobs: jobs,
        runsDirectory: runsDirectory, isQuiet: quiet)
      do {
        try await session.run()
      } catch {
        let failure = CommandFailure(error)
        if failure.status == ExitStatus.interrupted { throw failure }
        Terminal.complain("cannot shrink \(finding.signature.text): \(failure.message)")
      }
    }
  }
}

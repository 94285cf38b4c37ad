import Evidence
import Program
import ArgumentParser
import Planning
import Judging
import Requests
import RunFiles
import Store

/// `stoat shrink`: reduces a failing run to a small scenario and a bug report.
struct Shrink: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "shrink",
    abstract: "Reduce a failing run to a small scenario and a bug report.",
    discussion: """
      Removes faults, queues, clients, nodes and time, and resets settings, as long as the failure \
      stays. The broker, version, client and planted bugs are those of the original run, not \
      the defaults below, unless you name others. Ctrl-C writes the best result so far.

      For RabbitMQ it also writes what stoat bug-report does, into a directory with the extension \
      .report. A quarter of the budget is kept for the runs of that reproduction.

      Exit codes: 0 the files were written, 2 no run showed the failure.

      Example:
        stoat shrink runs/latest --output bug.yaml
      """)

  @Argument(help: "A run directory or a bundle.", completion: .file())
  var directory: String

  @Option(
    help: "The scenario file to write. The report gets the extension .md. (required, no default)",
    completion: .file())
  var output: String

  @Flag(help: "Overwrite the scenario file and the report if they exist.")
  var force = false

  @Option(
    help: """
      The finding to preserve: its signature, such as 'quorum at-least-once', or a part of it. \
      (default: the first one)
      """)
  var finding: String?

  @Option(help: "Finish within about this time. (default: 2m in the simulator, otherwise 1h)")
  var budget: TimeSpan?

  @Option(
    help: """
      The number of trials to run side by side, 1 to 64. (default: one per core in the simulator, \
      2 on this machine, otherwise 1)
      """)
  var jobs: Int?

  @Option(help: "Where to store trials. Only the last one that showed the failure is kept.")
  var runsDirectory = "runs"

  @Flag(name: .shortAndLong, help: "Do not show progress.")
  var quiet = false

  @OptionGroup(title: "System") var system: SystemArguments

  func validate() throws {
    if let jobs, !(1...64).contains(jobs) { throw ValidationError("--jobs takes 1 to 64.") }
    if let budget, budget.duration <= .zero { throw ValidationError("--budget must be positive.") }
  }

  func run() async throws {
    let source = try RunSource(directory)
    let input = try await ReplayInput(system)
    let spec = try source.namingErrors {
      let run = try StoredResults.read(named: source.directory).run
      guard run.judgement.application == nil else {
        throw CommandFailure.usage(
          "shrink cannot reduce a run with --app: remove steps from its scenario by hand")
      }
      let stored = try RunSpec(in: RunDirectory(existing: source.directory))
      return try input.system(of: run, stored: stored?.system)
    }
    QuickBuild.warn(about: "shrink")
    let session = ShrinkSession(
      path: directory, output: output, system: spec, finding: finding, budget: budget?.duration,
      jobs: jobs, overwrites: force, runsDirectory: runsDirectory, isQuiet: quiet)
    try await session.run()
  }
}

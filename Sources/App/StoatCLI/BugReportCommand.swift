import ArgumentParser
import BugReports
import Configurations
import Environment
import Evidence
import Execution
import Exploration
import Harness
import Judging
import Planning
import Program
import Requests
import Store

/// `stoat bug-report`: a report and a reproduction for RabbitMQ's maintainers.
struct BugReportCommand: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bug-report",
    abstract: "Write a report with a reproduction that needs no Stoat.",
    discussion: """
      Writes report.md, the configuration, status output and logs, and run.sh with a pika script. \
      It runs that script, first at RabbitMQ's defaults, and a control without the decisive fault. \
      Shrink a generated scenario first. Nothing is sent anywhere.

      Exit codes: 0 the script showed the bug and its control did not, or --no-run; 2 the report \
      was written without such a script.

      Example:
        stoat bug-report runs/latest stream-loss
      """)

  @Argument(help: "A run directory or a bundle.", completion: .file())
  var run: String

  @Argument(help: "A new or empty directory for the report.", completion: .directory)
  var directory: String

  @Option(help: "The finding's signature, or a part of it. (default: the first one)")
  var finding: String?

  @Option(help: "The most time for the script's runs. (default: 25m)")
  var budget: TimeSpan?

  @Flag(help: "Write the files without running the script.")
  var noRun = false

  @Flag(name: .shortAndLong, help: "Do not show progress.")
  var quiet = false

  func validate() throws {
    if let budget, budget.duration <= .zero { throw ValidationError("--budget must be positive.") }
  }

  func run() async throws {
    let source = try RunSource(run)
    let results = try source.results()
    guard !results.run.identity.isOwnBroker else {
      throw CommandFailure.usage("\(run) tested Stoat's own broker; a bug report needs RabbitMQ")
    }
    let failing = try source.namingErrors { try FailingRun(results, in: source.directory) }
    let target = try ShrinkTarget(choosing: finding, in: failing.triaged, to: "report")
    let failure = ReportedFailure(target, in: failing)
    do {
      try failure.plan.cluster.configuration.checkSafety()
    } catch {
      throw CommandFailure(ExitStatus.corrupt, "\(error)")
    }
    if failure.isDocumented {
      throw CommandFailure.usage(
        "RabbitMQ documents the loss \"\(failure.signature.text)\", so there is no bug to report")
    }
    try ReportDirectory.requireEmpty(directory)
    var system = SystemSpec(.rabbitmq)
    system.version = results.run.identity.systemVersion
    let runner = noRun ? nil : try await StandaloneRunner(on: system, budget: budget?.duration)
    try RunDirectory.makeDirectories(Paths.absolute(directory))
    var report = BugReport(failure, command: results.run.reproduce)
    if let runner { report = try await runner.verified(report, isQuiet: quiet) }
    try report.write(to: directory)
    let lines = [report.title + ".", ""] + report.verdict
    Terminal.say(
      Terminal.printable(
        (lines + ["", "Report: \(directory)/\(BugReport.pageName)"]).joined(separator: "\n")))
    if runner?.isInterrupted == true {
      throw CommandFailure(ExitStatus.interrupted, "interrupted; wrote the report so far")
    }
    if !noRun, !report.isConfirmed { throw ExitCode(ExitStatus.unknown) }
  }
}

/// Where a bug report goes.
enum ReportDirectory {
  /// Whether the path is an empty directory, or does not exist.
  static func isFree(_ path: String) -> Bool {
    Paths.readableEntries(of: path)?.isEmpty ?? !Paths.isFile(path)
  }

  static func requireEmpty(_ path: String) throws {
    guard !path.isEmpty, isFree(path) else {
      throw CommandFailure.usage("\(path) exists; name a new or empty directory")
    }
  }
}

extension StandaloneRunner {
  /// Throws if this machine lacks the system's RabbitMQ.
  convenience init(on system: SystemSpec, budget: Duration?) async throws {
    let resolved = try await system.resolved()
    guard let installation = resolved.installation else {
      throw resolved.missingBroker ?? CommandFailure.usage("the script runs only on this machine")
    }
    try self.init(installation, budget: budget ?? .seconds(25 * 60))
  }

  /// Ctrl-C ends the runs, and the report keeps what they have shown.
  func verified(_ original: BugReport, isQuiet: Bool) async throws -> BugReport {
    try await InterruptWatch.finish(
      {
        var report = original
        await report.verify(with: self) { if !isQuiet { Terminal.complain($0) } }
        return report
      }, onInterrupt: { self.interrupt() })
  }
}

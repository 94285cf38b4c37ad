import Evidence
import Execution
import ArgumentParser
import Planning
import Program
import Environment
import Glibc
import Harness
import Judging
import Operations
import Report
import Requests
import RunFiles
import Store

/// `stoat replay`: the plan of a run once more, and what came out then and now.
struct Replay: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "replay",
    abstract: "Run the plan of an earlier run again and compare the results.",
    discussion: """
      Uses the plans stored with the run, so the scenario file is not needed. The broker, version, \
      client and planted bugs default to those of the original run, not to the defaults listed \
      below. A warning names every setting that differs.

      Example:
        stoat replay runs/latest
      """)

  @Argument(help: "A run directory or a bundle.", completion: .file())
  var directory: String

  @OptionGroup(title: "System") var system: SystemArguments
  @OptionGroup(title: "Output") var output: OutputArguments

  @Flag(help: "Skip the control run, which has no faults.")
  var noControl = false

  @Option(help: "Additional guarantees that must hold: NAME or TYPE:NAME. (default: none)")
  var require: [String] = []

  @OptionGroup(title: "Application") var applications: ApplicationArguments

  func run() async throws {
    applications.consent()
    let changes = try PlanInput.changes("--require", require, isRequired: true)
    let source = try RunSource(directory)
    let before = try source.namingErrors { try StoredResults.read(named: source.directory) }
    let input = try await ReplayInput(system)
    var spec = try source.namingErrors {
      try input.spec(of: before.run, in: source.directory, withControl: !noControl)
    }
    for change in changes { try ReplayInput.apply(change, to: &spec) }
    // The original command repeats this run only if no option has changed it.
    let words = Reproduction(arguments: ProgramArguments.ofCommand, isPlan: true).text
    let isUnchanged = words == ShellWord.quoted(directory) && output.expect == nil
    let prefix = system.input.reproductionPrefix(for: spec.system)
    let reproduce =
      isUnchanged ? before.run.reproduce : "\(prefix)\(ProgramName.quoted) replay \(words)"
    let job = try RunRequest(
      spec, reproduce: reproduce, expect: output.expect,
      scenario: ScenarioExpectation(recordedIn: before))
    Terminal.notices.warn(try await spec.system.resolved().preflight(spec.plans, isDryRun: false))
    let outcome = try await RunConsole(output).run(job, reserved: 4)
    tell(before, outcome.result)
    Glibc.exit(outcome.exitCode)
  }

  /// What each queue lost then and now, and how much of it is the same.
  private func tell(_ before: CompareResult, _ after: CompareResult) {
    let changes = after.run.systemChanges(since: before.run)
    if !changes.isEmpty {
      Terminal.complain(
        "warning: the replay differs from the original run: \(changes.joined(separator: "; "))")
    }
    if !before.foreignGuarantees.isEmpty {
      Terminal.complain("warning: " + ForeignGuarantees.note(about: before.foreignGuarantees))
    }
    Terminal.say("Originally \(before.verdict.rawValue), now \(after.verdict.rawValue).")
    let (earlier, later) = (LostMessages(of: before.run), LostMessages(of: after.run))
    for kind in after.run.kinds {
      guard let old = RunLosses(before.run, kind), let now = RunLosses(after.run, kind),
        old.lost + now.lost > 0
      else { continue }
      var text = "lost \(Readable.count(old.lost)) originally, \(Readable.count(now.lost)) now"
      if let first = earlier.ofKind[kind], let second = later.ofKind[kind] {
        let same = Readable.count(first.intersection(second).count)
        text += "; \(same) of them are the same messages"
      }
      Terminal.say("\(Readable.sentence(kind.displayName)) \(text).")
    }
  }
}

extension ReplayInput {
  init(_ arguments: SystemArguments) async throws {
    try await self.init(
      arguments.input, namesSystem: ProgramArguments.has("--system"),
      namesClient: ProgramArguments.has("--client"), notices: Terminal.notices)
  }
}

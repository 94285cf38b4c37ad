import ArgumentParser
import Campaign
import EmbeddedCluster
import Environment
import Glibc
import Harness
import Judging
import Operations
import Report
import Store

/// `stoat replay`: the plan of a run once more, and what came out then and now.
struct Replay: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Run the plan of an earlier run once more, and say what came out then and now.",
    discussion: """
      The run's directory has all that it takes: the plan, with the faults of a schedule whose \
      file is gone, and that of the control run. System and version are those of the run unless \
      options say otherwise.
      """)

  @Argument(help: "The directory of the run.", completion: .directory)
  var directory: String

  @OptionGroup(title: "System") var system: SystemArguments
  @OptionGroup(title: "Output") var output: OutputArguments

  @Flag(help: "Leave out the control run without faults.")
  var noControl = false

  func run() async throws {
    let before = try ReportAgain.read(directory)
    let control = RunDirectory(existing: directory + "/control")
    let spec = try RunSpec(
      plan: PlanFile.read(directory),
      control: noControl || !Paths.isFile(control.plan) ? nil : PlanFile.read(control.path),
      system: system(of: before.run))
    let outcome = try await JobConsole(output).run(
      output.job(spec, reproduce: before.run.reproduce, scenario: before.expectation?.text))
    tell(before, outcome.result)
    Glibc.exit(outcome.exitCode)
  }

  /// The options, with what the run had where they say nothing. Hosts, addresses and paths are
  /// never taken from the run: its directory may come from somebody else.
  private func system(of run: RunResult) throws -> SystemSpec {
    var chosen = try system.spec()
    let identity = run.identity
    guard chosen.broker != .attached, chosen.version == nil, chosen.home == nil,
      chosen.hosts == nil, !ProgramArguments.all.contains("--system")
    else { return chosen }
    let name = identity.systemName == EmbeddedSystem.name ? "embedded" : identity.systemName
    guard !run.isAttached, SystemArguments.systems.contains(name) else {
      throw CommandFailure(
        ExitStatus.usage,
        "the run was on \(identity.system) that somebody else had started: name it again by "
          + "--attach-file"
      )
    }
    chosen.broker = try known("system", name)
    if chosen.broker == .rabbitmq { chosen.version = identity.systemVersion }
    guard let stored = try RunSpec(in: RunDirectory(existing: directory))?.system else {
      return chosen
    }
    if chosen.plantedBugs.isEmpty { chosen.plantedBugs = stored.plantedBugs }
    chosen.upgradeTo = chosen.upgradeTo ?? stored.upgradeTo
    chosen.usesKhepri = chosen.usesKhepri || stored.usesKhepri
    return chosen
  }

  /// What each queue lost then and now, and how much of it is the same.
  private func tell(_ before: CompareResult, _ after: CompareResult) {
    let results = [before, after]
    let summary = CampaignSummary(results, lost: LostMessages.ofRepeats(in: results))
    Terminal.say("Then \(before.verdict.rawValue), now \(after.verdict.rawValue).")
    for losses in summary.repeatedLosses {
      let counts = losses.lost.map(Readable.count).joined(separator: " then, ")
      let same = losses.inEach.map { "; \(Readable.count($0)) of them are the same messages" } ?? ""
      Terminal.say("\(Readable.sentence(losses.kind.rawValue)) lost \(counts) now\(same).")
    }
  }
}

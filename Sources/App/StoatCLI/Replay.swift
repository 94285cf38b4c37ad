import Evidence
import Execution
import ArgumentParser
import Installation
import Planning
import Program
import Clients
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
    let changes = try PlanArguments.changes("--require", require, isRequired: true)
    let source = try RunSource(directory)
    let before = try source.namingErrors { try ReportAgain.read(source.directory) }
    let chosen = try await system.spec()
    var spec = try source.namingErrors {
      try makeSpec(of: before.run, in: source.directory, on: chosen)
    }
    for change in changes { try Self.apply(change, to: &spec) }
    var reproduce = before.run.reproduce
    if !changes.isEmpty {
      let words =
        [ProgramName.current, "replay", directory] + require.flatMap { ["--require", $0] }
      reproduce = words.map { ShellWord.quoted($0) }.joined(separator: " ")
    }
    let job = try output.job(
      spec, reproduce: reproduce, scenario: ScenarioExpectation(recordedIn: before))
    let outcome = try await RunConsole(output).run(job, reserved: 4)
    tell(before, outcome.result)
    Glibc.exit(outcome.exitCode)
  }

  /// Throws if the requirement applies to no queue.
  private static func apply(_ change: RequirementChange, to spec: inout RunSpec) throws {
    spec.plan.queues.apply(change)
    spec.seedlessDigest = nil
    let queues = spec.plan.queues.filter { change.kind == nil || $0.kind == change.kind }
    if queues.contains(where: { $0.required.contains(change.guarantee) }) { return }
    throw CommandFailure.usage(
      "--require \(change.guarantee.rawValue): no queue of the run can be checked for it")
  }

  private func makeSpec(of run: RunResult, in path: String, on system: SystemSpec) throws -> RunSpec
  {
    let stored = try RunSpec(in: RunDirectory(existing: path))
    let control = RunDirectory(existing: path + "/control")
    var spec = try RunSpec(
      plan: PlanFile.read(path),
      control: noControl || !Paths.isFile(control.plan) ? nil : PlanFile.read(control.path),
      system: Self.makeSystem(of: run, stored: stored?.system, options: system))
    if stored?.plan == spec.plan.asRequested { spec.seedlessDigest = stored?.seedlessDigest }
    spec.summary = stored?.summary
    return spec
  }

  /// The options, with what the run had where they say nothing. A run without spec.json has the
  /// same facts in its environment. Hosts, addresses and paths are never taken from the run: its
  /// directory may come from somebody else.
  static func makeSystem(
    of run: RunResult, stored: SystemSpec?, options: SystemSpec
  ) throws -> SystemSpec {
    var chosen = options
    let isChosen =
      chosen.broker == .attached || chosen.version != nil || chosen.home != nil
      || ProgramArguments.has("--system") || (chosen.hosts != nil && run.isAttached)
    if !isChosen {
      chosen.broker = try Self.broker(of: run)
      // Other hosts have their own installations.
      if chosen.broker == .rabbitmq, chosen.hosts == nil {
        chosen.version = run.identity.systemVersion
      }
    }
    if !ProgramArguments.has("--client") {
      let name = run.setting(EnvironmentSetting.client)?.fields(separatedBy: " ").first
      chosen.client = stored?.client ?? name.flatMap { ClientKind(rawValue: $0) } ?? chosen.client
    }
    if chosen.broker == .simulated { chosen.diskLoser = stored?.diskLoser }
    if chosen.broker == .embedded || chosen.broker == .simulated, chosen.plantedBugs.isEmpty {
      chosen.plantedBugs = stored?.plantedBugs ?? run.plantedBugs
      if !chosen.plantedBugs.isEmpty {
        let names = chosen.plantedBugs.joined(separator: ", ")
        Terminal.complain("planting the bugs of the original run: \(names)")
      }
    }
    guard !isChosen, chosen.broker == .rabbitmq else { return chosen }
    chosen.upgradeTo =
      chosen.upgradeTo
      ?? RabbitMQRelease.replayTarget(requested: stored?.upgradeTo, recorded: run.upgradeVersion)
    if stored?.usesKhepri ?? Self.optedIntoKhepri(run) { chosen.usesKhepri = true }
    return chosen
  }

  private static func broker(of run: RunResult) throws -> SystemSpec.Broker {
    let identity = run.identity
    let name = identity.systemName == EmbeddedSystem.name ? "embedded" : identity.systemName
    guard !run.isAttached, SystemArguments.systems.contains(name) else {
      throw CommandFailure.usage(
        "the original run used an attached cluster (\(identity.system)): pass its URIs with "
          + "--attach-file"
      )
    }
    return try known("system", name)
  }

  /// Later versions use Khepri by default.
  private static func optedIntoKhepri(_ run: RunResult) -> Bool {
    run.metadataStore == .khepri
      && ["4.0.", "4.1.", "4.2."].contains { run.identity.systemVersion.hasPrefix($0) }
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

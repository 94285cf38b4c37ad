import Campaign
import CanonicalJSON
import Environment
import Glibc
import Harness
import Hosts
import Judging
import RemoteHosts
import Report
import Store
import Workloads

/// A comparison as the command line runs it: progress, interrupts, report, exit code.
struct Job {
  var plan: TestPlan
  var control: TestPlan?
  var reproduce: String
  var system: SystemArguments
  var output: OutputArguments
  /// What the plan's scenario expects of RabbitMQ, if there is one.
  var scenarioExpectation: String?

  /// What a job has come to.
  struct Ending {
    /// The result, with the expectation by which it is judged.
    var result: CompareResult
    /// What the scenario expects, where the user has said nothing of it.
    var usual: Expectation?
    /// The files of the run.
    var files: [ReportFile]
    /// Why not all of them could be written; nil if they were.
    var trouble: String?

    /// The exit code: whether it came out as expected, or else the verdict.
    var exitCode: Int32 {
      guard let outcomes = result.outcomes else { return result.verdict.exitCode }
      return outcomes.allSatisfy(\.isMet) ? 0 : 1
    }

    /// Says what came out; throws if not all files of it could be written.
    func tell() throws(CommandFailure) {
      let style = TerminalStyle(colour: Terminal.hasColour, width: Terminal.width)
      Terminal.say(TerminalReport(result, style: style, files: files).text)
      if let trouble {
        throw CommandFailure(ExitStatus.failure, "not all reports: \(trouble)")
      }
    }
  }

  /// Runs, says what came out, and ends the program with the exit code of that.
  func run() async throws {
    let ending = try await carryOut()
    try ending.tell()
    conclude(ending)
    Glibc.exit(ending.exitCode)
  }

  /// Runs, judges and writes the files. Whoever shares a cluster has to end it, also on a signal.
  func carryOut(in shared: SharedCluster? = nil) async throws -> Ending {
    Self.doubt(plan)
    try Self.ensureDescriptors(for: [plan] + (control.map { [$0] } ?? []))
    let expectation = try output.expectation(ofScenario: scenarioExpectation)
    let usual = try output.usualExpectation(ofScenario: scenarioExpectation)
    let hosts = try await system.hosts.reached()
    var result: CompareResult
    do {
      try await system.check(plan, on: hosts)
      result = try await compare(on: hosts, in: shared)
    } catch {
      await hosts?.close()
      throw error
    }
    await hosts?.close()
    result.expectation = expectation
    // What the scenario expects excuses nothing that it does not expect.
    if let usual, usual.accounts(for: result) { result.expectation = usual }
    for sentence in ScheduleDoubts(plan).sentences {
      result.run.warnings.append(RunWarning(.other, sentence))
    }
    let (files, trouble) = ResultFiles(result).write()
    if let trouble { result.run.warnings.append(RunWarning(.historyWrite, trouble)) }
    return Ending(result: result, usual: usual, files: files, trouble: trouble)
  }

  private func compare(
    on hosts: ReachedHosts?, in shared: SharedCluster?
  ) async throws -> CompareResult {
    var chosen = Comparison(
      plan: plan, control: control, base: Paths.absolute(output.runsDirectory),
      reproduce: reproduce, machine: HostsAtHand.controller,
      makeSystem: try await system.factory(
        on: hosts, for: plan))
    chosen.client = try system.clientKind()
    let comparison = chosen
    let desk = ProgressDesk(plan: plan, isQuiet: output.quiet)
    defer { desk.finish() }
    if let shared { return try await comparison.run(on: shared, tell: { desk.hear($0) }) }
    return try await InterruptWatch.run {
      try await comparison.run(tell: { desk.hear($0) })
    } end: {
      await desk.interrupt()
      await hosts?.close()
    }
  }

  /// Says what in a plan will hardly do what its author means.
  static func doubt(_ plan: TestPlan) {
    for sentence in ScheduleDoubts(plan).sentences { Terminal.complain("warning: \(sentence)") }
  }

  /// Makes room for the files and sockets of these plans before anything is started. The relay has
  /// two for each connection of a client or between nodes; the controller one for each client, and
  /// pipes to those who ask the nodes.
  static func ensureDescriptors(
    for plans: [TestPlan], called name: String = "this plan"
  ) throws(SystemFailure) {
    var most = 0
    for plan in plans {
      guard let clients = plan.clients?.count else { continue }
      let nodes = plan.cluster.nodes
      most = max(most, clients + 16 * nodes + 128, 2 * clients + 4 * nodes * nodes + 64)
    }
    try OpenFileLimit.raise(to: most, for: name)
  }

  /// Says whether it came out as expected.
  func conclude(_ ending: Ending) {
    let result = ending.result
    guard let outcomes = result.outcomes else {
      if let usual = ending.usual {
        for outcome in usual.outcomes(for: result) { Terminal.say(outcome.line) }
        Terminal.say(
          usual.isMet(by: result)
            ? "The scenario expects that, but not all that keeps the run from being valid."
            : "That is not what the scenario expects.")
      }
      return
    }
    guard outcomes.allSatisfy(\.isMet) else { return }
    let directory = RunDirectory(existing: result.run.identity.directory)
    let path = Readable.printable(directory.path)
    let program = ProgramArguments.program
    let isViolated = result.run.queues.flatMap(\.findings).contains { $0.judgement == .violated }
    Terminal.say(
      """
      As expected: \(result.expectation?.text ?? ""). So the exit code is 0; the verdict stays \
      \(result.verdict.rawValue).

      Read   \(Readable.printable(directory.page)), in a browser
      """)
    if isViolated { Terminal.say("Then   \(program) check --explain \(path)") }
    Terminal.say(
      """
      \(isViolated ? "      " : "Then  ") \(program) scenarios, and compare with --schedule NAME \
      or another --seed
      """)
  }
}

import ArgumentParser
import Evidence
import Program
import RunFiles
import CanonicalJSON
import Checkers
import Environment
import Harness
import Judging
import Store

/// How several files came out of which some could not be judged, whose exit code hides the others'.
struct BatchSummary {
  private let statuses: [Int32]

  /// Nil if the exit code says it all.
  init?(_ statuses: [Int32]) {
    let refused = [ExitStatus.usage, ExitStatus.corrupt, ExitStatus.failure]
    guard statuses.count > 1, statuses.contains(where: refused.contains),
      !statuses.allSatisfy(refused.contains)
    else { return nil }
    self.statuses = statuses
  }

  /// `of 3 files 1 is invalid, 1 valid, and 1 could not be judged`.
  var text: String {
    func count(_ status: Int32) -> Int { statuses.count { $0 == status } }
    let verdicts = [(1 as Int32, "invalid"), (ExitStatus.unknown, "unknown"), (0, "valid")]
    let judged = verdicts.filter { count($0.0) > 0 }.map { "\(count($0.0)) \($0.1)" }
    let refused = statuses.count { status in !verdicts.contains { $0.0 == status } }
    return "of \(statuses.count) files: \(judged.joined(separator: ", ")), "
      + "\(refused) could not be checked"
  }
}

/// `stoat check`: judges recorded or imported histories again.
struct Check: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check",
    // When it is parsed on its own, this spares the search for the root's completion options.
    _superCommandName: "stoat",
    abstract: "Run the checkers again on a run, or on a Jepsen history.",
    discussion: """
      Run directories and bundles are checked against the requirements of their plan, history \
      files against the default requirements. The format (binary, JSONL, or Jepsen's EDN, JSON, \
      history.txt or jepsen.log) is detected from the content.

      Several inputs are checked in \
      parallel and reported in the order given. --checker general checks the linearizability of \
      any object that has a model, key by key if values are [key value]. It is the default with \
      --model, and for Jepsen history files that are not about a queue. The models counter and \
      set-full check weaker properties, as Jepsen's checkers of those names do.

      Exit codes: 0 valid, 1 invalid, 2 unknown, 64 usage error, 65 truncated or unrecognized \
      input, 70 write error. Unlike stoat compare, check exits with 1 even if the scenario expects \
      the violation. With several inputs the first of 70, 65, 64, 1, 2, 0 that applies is returned.

      Example:
        stoat check runs/latest --explain
        stoat check store/latest
        stoat check --checker general --model cas-register history.edn
      """)

  @Argument(
    help: "Run directories, bundles, history files or Jepsen stores; - is standard input.",
    completion: .file())
  var paths: [String]

  @Option(
    help: """
      Run only this checker or guarantee; may be repeated: \
      \((CheckerSuite.choiceNames + [CheckJob.general]).joined(separator: ", ")). (default: all \
      except general)
      """)
  var checker: [String] = []

  @Option(
    help: ArgumentHelp(
      "Rename a function of a Jepsen history, e.g. publish=enqueue; may be repeated. "
        + "(default: none)",
      valueName: "name=function"))
  var map: [String] = []

  @OptionGroup(title: "Options of --checker general") var general: GeneralArguments

  @Option(
    help: """
      The expected position of a requeued message, for requeue-position: \
      \(RequeuePolicy.allCases.map(\.rawValue).joined(separator: ", ")). (default: depends on the \
      queue type)
      """)
  var requeuePolicy: String?

  @Flag(
    help: """
      Print one JSON line per history and checker; reasons go to standard error. The lines of a \
      control run come first, with PATH/control as their "file". Without --checker, only required \
      guarantees affect the exit code.
      """)
  var json = false

  @Flag(
    help: """
      Check the readable part of a truncated binary or JSONL history. The verdict is never valid.
      """)
  var partial = false

  @Flag(help: "Rewrite the results and reports in each run directory.")
  var update = false

  @Flag(
    help: """
      Show a minimal counterexample for the first violation. Diagrams (SVG) and history excerpts \
      that can be checked on their own are written to PATH/explained for a run, PATH.explained for \
      a file or bundle, or stdin.explained. For an application, list its lost messages instead.
      """)
  var explain = false

  @Flag(help: "Print the full report instead of the summary.")
  var verbose = false

  @Option(help: "The number of histories or keys to check in parallel. (default: one per core)")
  var jobs: Int?

  func run() async throws {
    guard jobs.map({ (1...1024).contains($0) }) ?? true else {
      throw CommandFailure.usage("--jobs takes 1 to 1024")
    }
    guard !explain || !json else {
      throw CommandFailure.usage("use either --explain or --json, not both")
    }
    guard paths.count(where: { $0 == "-" }) < 2 else {
      throw CommandFailure.usage("standard input can be read only once: give - once")
    }
    let files = ParallelWork(LatestLink.distinct(paths), jobs: jobs)
    let names = try FunctionMap.names(from: map)
    let model = try general.check(files: files.atATime, jobs: jobs, functionNames: names)
    var job = CheckJob(try task(model), style: Terminal.style)
    job.json = json
    job.partial = partial
    job.updates = update
    job.explains = explain
    job.isOneOfMany = paths.count > 1
    job.requeuePolicy = try requeuePolicy.map { try known("requeue policy", $0) }
    job.isVerbose = verbose
    job.functionNames = names
    job.fallback = checker.isEmpty ? model : nil
    job.rehearsal = { [json] in try RehearsalConsole.check($0, asJSON: json) }
    var statuses: [Int32] = []
    await files.forEach(job.answer) { statuses.append($0.give()) }
    if let summary = BatchSummary(statuses) { Terminal.complain(summary.text) }
    throw ExitCode(statuses.reduce(0, Self.worse))
  }

  private func task(_ model: GeneralHistoryCheck) throws -> CheckJob.Task {
    if checker.contains(where: { WrittenName.matches($0, CheckJob.general) }) {
      guard checker.count == 1 else {
        throw CommandFailure.usage("--checker general cannot be combined with other checkers")
      }
      return .general(model)
    }
    if checker.isEmpty, general.isGiven { return .general(model) }
    try general.requireAbsence()
    if checker.isEmpty { return json ? .answerAll : .report }
    do throws(UnknownChecker) {
      return .answer(try CheckerSuite.choices(named: checker))
    } catch {
      let names = CheckerSuite.choiceNames + [CheckJob.general]
      let hint = NearestName.suggestion(for: error.name, among: names)
      throw CommandFailure.usage(error.description + hint)
    }
  }

  /// The exit code that counts of two.
  private static func worse(_ first: Int32, _ second: Int32) -> Int32 {
    let order = [0, ExitStatus.unknown, 1, ExitStatus.usage, ExitStatus.corrupt]
    let rank = { (status: Int32) in order.firstIndex(of: status) ?? order.count }
    return rank(second) > rank(first) ? second : first
  }
}

extension CheckAnswer {
  /// Says it and writes the files; the exit code. No two answers may do that at the same time: they
  /// may be about the same file.
  fileprivate func give() -> Int32 {
    // First, since somebody may close the output early.
    let troubles = writings.compactMap { $0() }
    text.forEach(Terminal.say)
    (complaints + troubles).forEach(Terminal.complain)
    return troubles.isEmpty ? status : ExitStatus.failure
  }
}

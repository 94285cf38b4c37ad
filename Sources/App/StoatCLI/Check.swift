import ArgumentParser
import Campaign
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
      + "\(refused) could not be judged"
  }
}

/// `stoat check`: judges recorded or imported histories again.
struct Check: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    abstract: "Check stored runs, or histories on their own, again.",
    discussion: """
      Takes run directories and bundles (the plan says what is required) and history files: \
      binary, JSONL or Jepsen EDN, told apart by their content (the default requirements apply). \
      A history can also come from a pipe, or from standard input as -. Several are judged \
      at the same time and answered in their order. With --checker general the histories are those \
      of anything that has a model: Jepsen EDN, logs of jepsen.util, or lines of maps with a :key. \
      A truncated or foreign file is named with its block or line, and gives exit code 65. Of \
      several exit codes the worst counts: 70, for a file that cannot be written, before 65 and \
      64, before 1, before 2, before 0.
      """)

  @Argument(
    help: "Run directories, bundles, or histories: history.stoat, JSONL or Jepsen EDN; - is stdin.",
    completion: .file())
  var paths: [String]

  @Option(
    help: """
      Let only this checker judge, or only this guarantee: \
      \((CheckerSuite.choiceNames + [CheckJob.general]).joined(separator: ", ")).
      """)
  var checker: [String] = []

  @OptionGroup(title: "Options of --checker general") var general: GeneralArguments

  @Option(
    help: """
      Where the queues put a message that is given back, for requeue-position: \
      \(RequeuePolicy.allCases.map(\.rawValue).joined(separator: ", ")). Default: what their kinds \
      declare.
      """)
  var requeuePolicy: String?

  @Flag(
    help: """
      Print one line of JSON a history and checker; reasons go to standard error. A run with a \
      control run prints the control's lines first, with PATH/control as their "file". Without \
      --checker only what is required counts for the exit code, as in the report of the run.
      """)
  var json = false

  @Flag(
    help: "Check what is readable of a truncated binary or JSONL history; it is never valid.")
  var partial = false

  @Flag(help: "Write the reports of run directories anew, with what is found now.")
  var update = false

  @Flag(
    help: """
      Print the least of the history that shows each violation, and draw it: on the terminal, and \
      as SVG, beside an excerpt that can be checked on its own, in PATH/explained of a run or in \
      PATH.explained of a file or bundle (stdin.explained for standard input).
      """)
  var explain = false

  @Option(help: "How many histories are judged at the same time; the default is one a core.")
  var jobs: Int?

  func run() async throws {
    guard jobs.map({ (1...1024).contains($0) }) ?? true else {
      throw CommandFailure(ExitStatus.usage, "--jobs takes 1 to 1024")
    }
    guard !explain || !json else {
      throw CommandFailure(
        ExitStatus.usage, "--explain is for people and --json is for programs: take one of them")
    }
    guard paths.count(where: { $0 == "-" }) < 2 else {
      throw CommandFailure(ExitStatus.usage, "standard input can be read only once: give - once")
    }
    let files = ParallelWork(paths, jobs: jobs)
    let job = CheckJob(
      task: try task(atATime: files.atATime), json: json, partial: partial, updates: update,
      explains: explain, isOneOfMany: paths.count > 1, requeuePolicy: try policy())
    var statuses: [Int32] = []
    await files.forEach(job.answer) { statuses.append($0.give()) }
    if let summary = BatchSummary(statuses) { Terminal.complain(summary.text) }
    throw ExitCode(statuses.reduce(0, Self.worse))
  }

  private func policy() throws -> RequeuePolicy? {
    guard let requeuePolicy else { return nil }
    let names = RequeuePolicy.allCases.map(\.rawValue)
    return try known("requeue policy", requeuePolicy, among: names) {
      WrittenName.choice($0, of: RequeuePolicy.self)
    }
  }

  private func task(atATime jobs: Int) throws -> CheckJob.Task {
    if checker.contains(where: { WrittenName.matches($0, CheckJob.general) }) {
      guard checker.count == 1 else {
        throw CommandFailure(
          ExitStatus.usage, "--checker general reads other histories than the other checkers do")
      }
      return .general(try general.check(atATime: jobs))
    }
    try general.requireAbsence()
    if checker.isEmpty { return json ? .answerAll : .report }
    do throws(UnknownChecker) {
      return .answer(try CheckerSuite.choices(named: checker))
    } catch {
      let names = CheckerSuite.choiceNames + [CheckJob.general]
      let hint = NearestName.suggestion(for: error.name, among: names)
      throw CommandFailure(ExitStatus.usage, error.description + hint)
    }
  }

  /// The exit code that counts of two.
  private static func worse(_ first: Int32, _ second: Int32) -> Int32 {
    let order = [0, ExitStatus.unknown, 1, ExitStatus.usage, ExitStatus.corrupt]
    let rank = { (status: Int32) in order.firstIndex(of: status) ?? order.count }
    return rank(second) > rank(first) ? second : first
  }
}

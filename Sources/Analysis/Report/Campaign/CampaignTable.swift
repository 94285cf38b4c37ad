import Environment
import Harness
package import Judging
import Operations

/// Several comparisons of the same kind side by side, one line a seed, as Markdown.
package struct CampaignTable {
  private let results: [CompareResult]
  private let kinds: [QueueKind]

  /// A table of `results`, in their order.
  package init(_ given: [CompareResult]) {
    let results = given.distinctRuns
    self.results = results
    kinds = QueueKind.allCases.filter { kind in
      results.contains { !$0.run.queues(of: kind).isEmpty }
    }
  }

  /// The table and the totals below it, with a newline at the end.
  package var text: String {
    if results.isEmpty { return "No runs.\n" }
    return [table, MarkdownText.list(totals)].joined(separator: "\n\n") + "\n"
  }

  private var table: String {
    let headings = kinds.flatMap { kind in
      ["lost", "confirmed", "repeats", "longest gap"].map { "\(kind.rawValue) \($0)" }
    }
    let schedules = Set(results.map(\.run.schedule.name))
    let first = schedules.count > 1 ? ["schedule", "seed"] : ["seed"]
    let rows = results.map { result in
      (schedules.count > 1 ? [MarkdownText.plain(result.run.schedule.name)] : [])
        + [result.run.identity.seedText] + kinds.flatMap { cells(result.run, $0) }
        + [result.run.verdict.rawValue, result.control?.verdict.rawValue ?? Readable.absent]
    }
    return MarkdownText.table(
      first + headings + ["verdict", "control"],
      figures: Set(first.count - 1...first.count - 1 + headings.count), rows)
  }

  private func cells(_ run: RunResult, _ kind: QueueKind) -> [String] {
    let losses = run.losses(of: kind)
    let isTold = RunLosses(run, kind) != nil
    return [
      isTold ? Self.words(losses) : losses == nil ? Readable.absent : "?",
      Readable.figure(run.figure(.confirmed, of: kind)), repeats(run, kind),
      Readable.figure(run.figure(.longestUnavailability, of: kind)),
    ]
  }

  /// Deliveries after the first one of their message: marked, surely unmarked, undecided.
  private func repeats(_ run: RunResult, _ kind: QueueKind) -> String {
    let names: [MeasureName] = [.flaggedRepeats, .unflaggedRepeats, .undecided]
    let figures = names.map { Readable.figure(run.figure($0, of: kind)) }
    return figures.allSatisfy { $0 == Readable.absent }
      ? Readable.absent : figures.joined(separator: " / ")
  }

  private static let legend =
    "Repeats are deliveries after the first one of their message: marked as redelivered / surely "
    + "unmarked / unmarked, and perhaps sent first, so that nobody can tell."

  /// What was lost, `?` where a run cannot tell; what is open beside it, since that may be lost
  /// too.
  private static func words(_ losses: SureLosses?) -> String {
    guard let losses else { return Readable.absent }
    let lost = Readable.count(losses.total)
    let open = losses.open == 0 ? "" : " (\(Readable.count(losses.open)) open)"
    return (losses.total > 0 ? "**\(lost)**" : lost) + open
  }

  /// The totals, a sentence a kind and one for the runs; Markdown already.
  var totals: [String] {
    kinds.map { total($0) } + [unasked, verdicts, Self.legend].filter { !$0.isEmpty }
  }

  private var unasked: String { CampaignSummary(results).unasked }

  private func total(_ kind: QueueKind) -> String {
    let runs = results.map(\.run).filter { !$0.queues(of: kind).isEmpty }
    var text = "**\(kind.rawValue)** " + losses(kind, runs)
    let verdicts = Verdict.allCases.compactMap { verdict -> String? in
      let count = runs.filter { run in
        run.queues(of: kind).map(\.verdict).max() == verdict
      }.count
      return count > 0 ? "\(verdict.rawValue) in \(count)" : nil
    }
    let isRequired = runs.contains { $0.queues(of: kind).contains(where: \.hasVerdict) }
    text += isRequired ? ". Verdict \(Readable.list(verdicts))." : ". No claim."
    return text
  }

  /// In how many of the runs that can tell something was lost, and how much.
  private func losses(_ kind: QueueKind, _ runs: [RunResult]) -> String {
    let told = runs.compactMap { RunLosses($0, kind) }
    let silent = runs.count - told.count
    if told.isEmpty {
      return
        "was not seen to lose anything, and none of \(Readable.counted(silent, "run")) can tell"
    }
    let lost = told.map(\.lost)
    let total = lost.reduce(0, +)
    var text =
      "lost confirmed messages in \(lost.count { $0 > 0 }) of "
      + "\(Readable.counted(told.count, "run")): \(Readable.count(total)) of "
      + Readable.count(told.reduce(0) { $0 + $1.confirmed })
    if total > 0, told.count > 1, let least = lost.min(), let most = lost.max() {
      text += ", \(Readable.count(least)) to \(Readable.count(most)) a run"
    }
    return text + (silent == 0 ? "" : "; \(Readable.counted(silent, "more run")) cannot tell")
  }

  private var verdicts: String {
    let controls = results.compactMap(\.control)
    let valid = controls.filter { $0.verdict == .valid }.count
    let proved = results.filter { $0.run.faultCourses.allSatisfy(\.isProved) }.count
    let control = controls.isEmpty ? "" : "Control runs valid: \(valid) of \(controls.count). "
    return control + "Runs in which every planned fault "
      + "was proved: \(proved) of \(results.count)."
  }
}

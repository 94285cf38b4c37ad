import Environment
import Harness
package import Judging
import Operations

/// Several comparisons side by side, one line a run, as Markdown.
package struct CampaignTable {
  private let summary: CampaignSummary
  private var results: [CompareResult] { summary.results }
  private var kinds: [QueueKind] { summary.kinds }

  /// A table of `results`, in their order.
  package init(_ results: [CompareResult], unfinished: [UnfinishedRun] = []) {
    summary = CampaignSummary(results, unfinished: unfinished)
  }

  /// The table and the totals below it, with a newline at the end.
  package var text: String {
    var parts: [Block] = results.isEmpty ? [] : [.table(table), .list(totals)] + claims
    if let application = summary.applicationBlocks { parts = application }
    if let section = summary.unfinishedSection {
      parts += [section.block, .text(summary.incompleteness)]
    }
    return parts.isEmpty ? "No runs.\n" : parts.markdown() + "\n"
  }

  private var claims: [Block] {
    let claims = summary.claims()
    return claims.terminalBlocks(isBrief: true, isNarrow: false) + [claims.violationBlock]
      + claims.conclusions.map(Block.text) + [.list(texts: summary.doubts)]
  }

  private var table: DataTable {
    let headings = kinds.flatMap { kind in
      (["lost", "confirmed", "duplicates"] + MeasureCatalogue.keyFigures.map(\.label)).map {
        "\(kind.displayName) \($0)"
      }
    }
    let isLabelled = Set(summary.labels).count > 1 || !summary.unfinished.isEmpty
    let rows = zip(results, summary.labels).map { result, label -> [RichText] in
      let first = (isLabelled ? [label] : []) + [result.run.identity.seedText]
      let verdicts = [
        result.run.verdict.rawValue, result.control?.verdict.rawValue ?? Readable.absent,
      ]
      return first.map(RichText.text) + kinds.flatMap { cells(result.run, $0) }
        + verdicts.map(RichText.text)
    }
    let figures = (["seed"] + headings).map(DataTable.Column.figure)
    return DataTable(
      "", (isLabelled ? ["scenario"] : []) + figures + ["verdict", "control"], rows: rows)
  }

  private func cells(_ run: RunResult, _ kind: QueueKind) -> [RichText] {
    let losses = run.losses(of: kind)
    let isTold = RunLosses(run, kind) != nil
    return [
      isTold ? Self.words(losses) : .text(losses == nil ? Readable.absent : "?"),
      .text(Readable.figure(run.figure(.confirmed, of: kind))), .text(repeats(run, kind)),
    ] + MeasureCatalogue.keyFigures.map { RichText.text(Readable.figure(run.figure($0, of: kind))) }
  }

  /// Deliveries after the first one of their message: marked, surely unmarked, undecided.
  private func repeats(_ run: RunResult, _ kind: QueueKind) -> String {
    let names: [MeasureName] = [.flaggedRepeats, .unflaggedRepeats, .undecided]
    let figures = names.map { Readable.figure(run.figure($0, of: kind)) }
    return figures.allSatisfy { $0 == Readable.absent }
      ? Readable.absent : figures.joined(separator: " / ")
  }

  private static let legend =
    "Duplicates are deliveries after the first: with the redelivered flag / definitely without it "
    + "/ without it, but possibly sent first."

  /// What was lost, `?` where a run cannot tell; what is open beside it, since that may be lost
  /// too.
  private static func words(_ losses: SureLosses?) -> RichText {
    guard let losses else { return .text(Readable.absent) }
    let lost = Readable.count(losses.total)
    let open = losses.open == 0 ? "" : "\(Readable.count(losses.open)) unaccounted"
    let notes = [losses.kinds, open].filter { !$0.isEmpty }.joined(separator: "; ")
    return (losses.total > 0 ? .strong(lost) : .text(lost))
      + .text(notes.isEmpty ? "" : " (\(notes))")
  }

  /// The totals, a sentence a kind and one for the runs.
  var totals: [RichText] {
    let lines = summary.cohorts.flatMap { cohort -> [RichText] in
      let others =
        [summary.unasked(in: cohort)]
        + AddedGuaranteeTally(runs: cohort.results.map(\.run)).sentences
      let own = cohort.kinds.map { RichText.strong($0.displayName) + .text(total($0, in: cohort)) }
      return (own + others.map(RichText.text)).filter { !$0.isEmpty }.map {
        .text(cohort.prefix) + $0
      }
    }
    let changes = ChangeList(results.map(\.run)).sentence.map { [RichText.text($0)] } ?? []
    let overload = [MachineOverload.warning(about: results.map(\.run))].compactMap(\.self)
    let remarks = RuleCoverage(of: results.map(\.run)).sentences + overload
    return lines + [.text(verdicts), .text(Self.legend)] + remarks.map(RichText.text) + changes
  }

  private func total(_ kind: QueueKind, in cohort: CampaignSummary.Cohort) -> String {
    let runs = cohort.results.map(\.run).filter { !$0.queues(of: kind).isEmpty }
    var text =
      " " + losses(kind, runs) + AccountRemark.text(of: runs.flatMap { $0.queues(of: kind) })
    let verdicts = runs.map { run in
      run.queueTypes.first { $0.kind == kind }.map { run.verdict(of: $0) } ?? .unknown
    }
    let isRequired = runs.contains { $0.queues(of: kind).contains(where: \.hasVerdict) }
    text += isRequired ? ". Verdict \(verdicts.tally)." : ". No claim."
    return text
  }

  /// In how many of the runs that can tell something was lost, and how much.
  private func losses(_ kind: QueueKind, _ runs: [RunResult]) -> String {
    let told = runs.compactMap { RunLosses($0, kind) }
    let silent = runs.count - told.count
    if told.isEmpty {
      return "showed no loss, but none of \(Readable.counted(silent, "run")) can tell"
    }
    let lost = told.map(\.lost)
    let total = lost.reduce(0, +)
    var text =
      "lost confirmed messages in \(lost.count { $0 > 0 }) of "
      + "\(Readable.counted(told.count, "run")): \(Readable.count(total)) of "
      + Readable.count(told.reduce(0) { $0 + $1.confirmed })
    if total > 0, told.count > 1, let least = lost.min(), let most = lost.max() {
      text += ", \(Readable.count(least)) to \(Readable.count(most)) per run"
    }
    text += AllowedLosses.qualifier(of: runs.flatMap { $0.queues(of: kind) })
    return text + (silent == 0 ? "" : "; \(Readable.counted(silent, "more run")) cannot tell")
  }

  private var verdicts: String {
    let controls = results.compactMap(\.control)
    let valid = controls.filter { $0.verdict == .valid }.count
    let proved = results.filter { $0.run.faultCourses.allSatisfy(\.isProved) }.count
    let control = controls.isEmpty ? "" : "Control runs valid: \(valid) of \(controls.count). "
    return control + "Runs in which every planned fault "
      + "was verified: \(proved) of \(results.count)."
  }
}

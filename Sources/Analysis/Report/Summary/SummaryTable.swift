import Harness
import Judging
import Operations

/// The table of a summary: loss, duplicates, order, linearizability and outage per queue type.
struct SummaryTable {
  /// The most rows for added guarantees; the last one then stands for all that remain.
  private static let mostAddedRows = 3

  let run: RunResult
  let types: [QueueTypeResult]

  var table: TextTable {
    if let kind = run.applicationKind {
      let rows = run.applicationFigures.map { TextTable.Row(label: $0.label, cells: [$0.cell]) }
      return TextTable(headings: [kind.displayName], rows: rows)
    }
    var rows = [count("confirmed", .confirmed)]
    if let late = MeasureCatalogue.measure(.lateConfirms),
      types.contains(where: { $0.hasAny(late) })
    {
      rows.append(row("  - after the timeout") { FigureTable.cell(late, $0.figure(of: late)) })
    }
    rows += [count("nacked", .nacked), row("lost", tone: .strong, lost)]
    for kind in MeasureCatalogue.lossKinds where types.contains(where: { $0.hasAny(kind) }) {
      rows.append(row("  - " + kind.label) { FigureTable.cell(kind, $0.figure(of: kind)) })
    }
    if types.contains(where: { ($0.losses?.open ?? 0) > 0 }) {
      rows.append(row("unaccounted") { Self.cell($0.losses?.open) })
    }
    if let undecided = MeasureCatalogue.measure(.undecidedCopies),
      types.contains(where: { $0.hasAny(undecided) })
    {
      rows.append(row(undecided.label) { FigureTable.cell(undecided, $0.figure(of: undecided)) })
    }
    for fate in AllowedLosses.fates where types.contains(where: { $0.count(fate.measure) != nil }) {
      rows.append(allowed(fate))
    }
    if types.contains(where: { $0.count(.duplicatedByResend) != nil }) {
      rows.append(count(MeasureCatalogue.measure(.duplicatedByResend).label, .duplicatedByResend))
    }
    rows.append(row("duplicate deliveries", Self.duplicates))
    rows += [count("out of order", .outOfOrder), row("linearizable", Self.linearizable)]
    for name in MeasureCatalogue.keyFigures {
      rows.append(name == .longestUnavailability ? outage : count(name.label, name))
    }
    rows.append(
      row("slowest recovery") { TextTable.Cell(text: Readable.figure($0.recovery(in: run))) })
    if types.contains(where: { $0.latency?.confirm != nil }) {
      rows.append(row("confirm latency, p99", Self.latency))
    }
    rows += addedRows
    rows.append(row("verdict", tone: .strong) { run.verdictCell(of: $0) })
    return TextTable(headings: types.map(\.name), rows: rows)
  }

  private var addedRows: [TextTable.Row] {
    let added = run.addedGuarantees
    let single = added.count > Self.mostAddedRows ? Self.mostAddedRows - 1 : added.count
    var rows = added.prefix(single).map { guarantee -> TextTable.Row in
      row(guarantee.rawValue) { worst(of: [guarantee], in: $0) }
    }
    let rest = Array(added.dropFirst(single))
    if !rest.isEmpty {
      rows.append(row("\(rest.count) more added guarantees") { worst(of: rest, in: $0) })
    }
    return rows
  }

  private func worst(of guarantees: [Guarantee], in type: QueueTypeResult) -> TextTable.Cell {
    let each = guarantees.compactMap { run.worstJudgement(of: [$0], for: type.kind) }
    // One that held must not stand for another that was not tested.
    let worst = run.worstJudgement(of: guarantees, for: type.kind).map { worst in
      worst == .held ? each.first { $0 != .held } ?? worst : worst
    }
    let tone: Tone =
      switch worst {
      case .violated?: .bad
      case .unknown?: .doubtful
      case .held?: .good
      case .notExercised?, nil: .faint
      }
    return TextTable.Cell(text: worst?.reportedName ?? "not checked", tone: tone)
  }

  private func row(
    _ label: String, tone: Tone = .plain, _ cell: (QueueTypeResult) -> TextTable.Cell
  ) -> TextTable.Row {
    TextTable.Row(label: label, tone: tone, cells: types.map(cell))
  }

  private func count(_ label: String, _ name: MeasureName) -> TextTable.Row {
    let measure = MeasureCatalogue.measure(name)
    return row(label) { FigureTable.cell(measure, $0.figure(of: measure)) }
  }

  private var outage: TextTable.Row {
    let measure = MeasureCatalogue.measure(MeasureName.longestUnavailability)
    return row(measure.label + ", cluster-wide") { type in
      var cell = FigureTable.cell(measure, type.figure(of: measure))
      // A cell has no room for the words before minutes and seconds.
      let isLong = cell.text.count > 8 && !type.outageBound.isEmpty
      cell.text = (isLong ? "≥ " : type.outageBound) + cell.text
      return cell
    }
  }

  private func allowed(_ fate: Fate) -> TextTable.Row {
    let measure = MeasureCatalogue.measure(fate.measure)
    return row(measure.label) { type in
      let count = AllowedLosses.count(fate, in: type.queues)
      let isCounted = type.count(fate.measure) != nil
      return FigureTable.cell(measure, isCounted ? .count(count) : type.figure(of: measure))
    }
  }

  /// Zero is shown only if the run could have detected a loss.
  private func lost(_ type: QueueTypeResult) -> TextTable.Cell {
    guard let total = type.count(.lost) else { return Self.cell(nil) }
    if total > 0 { return TextTable.Cell(text: Readable.count(total), tone: .bad) }
    let isKnown = type.count(.confirmed) == 0 || RunLosses(run, type.kind) != nil
    return isKnown ? Self.cell(0) : TextTable.Cell(text: "unknown", tone: .doubtful)
  }

  static func duplicates(_ type: QueueTypeResult) -> TextTable.Cell {
    if let all = type.count(.repeats) { return cell(all) }
    let names: [MeasureName] = [.flaggedRepeats, .unflaggedRepeats, .undecided]
    let parts = names.compactMap { type.count($0) }
    return cell(parts.isEmpty ? nil : parts.reduce(0, +))
  }

  static func latency(_ type: QueueTypeResult) -> TextTable.Cell {
    TextTable.Cell(text: type.latency?.confirm?.shown(.p99) ?? Readable.absent)
  }

  private static func linearizable(_ type: QueueTypeResult) -> TextTable.Cell {
    let answer = LinearizabilityAnswer(type)
    return TextTable.Cell(text: answer.rawValue, tone: answer.tone)
  }

  private static func cell(_ count: Int?) -> TextTable.Cell {
    TextTable.Cell(text: count.map { Readable.count($0) } ?? Readable.absent)
  }
}

extension RunResult {
  /// The verdict on a queue type; none is valid in a run that is itself in doubt.
  func verdict(of type: QueueTypeResult) -> Verdict {
    doubts.isEmpty ? type.verdict : max(type.verdict, .unknown)
  }

  func verdictCell(of type: QueueTypeResult) -> TextTable.Cell {
    guard type.queues.contains(where: \.hasVerdict) else {
      let isClaimed = type.queues.contains { !$0.claimed.isEmpty }
      return TextTable.Cell(
        text: isClaimed ? QueueResult.noViolation : QueueResult.noClaim, tone: .faint)
    }
    let verdict = verdict(of: type)
    return TextTable.Cell(text: verdict.rawValue, tone: verdict.tone)
  }
}

extension CompareResult {
  /// `Verdict: invalid (mirrored: invalid, quorum: valid)`.
  var verdictLine: String {
    var parts = run.queueTypes.map { "\($0.name): \(run.verdictCell(of: $0).text)" }
    if let application = run.judgement.application {
      parts.insert(
        "application: \(max(application.verdict, run.doubts.isEmpty ? .valid : .unknown).rawValue)",
        at: 0)
    }
    return "Verdict: \(verdict.rawValue)"
      + (parts.isEmpty ? "" : " (\(parts.joined(separator: ", ")))")
  }
}

extension MeasureName {
  var label: String { MeasureCatalogue.measure(self).label }
}

extension QueueTypeResult {
  /// The words before its longest outage, if that is only a lower bound.
  var outageBound: String {
    let isOpen = queues.contains {
      $0.figure(.unfinishedOutage) != nil && $0.duration(.longestUnavailability) != nil
    }
    return isOpen ? "at least " : ""
  }
}

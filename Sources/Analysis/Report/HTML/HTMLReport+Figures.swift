import Harness
import Judging
import Operations

extension HTMLReport {
  /// The figures of the queue types, one column each, with what they mean.
  var figures: Markup {
    if run.queues.isEmpty { return Markup() }
    let table = FigureTable(run)
    let main = figureTable("Counts and times", table.measures.filter(isTelling), of: run)
    var rest = Markup()
    if !table.details.isEmpty {
      rest = fold(
        "More counts and times", figureTable("Details", table.details, of: run))
    }
    return main + absences + others(table) + rest
  }

  /// Whether a figure belongs to the few that say how the queues differ; the ledger has the rest.
  private func isTelling(_ measure: ReportedMeasure) -> Bool {
    let always: [MeasureName] = [.attempts, .confirmed, .delivered, .lost, .unflagged]
    return always.contains { measure.key == .whole($0) } || measure.unit == .time
      || run.queues.contains { ($0.count(measure.key) ?? 0) != 0 }
  }

  /// A table of measures and verdicts, one column per queue type.
  func figureTable(_ caption: String, _ measures: [ReportedMeasure], of run: RunResult) -> Markup {
    let headings =
      [MarkupTable.Cell("measure")] + run.typeHeadings + [MarkupTable.Cell("meaning")]
    let rows = measures.map { row($0, of: run) }
    let verdicts = run.queueTypes.map { type -> MarkupTable.Cell in
      let cell = run.verdictCell(of: type)
      return .figure(cell.text, tone: cell.tone)
    }
    let last =
      [MarkupTable.Cell("verdict", style: "strong")] + verdicts
      + [MarkupTable.Cell("based on the required guarantees", style: "faint meaning")]
    return MarkupTable(caption: caption, headings: headings, rows: rows + [last]).markup
  }

  /// A measure's label, its figure for each queue type, and its meaning.
  func row(_ measure: ReportedMeasure, of run: RunResult) -> [MarkupTable.Cell] {
    let style: String? = measure.isLossTotal ? "strong" : measure.isLossKind ? "part" : nil
    let figures = run.queueTypes.map { type -> MarkupTable.Cell in
      let cell = FigureTable.cell(measure, type.figure(of: measure))
      return .figure(cell.text, tone: cell.tone)
    }
    return [MarkupTable.Cell(Markup(measure.label), style: style)] + figures
      + [MarkupTable.Cell(Markup(measure.meaning), style: "faint meaning")]
  }

  /// Why figures are missing where a checker said so.
  private var absences: Markup {
    let items = run.queues.flatMap { queue in
      queue.measures.compactMap { measure -> Markup? in
        guard case .absent(let reason) = measure.value, !reason.isEmpty else { return nil }
        let label = MeasureCatalogue.measure(measure.key)?.label ?? measure.key.description
        return "No \(label) of \(run.label(of: queue)): \(reason)."
      }
    }
    return list(items)
  }

  /// The figures that the catalogue does not know.
  private func others(_ table: FigureTable) -> Markup {
    let keys = table.otherMeasures
    if keys.isEmpty { return Markup() }
    let headings = [MarkupTable.Cell("measure")] + run.typeHeadings
    let rows = keys.map { key -> [MarkupTable.Cell] in
      let measure = ReportedMeasure(key, meaning: "")
      return [MarkupTable.Cell("\(key.description)")]
        + run.queueTypes.map { MarkupTable.Cell.figure(Readable.figure($0.figure(of: measure))) }
    }
    return MarkupTable(
      caption: "Other measures", headings: headings, rows: rows, style: "compact"
    ).markup
  }
}

extension RunResult {
  /// One column heading per queue type.
  var typeHeadings: [MarkupTable.Cell] {
    kinds.map { MarkupTable.Cell(Markup($0.displayName), style: "number") }
  }
}

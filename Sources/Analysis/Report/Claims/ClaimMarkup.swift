import Environment
import Judging
import Operations

/// A `ClaimTable` as HTML.
struct ClaimMarkup {
  let table: ClaimTable

  /// One card for each column.
  var answers: Markup {
    let cards = table.lossAnswers.map { answer -> Markup in
      let link = table.cell(.noLoss, in: answer.column)?.link
      let source = answer.kind == .atRisk ? riskLink(in: answer.column) : link
      let evidence = source.map { " " + Markup.tag("a", ["href": $0], "Evidence") } ?? Markup()
      return .tag(
        "div", ["class": "answer \(answer.tone.style ?? "")"],
        .tag("strong", [:], Markup(answer.title)),
        .tag("p", [:], Markup(answer.evidence), evidence),
        answer.advice.map { .tag("p", ["class": "strong"], Markup($0)) } ?? Markup())
    }
    return cards.isEmpty ? Markup() : .tag("div", ["class": "answers"], joining: cards)
  }

  private func riskLink(in column: ClaimTable.Column) -> String? {
    table.violations.first { $0.column == column }?.sightings.first?.link
  }

  /// The tested claims, and folded beneath them the others.
  var markup: Markup {
    let untested = table.rows.filter { !$0.isTested && $0.claim != .noLoss }
    let tested = table.rows.filter { $0.isTested || $0.claim == .noLoss }
    let title = Readable.counted(untested.count, "claim was", "claims were") + " not tested"
    let fold = Block.fold(.text(title), [.drawing(grid(untested, label: "Untested claims"))])
    return grid(tested, label: "Claims") + [fold, .note(.text(ClaimTable.legend))].markup()
  }

  private func grid(_ rows: [ClaimTable.Row], label: String) -> Markup {
    if rows.isEmpty { return Markup() }
    let headings = table.columns.map { column -> Markup in
      let runs = table.runs(of: column)
      let faults = runs.reduce(0) { $0 + $1.faults.count }
      let effort = "\(Readable.counted(runs.count, "run")), \(Readable.counted(faults, "fault"))"
      return .tag(
        "th", ["scope": "col"], Markup(column.typeName),
        .tag("span", ["class": "note"], Markup(column.broker.brief)),
        .tag("span", ["class": "note"], Markup(effort)))
    }
    let head = Markup.tag("thead", [:], .tag("tr", [:], joining: [.tag("td")] + headings))
    let body = Markup.tag("tbody", [:], joining: rows.map(row))
    let caption = Markup.tag("caption", ["class": "hidden"], Markup(label))
    return .scrolling(.tag("table", ["class": "claims"], caption, head, body), label: label)
  }

  private func row(_ row: ClaimTable.Row) -> Markup {
    let name = Markup.tag("span", ["class": "note"], Markup(row.claim.name))
    let heading = Markup.tag("th", ["scope": "row"], Markup(row.claim.statement), " ", name)
    let cells = zip(table.columns, row.cells).map { column, cell -> Markup in
      let word = Markup("\(cell.status.symbol) \(cell.status.word)")
      let note = cell.note(of: row.claim)
      return .tag(
        "td",
        [
          "class": cell.status.rawValue, "data-column": table.title(of: column),
          "title": cell.detail.isEmpty ? nil : cell.detail,
        ], cell.link.map { .tag("a", ["href": $0], word) } ?? word,
        note.isEmpty ? Markup() : .tag("span", ["class": "note"], Markup(note)))
    }
    return .tag("tr", [:], joining: [heading] + cells)
  }
}

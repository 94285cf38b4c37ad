import Harness
import Judging

/// Shows a matrix of guarantees as a table with its legend.
struct MatrixMarkup {
  private let matrix: MatrixTable

  init(_ matrix: MatrixTable) {
    self.matrix = matrix
  }

  /// The table, its legend, and the evidence of the faults.
  var markup: Markup { table + legend + evidence }

  private static let caption = "Guarantees by faults and queue type"

  private var table: Markup {
    let head = Markup.tag("thead", [:], groupRow, queueRow)
    let body = Markup.tag("tbody", [:], joining: matrix.rows.map(row))
    return Markup.scrolling(
      .tag("table", ["class": "matrix"], .tag("caption", [:], Markup(Self.caption)), head, body),
      label: Self.caption)
  }

  private var groupRow: Markup {
    let groups = matrix.groups.map { group in
      let isProved = group.faults.allSatisfy { $0.shortcoming == nil }
      let note: Markup =
        isProved ? "" : .tag("span", ["class": "note doubtful"], "not all verified")
      return Markup.tag(
        "th", ["scope": "colgroup", "colspan": "\(max(1, group.queues.count))"],
        "\(group.title)\(note)")
    }
    return .tag("tr", [:], joining: [.tag("td", ["rowspan": "2"])] + groups)
  }

  private var queueRow: Markup {
    .tag(
      "tr", [:],
      joining: matrix.groups.flatMap(\.queues).map { .tag("th", ["scope": "col"], Markup($0)) })
  }

  private func row(_ row: MatrixTable.Row) -> Markup {
    let promise = Markup.tag("span", ["class": "note"], Markup(row.guarantee.facts.promise))
    let header = Markup.tag("th", ["scope": "row"], "\(row.guarantee.rawValue)\(promise)")
    return .tag("tr", [:], joining: [header] + row.cells.flatMap { $0 }.map(cell))
  }

  private func cell(_ cell: MatrixTable.Cell) -> Markup {
    let note = cell.note.isEmpty ? "" : " \(cell.note)"
    let word = Markup.tag("span", ["class": "word"], " \(cell.mark.word)")
    let words: Markup = "\(cell.mark.symbol)\(word)\(note)"
    let linked = cell.target.map { Markup.tag("a", ["href": "#\($0)"], words) } ?? words
    let star: Markup =
      cell.isRequired
      ? .tag("span", ["aria-hidden": "true"], "*") + .tag("span", ["class": "hidden"], " required")
      : ""
    return .tag(
      "td", ["class": cell.style, "title": cell.reason.isEmpty ? nil : cell.reason],
      linked + star)
  }

  private var legend: Markup {
    let cells = matrix.rows.flatMap(\.cells).flatMap { $0 }
    var notes = MatrixTable.Mark.allCases.filter { mark in cells.contains { $0.mark == mark } }
      .map { mark -> Markup in
        "\(.tag("strong", [:], "\(mark.symbol) \(mark.word)")): \(meaning(of: mark))"
      }
    if cells.contains(where: \.isRequired) {
      notes.append(
        "\(.tag("strong", [:], "*")): required by the plan; only these decide the verdict")
    }
    return .tag(
      "p", ["class": "note"], Markup(joining: notes, separator: " · "))
  }

  private func meaning(of mark: MatrixTable.Mark) -> String {
    let isMany = matrix.isOfManyRuns
    switch mark {
    case .held:
      return isMany
        ? "tested in this many runs, with no violation"
        : "tested, with no violation"
    case .violated:
      return "the history violates it; the number says "
        + (isMany ? "in how many of the runs" : "how often")
    case .unknown: return "the history does not decide it"
    case .notExercised:
      return isMany
        ? "these runs could not have detected a violation"
        : "this run could not have detected a violation"
    case .notJudged: return "no checker ran for it"
    }
  }

  /// What each group of columns stands for, where it is more than its title says.
  private var evidence: Markup {
    let groups = matrix.groups.filter { !$0.faults.isEmpty }
    return Markup(joining: groups.map(evidence))
  }

  private func evidence(of group: MatrixTable.Group) -> Markup {
    let title = Markup.tag("strong", [:], Markup(group.title))
    let intro: Markup =
      group.faults.count > 1 && !matrix.isOfManyRuns
      ? "\(title) is one run, which cannot attribute a violation to one of these faults:"
      : "\(title):"
    let faults = group.faults.map { fault -> Markup in
      guard let shortcoming = fault.shortcoming else { return "\(fault.text): verified" }
      let scope = matrix.isOfManyRuns ? " in those runs" : ""
      let words = "\(shortcoming), so no guarantee counts as tested\(scope)"
      return "\(fault.text): \(.tag("span", ["class": "doubtful"], Markup(words)))"
    }
    return .tag("p", ["class": "note"], intro)
      + .list(faults, style: "note")
  }
}

extension MatrixTable.Cell {
  /// The class of the style sheet; what spoils a verdict stands out.
  fileprivate var style: String {
    switch mark {
    case .held: "held"
    case .violated: "violated"
    case .unknown: "unknown"
    case .notExercised, .notJudged: isRequired ? "unknown" : "idle"
    }
  }
}

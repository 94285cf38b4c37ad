import Environment
import Harness
package import Judging
import Operations

extension ClaimStatus {
  package var word: String { rawValue.split(separator: "-").joined(separator: " ") }

  /// Tells the statuses apart without colour.
  package var symbol: String {
    switch self {
    case .violated: "✗"
    case .notPromised: "–"
    case .held: "✓"
    case .notTested: "○"
    }
  }

  var tone: Tone { self == .violated ? .bad : self == .held ? .good : .faint }
}

extension ClaimTable.Cell {
  /// How much was tried, such as `in 2 of 3 runs, over 646 deliveries`; empty if nothing was.
  package var effort: String {
    func share(_ status: ClaimStatus) -> String {
      let all = Readable.counted(runs.count, "run")
      return count(status) == runs.count ? all : "\(Readable.count(count(status))) of \(all)"
    }
    if let earlierNight { return "in night \(earlierNight); held since in \(share(.held))" }
    let amount = tried.map { "\(Readable.count($0.count)) \($0.kind.words($0.count))" }
    switch status {
    case .violated: return runs.count == 1 ? "" : "in " + share(.violated)
    case .notPromised:
      return count(status) == 0
        ? "" : runs.count == 1 ? "did not hold" : "failed in " + share(status)
    case .held:
      let parts = [runs.count == 1 && amount != nil ? nil : share(.held), amount]
      return parts.compactMap(\.self).joined(separator: ", ")
        + (undecided.map { "; unknown in \(Readable.counted($0.queues, "queue"))" } ?? "")
    case .notTested: return ""
    }
  }

  /// The effort, and the detail where one run speaks for the cell.
  func note(of claim: Claim) -> String {
    let isTold = runs.count == 1 && (status != .notTested || claim.isRule)
    return [effort, isTold ? Readable.shortened(detail, to: 160) : ""].filter { !$0.isEmpty }
      .joined(separator: ": ")
  }
}

extension ClaimTable {
  static let legend =
    "Held: tested, and never violated. Not promised: it does not apply to the queue type, or "
    + "failed only where it was not promised. Not tested: nothing could have violated it, or the "
    + "evidence does not decide it."

  /// With the version, if the table has several.
  package func title(of column: Column) -> String {
    let hasVersions = columns.contains { $0.broker != column.broker }
    return (hasVersions ? column.broker.brief + " " : "") + column.typeName
  }

  /// For each column, whether it can lose confirmed messages; then which queue type was safer.
  package var answerBlocks: [Block] {
    let items = lossAnswers.map { answer in
      let rest = [answer.evidence, answer.advice].compactMap(\.self).joined(separator: " ")
      return (.strong(answer.title) + .text(" " + rest)).toned(answer.tone)
    }
    return [.page([.drawing(ClaimMarkup(table: self).answers)], otherwise: [.list(items)])]
      + conclusions.map(Block.text)
  }

  /// The whole table, for a page or for Markdown.
  package var blocks: [Block] {
    if columns.isEmpty { return [] }
    let lines = rows.filter(\.isTested).map { row in
      [.text(row.claim.statement + " (") + .code(row.claim.name) + ")"]
        + row.cells.map { cell in
          let note = cell.note(of: row.claim)
          return .link(cell.status.word, to: cell.link.flatMap { $0.hasPrefix("#") ? nil : $0 })
            + .text(note.isEmpty ? "" : " (\(note))")
        }
    }
    let table = DataTable("", ["claim"] + columns.map { .label(title(of: $0)) }, rows: lines)
    let text: [Block] = [.table(table), .text(untested), .note(.text(Self.legend))]
    return [.page([.drawing(ClaimMarkup(table: self).markup)], otherwise: text)]
  }

  /// The table for a terminal. `isBrief` counts the claims that held wherever they apply, instead
  /// of listing them, and `isNarrow` gives their names instead of their statements.
  package func terminalBlocks(isBrief: Bool, isNarrow: Bool) -> [Block] {
    if columns.isEmpty { return [] }
    let shown = rows.filter { row in
      row.claim == .noLoss || row.cells.contains { $0.status == .violated }
        || row.isTested && (!isBrief || row.claim == .guarantee(.linearizableFIFO))
    }
    var lines = shown.map { row in
      [RichText.text(isNarrow ? row.claim.name : Readable.shortened(row.claim.statement, to: 90))]
        + row.cells.map { cell in
          let hasShare =
            cell.runs.count > 1 && cell.status != .notTested && cell.count(cell.status) > 0
          let share = hasShare ? " \(cell.count(cell.status))/\(cell.runs.count)" : ""
          return RichText.text(cell.status.word + (cell.earlierNight == nil ? share : " earlier"))
            .toned(cell.status.tone)
        }
    }
    let rest = rows.filter { row in !shown.contains { $0.claim == row.claim } }
    for status in ClaimStatus.allCases.dropFirst() where isBrief {
      let counts = columns.indices.map { place in rest.count { $0.cells[place].status == status } }
      guard counts.contains(where: { $0 > 0 }) else { continue }
      lines.append([.text("Other claims: " + status.word)] + counts.map { .text(String($0)) })
    }
    let table = DataTable("", [""] + columns.map { .figure(title(of: $0)) }, rows: lines)
    return [.table(table), .text(isBrief ? nil : untested)]
  }

  /// Each violation with its consequence, cause, fixed version and report.
  package var violationBlock: Block { .items(violations.map(\.lines)) }

  private var untested: String? {
    let names = rows.filter { !$0.isTested }.map(\.claim.name)
    return names.isEmpty ? nil : "Not tested: \(names.joined(separator: ", "))."
  }
}

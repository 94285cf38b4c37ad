import Environment
import Judging
import Operations
import Report

/// Each claim over the nights of the index: one grid per version and queue type.
struct ClaimHistory {
  /// Newest first.
  private let nights: [(id: NightID, claims: ClaimTable)]

  /// `summaries` are oldest first.
  init(_ summaries: [NightSummary]) {
    nights = summaries.reversed().map { ($0.night.plan.id, $0.claims()) }
  }

  var markup: Markup {
    let columns = nights.flatMap(\.claims.columns).uniqued()
    if columns.isEmpty { return Markup() }
    let keys = ClaimStatus.allCases.map { status in
      Markup.tag(
        "li", [:], .tag("span", ["class": "box " + status.rawValue], Markup(status.symbol)),
        Markup(status.word))
    }
    let legend = Markup.tag("ul", ["class": "legend"], joining: keys)
    return DashboardPage.section("Claims by night", id: "history", [legend] + columns.map(grid))
  }

  private func grid(of column: ClaimTable.Column) -> Markup {
    let claims = nights.flatMap { $0.claims.rows.map(\.claim) }.uniqued()
    let rows = claims.map { claim in
      (claim: claim, cells: nights.map { $0.claims.cell(claim, in: column) })
    }.filter { row in
      row.cells.contains {
        $0.map { $0.status == .violated || $0.count(.notTested) < $0.runs.count } == true
      }
    }
    let violated = rows.count { $0.cells.contains { $0?.status == .violated } }
    let name = "\(Readable.sentence(column.kind.displayName)) queues on \(column.broker.text)"
    let title = Markup.tag(
      "summary", [:], Markup(name), " ",
      DashboardPage.note(
        "\(violated) of \(Readable.counted(rows.count, "tested claim")) violated in some night"))
    let body = Markup.tag("tbody", [:], joining: rows.map { row(of: $0.claim, $0.cells) })
    let headings =
      [Markup.tag("th", ["scope": "col"], "Newest night first")]
      + nights.map { night in
        .tag(
          "th", ["scope": "col"],
          .tag("a", ["href": DashboardPage.address(of: night.id)], Markup(night.id.description)))
      }
    let table = Markup.tag(
      "table", ["class": "grid"], .tag("thead", [:], .tag("tr", [:], joining: headings)), body)
    return .tag(
      "details", ["class": "trend", "open": violated > 0 ? "open" : nil], title,
      .scrolling(table, label: name))
  }

  private func row(of claim: Claim, _ cells: [ClaimTable.Cell?]) -> Markup {
    let boxes = zip(nights, cells).map { night, cell -> Markup in
      let status = cell?.status ?? .notTested
      let title = [status.word, cell?.effort ?? ""].filter { !$0.isEmpty }.joined(separator: ": ")
      let address = DashboardPage.address(of: night.id, anchor: "claims")
      return .tag(
        "td", [:],
        .tag(
          "a", ["class": "box " + status.rawValue, "href": address, "title": title],
          Markup(status.symbol)))
    }
    return .tag("tr", [:], joining: [.tag("th", ["scope": "row"], Markup(claim.statement))] + boxes)
  }
}

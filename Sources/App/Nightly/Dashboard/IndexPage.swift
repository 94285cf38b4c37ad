import Judging
import Report

/// A store's index.html: the last night's answer, the grid and the trends. It links only to the
/// pages of nights, so writing it reads no run directory.
struct IndexPage {
  /// With more configurations than this, the trends of those that passed start folded.
  private static let openTrends = 6

  private let recent: [NightSummary]
  private let earlier: [NightID]
  private let nights: [NightID]
  private let histories: [CellHistory]
  private let coverage: CoverageHistory

  /// The lists are oldest first. `all` has every night of the store, if there are earlier ones.
  init(recent: [NightSummary], earlier: [NightID], all: [Night]? = nil) {
    coverage = CoverageHistory(all ?? recent.map(\.night))
    self.recent = recent
    self.earlier = earlier
    nights = recent.map(\.night.plan.id)
    histories = CellHistory.all(in: recent)
  }

  var text: String {
    // A night that is running has no result yet; the page's banner shows its progress.
    guard let last = recent.last(where: { $0.night.status.phase != .running }) else {
      let heading = Markup.tag("h1", [:], "Stoat nightly")
      let hint = DashboardPage.paragraph("No night has ended yet.")
      return DashboardPage.text(title: "Stoat nightly", [heading, hint])
    }
    let id = last.night.plan.id
    let cards = FindingGroup.all(of: last.findings).map { group -> Markup in
      let card = FindingCard(group: group)
      return card.markup(address: DashboardPage.address(of: id, anchor: card.anchor))
    }
    let link = Markup.tag("a", ["href": DashboardPage.address(of: id, anchor: "runs")], "All runs")
    let content: [Markup] = [
      DueNotice(nights: recent.map(\.night)).markup,
      NightOverview(summary: last, claims: last.claims(link: Self.evidenceLink)).markup(
        link: link, cards: cards),
      ClaimHistory(recent).markup, coverage.sections.markup(),
      DashboardPage.section("Matrix cells by night", id: "grid", [legend, grid, earlierNights]),
      trends,
    ]
    return DashboardPage.text(title: "Stoat nightly: " + last.headline, content)
  }

  private static func evidenceLink(_ night: NightID, _ record: RunRecord) -> String? {
    DashboardPage.address(of: night, anchor: NightPage.anchor(of: record.run))
  }

  // MARK: Grid

  private var legend: Markup {
    var items: [Markup] = []
    for state in NightSummary.CellTally.State.allCases {
      let box = Markup.tag("span", ["class": "box " + state.rawValue], Markup(state.symbol))
      items.append(Markup.tag("li", [:], box, Markup(DashboardPage.words(state.rawValue))))
    }
    items.append(Markup.tag("li", [:], Self.absent, "not in the matrix"))
    return Markup.tag("ul", ["class": "legend"], joining: items)
  }

  private static let absent = Markup.tag(
    "span", ["class": "box absent", "title": "not in the matrix"], "·")

  /// The newest night is next to the labels, so that it is visible without scrolling.
  private var grid: Markup {
    var headings = [Markup.tag("th", ["scope": "col"], "Newest night first")]
    for summary in recent.reversed() {
      let id = summary.night.plan.id
      let link = Markup.tag(
        "a", ["href": DashboardPage.address(of: id), "title": summary.headline],
        Markup(id.description))
      headings.append(Markup.tag("th", ["scope": "col"], link))
    }
    let head = Markup.tag("thead", [:], Markup.tag("tr", [:], joining: headings))
    let body = Markup.tag("tbody", [:], joining: histories.map { row(of: $0) })
    let table = Markup.tag("table", ["class": "grid"], head, body)
    return Markup.scrolling(table, label: "Matrix cells by night")
  }

  private func row(of history: CellHistory) -> Markup {
    let cell = history.cell
    var cells = [
      Markup.tag(
        "th", ["scope": "row", "title": cell.settingsLine], Markup(cell.label),
        DashboardPage.note(cell.id.description))
    ]
    for column in nights.indices.reversed() {
      let content = history.tallies[column].map { box(of: $0, in: nights[column]) }
      cells.append(Markup.tag("td", [:], content ?? Self.absent))
    }
    return history.terms.tag("tr", cells)
  }

  private func box(of tally: NightSummary.CellTally, in night: NightID) -> Markup {
    let state = tally.state
    var title: String = "\(DashboardPage.words(state.rawValue)): "
    title += "\(tally.finished) of \(tally.planned) finished"
    if tally.failing > 0 { title += ", \(tally.failing) failing" }
    let address = DashboardPage.address(of: night, anchor: tally.cell.anchor)
    return Markup.tag(
      "a", ["class": "box " + state.rawValue, "href": address, "title": title],
      Markup(state.symbol))
  }

  private var earlierNights: Markup {
    if earlier.isEmpty { return Markup() }
    let items = earlier.reversed().map { id -> Markup in
      let link = Markup.tag("a", ["href": DashboardPage.address(of: id)], Markup(id.description))
      return Markup.tag("li", [:], link)
    }
    let title = Readable.counted(earlier.count, "earlier night")
    return Markup.tag(
      "details", [:], Markup.tag("summary", [:], Markup(title)),
      Markup.tag("ul", ["class": "legend"], joining: items))
  }

  // MARK: Trends

  private var trends: Markup {
    var content = [
      DashboardPage.paragraph(
        "Each point is the worst run of a night. A gap is a night without a measurement. "
          + "Legends show the latest value.", style: "note")
    ]
    for history in histories where !history.terms.types.isEmpty {
      let charts = TrendChart.Metric.allCases.map { metric -> Markup in
        TrendChart(metric, of: history, nights: nights).markup
      }
      let state: NightSummary.CellTally.State? = history.tallies[nights.count - 1]?.state
      let isOpen = histories.count <= Self.openTrends || (state != nil && state != .passed)
      let title = Markup.tag(
        "summary", [:], Markup(history.cell.label), " ",
        DashboardPage.note(history.cell.id.description))
      let plots = Markup.tag("div", ["class": "plots"], joining: charts)
      content.append(history.terms.tag("details", style: "trend", isOpen: isOpen, [title, plots]))
    }
    return DashboardPage.section("Trends", id: "trends", content)
  }
}

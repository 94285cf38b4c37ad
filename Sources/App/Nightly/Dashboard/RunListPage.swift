import Environment
import Harness
import Judging
import Report

/// The page that `stoat serve` shows for an ordinary runs directory.
struct RunListPage {
  private static let unfinished = "unfinished"

  private let directory: String
  private let runs: [ListedRun]

  init(directory: String) throws {
    self.directory = directory
    runs = try ListedRun.all(in: directory)
  }

  var text: String {
    let statuses: [String] = Verdict.allCases.reversed().map(\.rawValue) + [Self.unfinished]
    var counts: [String] = []
    for status in statuses {
      let count = runs.filter { Self.status(of: $0) == status }.count
      if count > 0 { counts.append(Readable.count(count) + " " + status) }
    }
    var title = Readable.counted(runs.count, "run")
    if !counts.isEmpty { title += ": " + counts.joined(separator: ", ") }
    var content = [
      DashboardPage.paragraph("Stoat runs", style: "eyebrow"), Markup.tag("h1", [:], Markup(title)),
    ]
    if !runs.isEmpty {
      let body = Markup.tag("tbody", [:], joining: runs.map { row(of: $0) })
      let table = DashboardPage.runTable(["Verdict", "Started", "Run", "Evidence"], bodies: [body])
      content.append(DashboardPage.filter(statuses: statuses))
      content.append(DashboardPage.section("Newest first", id: "runs", [table]))
    }
    return DashboardPage.text(title: "Stoat: " + title, content)
  }

  private static func status(of run: ListedRun) -> String { run.verdict?.rawValue ?? unfinished }

  private func row(of run: ListedRun) -> Markup {
    let status = Self.status(of: run)
    let parent: String = run.path?.cut(atLast: "/").map { $0.before + "/" } ?? ""
    let cluster: String? = run.cluster.map { parent + $0 }
    let evidence = RunEvidence(run: run.path, cluster: cluster, base: directory)
    let started = Readable.time(unixNanoseconds: Int64(run.started) &* 1_000_000_000)
    let cells: [Markup] = [
      Markup.tag("td", [:], DashboardPage.badge(status, style: status)),
      Markup.tag("td", ["class": "number"], Markup(started)),
      Markup.tag(
        "td", ["class": "result"], DashboardPage.paragraph(run.title, style: "strong"),
        DashboardPage.paragraph(run.headline)),
      Markup.tag("td", [:], evidence.folded),
    ]
    let terms = FilterTerms(
      text: [run.title, run.headline, run.path ?? ""], statuses: [status], types: run.types)
    return terms.tag("tr", cells)
  }
}

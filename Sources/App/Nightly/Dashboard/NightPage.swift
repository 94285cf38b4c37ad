import Program
import Judging
import Operations
import Report

/// A night's index.html: its findings with their evidence, and every planned run.
///
/// The page is also reached through `latest` and in bundles, so no fixed path leads out of its
/// directory. Such a link has a `data-store` attribute, from which the script makes the address.
struct NightPage {
  private typealias State = NightSummary.CellTally.State

  private static let headings = ["Status", "Seed", "Result", "Time", "Evidence"]
  private static let pruned = DashboardPage.note("Pruned: the run's files were removed.")

  private let summary: NightSummary
  private let directory: String
  private let records: [String: RunRecord]
  private var night: Night { summary.night }
  private var isRunning: Bool { night.status.phase == .running }

  /// `directory` is the night's.
  init(_ summary: NightSummary, directory: String) {
    self.summary = summary
    self.directory = directory
    records = Dictionary(summary.night.records.map { ($0.run.key, $0) }) { _, last in last }
  }

  var text: String {
    let cards = FindingGroup.all(of: summary.findings).map { group -> Markup in
      let card = FindingCard(group: group)
      return card.markup(address: "#" + card.anchor, evidence: sightings(of: group.first))
    }
    let link = Markup.tag("a", ["data-store": "index.html", "hidden": "hidden"], "All nights")
    let content: [Markup] = [
      NightOverview(summary: summary, claims: summary.claims(link: evidenceLink)).markup(
        link: link, cards: cards),
      DashboardPage.section("Runs", id: "runs", [runTable]),
    ]
    let title: String = "Night \(night.plan.id)" + (isRunning ? "" : ": " + summary.headline)
    return DashboardPage.text(title: title, night: night.plan.id, content)
  }

  static func anchor(of run: PlannedRun) -> String { "run-" + run.key }

  /// A run's report, its row if that was pruned, or the findings for a run of an earlier night.
  private func evidenceLink(_ night: NightID, _ record: RunRecord) -> String? {
    guard night == self.night.plan.id else { return "#findings" }
    let report = record.directory.map { "runs/\($0)/report.html" }
    guard let report, Paths.isFile("\(directory)/\(report)") else {
      return "#" + Self.anchor(of: record.run)
    }
    return RichText.url(ofPath: report)
  }

  /// Nil if the run's directory was pruned.
  private func evidence(of record: RunRecord) -> RunEvidence? {
    let run: String? = record.directory.map { "runs/" + $0 }
    if let run, !Paths.isDirectory(directory + "/" + run) { return nil }
    let cluster: String? = record.clusterDirectory.map { "runs/" + $0 }
    return RunEvidence(run: run, cluster: cluster, base: directory)
  }

  // MARK: Findings

  private func sightings(of finding: TrackedFinding) -> [Markup] {
    guard let last = finding.sightings.last else { return [] }
    let items = finding.sightings.reversed().map { Markup.tag("li", [:], item(for: $0)) }
    var content = [Markup.tag("h4", [:], "Seen in"), Markup.tag("ul", [:], joining: items)]
    if let command = last.record.outcome?.reproduce {
      content.append(Markup.tag("h4", [:], "Run it again"))
      content.append(Markup.tag("pre", [:], Markup(whole: command)))
    }
    return content
  }

  private func item(for sighting: TrackedFinding.Sighting) -> Markup {
    let run = sighting.record.run
    let anchor = Self.anchor(of: run)
    guard sighting.night == night.plan.id else {
      let address = DashboardPage.address(of: sighting.night, anchor: anchor)
      let text: String = "Night \(sighting.night), seed \(run.seed)"
      return Markup.tag("a", ["data-store": address], Markup(text))
    }
    let text: String = "This night, seed \(run.seed)"
    let link = Markup.tag("a", ["href": "#" + anchor], Markup(text))
    guard let files = evidence(of: sighting.record) else {
      return Markup(joining: [link, Self.pruned], separator: " · ")
    }
    let links = [link, files.reportLink].filter { !$0.isEmpty }
    return Markup(joining: links, separator: " · ") + files.logList
  }

  // MARK: Runs

  private var runTable: Markup {
    let runs: [PlannedRun] = night.countedRuns.map(\.run)
    let byCell = Dictionary(grouping: runs.filter { $0.purpose != .canary }, by: \.cell)
    var bodies = summary.cells.map { group($0.cell, runs: byCell[$0.cell.id] ?? []) }
    let canaries = runs.filter { $0.purpose == .canary }
    if let first = canaries.first {
      let cell = Cell(id: first.cell, label: "Canary (planted bug)", settings: [])
      bodies.append(group(cell, runs: canaries))
    }
    return DashboardPage.runTable(Self.headings, bodies: bodies)
  }

  private func group(_ cell: Cell, runs: [PlannedRun]) -> Markup {
    let findings = summary.findings.filter { $0.cell.id == cell.id }
    let heading = Markup.tag(
      "th", ["scope": "rowgroup", "colspan": String(Self.headings.count)], Markup(cell.label),
      DashboardPage.note(cell.settingsLine))
    var rows = [Markup.tag("tr", [:], heading)]
    for run in runs { rows.append(row(of: run, in: cell, findings: findings)) }
    return Markup.tag("tbody", ["id": cell.anchor], joining: rows)
  }

  private func row(of run: PlannedRun, in cell: Cell, findings: [TrackedFinding]) -> Markup {
    let record = records[run.key]
    let seen: [RunFinding] = record?.outcome?.findings ?? []
    let tracked = findings.filter { finding in seen.contains { $0.signature == finding.signature } }
    let status = state(of: run, record: record, tracked: tracked)
    let lines = result(of: run, record: record)
    var terms = FilterTerms(text: cell.searchTerms + lines, statuses: [status.rawValue])
    terms.text += [String(run.seed)] + tracked.map(\.id)
    terms.statuses += tracked.map(\.status.rawValue)
    terms.types = record?.outcome?.figures.map(\.queueType) ?? []
    var seed: String = "seed \(run.seed)"
    if run.purpose == .retest { seed += " (retest)" }
    var time = ""
    var links = Markup()
    if let record {
      if record.state != .started { time = Readable.duration(record.duration) }
      links = evidence(of: record)?.folded ?? Self.pruned
    }
    let cells: [Markup] = [
      Markup.tag("td", [:], status.badge), Markup.tag("td", ["class": "number"], Markup(seed)),
      Markup.tag("td", ["class": "result"], joining: lines.map { DashboardPage.paragraph($0) }),
      Markup.tag("td", ["class": "number"], Markup(time)), Markup.tag("td", [:], links),
    ]
    return terms.tag("tr", id: Self.anchor(of: run), cells)
  }

  private func state(of run: PlannedRun, record: RunRecord?, tracked: [TrackedFinding]) -> State {
    guard let record, record.state != .started else { return .notRun }
    guard let outcome = record.outcome else { return .incomplete }
    if run.purpose == .canary {
      if summary.canary == .notRun { return .incomplete }
      return summary.canary == .detected ? .passed : .failing
    }
    let isFailing = outcome.findings.contains { finding in
      !outcome.isExcused(finding)
        && !tracked.contains { $0.signature == finding.signature && $0.acceptance != nil }
    }
    if isFailing { return .failing }
    if outcome.inconclusive != nil { return .incomplete }
    return outcome.findings.isEmpty ? .passed : .accepted
  }

  private func result(of run: PlannedRun, record: RunRecord?) -> [String] {
    guard let record else {
      let reason = night.status.reason
      return [reason.isEmpty ? "Not started" : "Not started: " + reason]
    }
    var lines: [String] = []
    if record.state == .started { lines.append(isRunning ? "Started" : "Interrupted") }
    if let outcome = record.outcome {
      if run.purpose == .canary {
        lines.append("Canary " + DashboardPage.words(summary.canary.rawValue))
      }
      for finding in outcome.findings where run.purpose != .canary {
        lines.append("\(finding.signature.text): \(finding.detail)")
      }
      if let reason = outcome.inconclusive {
        let advice = outcome.details?.doubt.map { "\($0.cause) \($0.step)" }
        lines.append(
          (outcome.scope?.isSpoiled == true ? "Could not run: " : "Inconclusive: ")
            + (advice ?? reason))
      }
      if lines.isEmpty { lines.append("No findings on " + RunIdentity.systemText(outcome.system)) }
    }
    for (index, error) in record.errors.enumerated() {
      lines.append("Attempt \(index + 1) could not run: \(error)")
    }
    return lines
  }
}

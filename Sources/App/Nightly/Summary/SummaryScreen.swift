import Judging
import Report

extension NightSummary {
  /// The text of summary.md.
  package var markdown: String { SummaryScreen(summary: self, store: nil).text + "\n" }

  /// The same for a terminal, with paths that begin with `store`, and without a final newline.
  package func terminalText(store: String) -> String {
    let root = store.hasSuffix("/") ? String(store.dropLast()) : store
    return SummaryScreen(summary: self, store: root).text
  }
}

/// A night's summary in one screen, as Markdown or for a terminal.
struct SummaryScreen {
  static let height = 40

  let summary: NightSummary
  /// The path of the store for a terminal; nil for Markdown.
  let store: String?

  var text: String {
    let closing = gapLines + footer
    let failing = summary.findings.filter(\.failsNight)
    let others = summary.findings.filter { !$0.failsNight }
    var lines = opening
    // Failing findings leave room for the heading of the others and one line.
    let reserved = closing.count + (others.isEmpty ? 0 : 4)
    lines += section("Failing", failing, room: Self.height - lines.count - reserved)
    lines += section("Other findings", others, room: Self.height - lines.count - closing.count)
    return (lines + closing).joined(separator: "\n")
  }

  private var opening: [String] {
    let night = summary.night
    let shard = night.status.shard.map { ", shard \($0)" } ?? ""
    let title = plain("Night \(night.plan.id)\(shard): \(summary.resultWord)")
    var facts: [String] = [
      Readable.counted(summary.cells.count, "configuration"),
      "took \(Readable.duration(night.status.elapsed))",
    ]
    if summary.canary != .notRun { facts.append("canary \(summary.canary.rawValue)") }
    if summary.retries > 0 { facts.append(Readable.counted(summary.retries, "retry", "retries")) }
    return [
      store == nil ? "# " + title : title, "", plain(summary.headline),
      facts.joined(separator: ", ") + ".",
    ]
  }

  /// As many findings as fit into `room` lines, and the number of the rest.
  private func section(_ title: String, _ findings: [TrackedFinding], room: Int) -> [String] {
    if findings.isEmpty { return [] }
    var lines = heading(title)
    for (index, finding) in findings.enumerated() {
      let item = self.lines(of: finding)
      let rest = findings.count - index
      if lines.count + item.count + (rest > 1 ? 1 : 0) > room {
        let count = Readable.count(rest)
        lines.append(index == 0 ? "- \(count) in summary.json" : "- and \(count) more")
        break
      }
      lines += item
    }
    return lines
  }

  private func lines(of finding: TrackedFinding) -> [String] {
    let words: String = (finding.acceptance == nil ? "" : "accepted, ") + finding.statusText
    let status = store == nil ? "**\(words)**" : words
    let label = Readable.shortened(finding.cell.label, to: 80)
    let subject = plain("\(finding.title) in \(label)")
    var lines = [
      "- \(status): \(subject) (\(code(finding.id)))", "  - " + plain(finding.detailWithAcceptance),
    ]
    guard let sighting = finding.sightings.last else { return lines }
    if let report = report(of: sighting) { lines[1] += "; " + report }
    if finding.failsNight, let command = sighting.record.outcome?.reproduce, !command.isEmpty {
      lines.append("  - " + code(command))
    }
    return lines
  }

  /// A link out of the night's directory would break under `latest`, so it is given as text.
  private func report(of sighting: TrackedFinding.Sighting) -> String? {
    guard let own = sighting.reportInNight, let path = sighting.reportInStore else { return nil }
    if let store { return plain("\(store)/\(path)") }
    guard sighting.night == summary.night.plan.id else { return code(path) }
    return "[report](\(CampaignPage.percentEncoded(own)))"
  }

  private var gapLines: [String] {
    var items = summary.gaps
    let idle = summary.cells.filter { $0.state == .notRun }
    if !idle.isEmpty {
      let labels = Self.firstFew(idle.map(\.cell.label))
      items.append("No finished run in \(Readable.counted(idle.count, "configuration")): \(labels)")
    }
    if items.isEmpty { return [] }
    return heading("Incomplete") + items.map { "- " + plain(Readable.shortened($0, to: 200)) }
  }

  private var footer: [String] {
    var lines = [""]
    for warning in summary.warnings { lines += [plain("Warning: " + warning), ""] }
    let unused = summary.unusedAcceptances.map { entry in
      entry.reason + (entry.isExpired(in: summary.night.plan) ? " (expired)" : "")
    }
    if !unused.isEmpty {
      lines += [plain("Accepted, but matching no finding: \(Self.firstFew(unused))"), ""]
    }
    guard let store else {
      return lines + ["All results: [dashboard](index.html), [summary.json](summary.json)"]
    }
    return lines + [
      plain("Summary:   \(store)/nights/\(summary.night.plan.id)/\(SummaryFiles.markdown)"),
      plain("Dashboard: \(store)/index.html"),
    ]
  }

  private func heading(_ title: String) -> [String] {
    store == nil ? ["", "## " + title, ""] : ["", title + ":"]
  }

  private func plain(_ text: String) -> String {
    store == nil ? MarkdownText.plain(text) : Readable.printable(text)
  }

  private func code(_ text: String) -> String {
    store == nil ? MarkdownText.code(text, inTable: false) : Readable.printable(text)
  }

  /// Labels contain commas, so semicolons separate them.
  private static func firstFew(_ names: [String]) -> String {
    var shown = names.prefix(3).map { Readable.shortened($0, to: 44) }
    if names.count > 3 { shown.append("and \(Readable.count(names.count - 3)) more") }
    return shown.joined(separator: "; ")
  }
}

import Environment
import Judging
import Report

extension NightSummary {
  /// The text of summary.md.
  package var markdown: String { SummaryScreen(summary: self, store: nil).text }

  /// The same for a terminal, with paths that begin with `store`, and without a final newline.
  package func terminalText(store: String) -> String {
    let root = store.hasSuffix("/") ? String(store.dropLast()) : store
    return SummaryScreen(summary: self, store: root).text
  }
}

/// A night's summary as Markdown, or shortened for a terminal.
struct SummaryScreen {
  /// The lines to which a terminal's text is shortened, as long as one finding remains.
  static let height = 70
  private static let maxFindings = 25

  private let summary: NightSummary
  /// The path of the store for a terminal; nil for Markdown.
  private let store: String?
  private let claims: ClaimTable

  init(summary: NightSummary, store: String?) {
    self.summary = summary
    self.store = store
    // A link out of the night's directory would break under `latest`.
    claims = summary.claims { night, record in
      guard night == summary.night.plan.id else { return nil }
      return record.directory.map { RichText.url(ofPath: "runs/\($0)/report.html") }
    }
  }

  /// With as many findings as fit, failing ones first.
  var text: String {
    var shown = min(summary.findings.count, Self.maxFindings)
    guard store != nil else { return document(showing: shown).markdown }
    while true {
      let text = document(showing: shown).text(.unwrapped)
      if shown <= 1 || text.count(where: \.isNewline) < Self.height { return text }
      shown -= 1
    }
  }

  private func document(showing shown: Int) -> Document {
    let night = summary.night
    let shard = night.status.shard.map { ", shard \($0)" } ?? ""
    let rules = summary.rulesWarning == nil ? "" : " under earlier rules"
    let accepted =
      summary.exitCode == 0 && summary.hasAcceptedFindings ? ", with accepted violations" : ""
    let title = "Night \(night.plan.id)\(shard): \(summary.resultWord)\(rules)\(accepted)"
    let failing = FindingGroup.all(of: summary.findings.filter(\.failsNight))
    let others = FindingGroup.all(of: summary.findings.filter { !$0.failsNight })
    let opening: [Block] = [
      .text(summary.headline), .text(summary.tasks), .text(summary.rulesWarning),
    ]
    let crashes = Array(summary.otherCrashes.prefix(store == nil ? 10 : 3))
    let findings = [
      section("Failing", failing, showing: shown), .text(knownBugs(in: failing)), gaps,
      section(
        failing.isEmpty ? "Findings" : "Other findings", others, showing: shown - failing.count),
      .section(
        "Broker crashes", [.list(texts: crashes)]),
    ]
    let tables =
      store == nil
      ? [.section("Claims", claims.blocks)] + claims.comparison.sections
      : claims.terminalBlocks(isBrief: true, isNarrow: false) + claims.comparison.brief(limit: 2)
    let tested =
      summary.comparison.coverageBlocks + [.text(facts), .list(texts: summary.setbacks), changes]
    return Document(
      title, opening: opening + claims.answerBlocks + [.text(summary.comparison.scope)],
      body: findings + tables
        + (store == nil
          ? [.section("What ran", tested)] + summary.comparison.behaviourSections : tested)
        + footer)
  }

  /// A few bugs can cause dozens of findings, which are not all shown.
  private func knownBugs(in failing: [FindingGroup]) -> String? {
    let known = failing.compactMap(\.first.explanation).filter { $0.kind == .knownBug }
    // A finding of several bugs fails until each of them is accepted.
    let names = known.flatMap(\.bugNames).uniqued().sorted().filter {
      !summary.acceptsEverywhere($0)
    }
    guard failing.count > 1, let first = names.first else { return nil }
    return "Known bugs that fail the night: \(names.joined(separator: ", ")). To accept one in all "
      + "cells, add an entry such as {bug: \(first), reason: Known bug} to \"accepted\"."
  }

  private var facts: String {
    var facts: [String] = [
      Readable.counted(summary.cells.count, "matrix cell"),
      "took \(Readable.duration(summary.night.status.elapsed))",
    ]
    if let seeds = summary.night.seedsText { facts.insert(seeds, at: 1) }
    if summary.canary != .notRun { facts.append("canary \(summary.canary.rawValue)") }
    if summary.retries > 0 { facts.append(Readable.counted(summary.retries, "retry", "retries")) }
    return facts.joined(separator: ", ") + "."
  }

  private func section(_ title: String, _ groups: [FindingGroup], showing shown: Int) -> Block {
    var items = groups.prefix(max(0, shown)).map(lines)
    if items.count < groups.count {
      let rest = Readable.count(groups.dropFirst(items.count).flatMap(\.findings).count)
      items.append([.text((items.isEmpty ? rest : "and \(rest) more") + " in the dashboard")])
    }
    return .section(title, [.items(items)])
  }

  private func lines(of group: FindingGroup) -> [RichText] {
    let (finding, advice) = (group.first, FindingAdvice(group, store: store))
    let lead = [advice.consequence, advice.kind.map { $0 + "." }].compactMap(\.self).first
    let sentences = group.findings.map(\.sentence).joined(separator: " ")
    var facts = [RichText.text(finding.occurrence)]
    facts += group.findings.map { .text($0.title + " (") + .code($0.id) + ")" }
    let lines: [RichText?] =
      [(lead.map { RichText.strong($0) + " " } ?? "") + .text(sentences)] + advice.causeLines + [
        RichText(joining: facts, separator: " · "), finding.sightings.last.flatMap(report),
        .text(advice.instruction),
      ]
    let interim = advice.interimAcceptance.map {
      [RichText.text($0.instruction)] + $0.entries.map(RichText.code)
    }
    return lines.compactMap(\.self) + advice.commands.map(RichText.code) + (interim ?? [])
  }

  /// A link out of the night's directory would break under `latest`, so it is given as text.
  private func report(of sighting: TrackedFinding.Sighting) -> RichText? {
    guard let own = sighting.reportInNight, let path = sighting.reportInStore else { return nil }
    if let store { return .text("\(store)/\(path)") }
    guard sighting.night == summary.night.plan.id else { return .code(path) }
    return .link("report", to: RichText.url(ofPath: own))
  }

  private var gaps: Block {
    var items = summary.gaps
    let idle = summary.cells.filter { $0.state == .notRun }
    if !idle.isEmpty {
      let labels = Self.firstFew(idle.map(\.cell.label))
      items.append("No finished run in \(Readable.counted(idle.count, "matrix cell")): \(labels)")
    }
    return .section("Incomplete", [.list(texts: items.map { Readable.shortened($0, to: 900) })])
  }

  /// The canary runs on the embedded broker, so its changes say nothing about the tested system.
  private var changes: Block {
    let records = summary.night.records.filter { $0.run.purpose != .canary }
    return .text(ChangeList(changes: records.flatMap { $0.outcome?.changes ?? [] }).sentence)
  }

  private var footer: [Block] {
    var blocks = summary.allWarnings.map { Block.text("Warning: " + $0) }
    let unused = summary.unusedAcceptances.map { entry in
      (entry.bug ?? entry.reason) + (entry.isExpired(in: summary.night.plan) ? " (expired)" : "")
    }
    if !unused.isEmpty {
      blocks.append(.text("Accepted, but matching no finding: \(Self.firstFew(unused))"))
    }
    guard let store else {
      let links: [RichText] = [
        .link("dashboard", to: "index.html"), .link("summary.json", to: "summary.json"),
      ]
      return blocks + [
        .paragraph(.text("All results: ") + RichText(joining: links, separator: ", "))
      ]
    }
    return blocks + [
      .text("Summary:   \(store)/nights/\(summary.night.plan.id)/\(SummaryFiles.markdown)"),
      .text("Dashboard: \(store)/index.html"),
    ]
  }

  /// Labels contain commas, so semicolons separate them.
  private static func firstFew(_ names: [String]) -> String {
    var shown = names.prefix(3).map { Readable.shortened($0, to: 44) }
    if names.count > 3 { shown.append("and \(Readable.count(names.count - 3)) more") }
    return shown.joined(separator: "; ")
  }
}

extension Night {
  /// The seeds of its rounds, such as `seed 7` or `seeds 7, 8, 9 and 2 more`; nil if it has none.
  var seedsText: String? {
    let cells = Set(plan.cells.filter(\.isOfMatrix).map(\.id))
    let runs = countedRuns.map(\.run).filter { $0.purpose == .fresh && cells.contains($0.cell) }
    let seeds = runs.map(\.seed).uniqued().sorted()
    if seeds.isEmpty { return nil }
    let shown = seeds.prefix(3).map { String($0) }.joined(separator: ", ")
    let rest = seeds.count > 3 ? " and \(Readable.count(seeds.count - 3)) more" : ""
    return (seeds.count == 1 ? "seed " : "seeds ") + shown + rest
  }
}

import Judging
import Report

/// A night's answer, with which both the index and the night's page open.
struct NightOverview {
  /// What the status filter offers on those pages.
  private static let statuses: [String] =
    NightSummary.CellTally.State.allCases.map(\.rawValue)
    + TrackedFinding.Status.allCases.map(\.rawValue)

  /// With more findings than this, they follow the table of claims and the filter.
  private static let maxUnfilteredCards = 5
  /// More would push the table of claims off the first screens.
  private static let maxOpeningCrashes = 2

  let summary: NightSummary
  let claims: ClaimTable

  /// `link` leads from either page to the other.
  func markup(link: Markup, cards: [Markup]) -> Markup {
    let findings =
      cards.isEmpty ? Markup() : DashboardPage.section("Findings", id: "findings", cards)
    let filter = DashboardPage.filter(statuses: Self.statuses)
    if isRunning { return header(link: link) + findings + filter }
    let comparison = summary.comparison
    let crashes = summary.otherCrashes
    let hasManyCrashes = crashes.count > Self.maxOpeningCrashes
    let pointer = "Broker processes also crashed; see \"Broker crashes\" below."
    let gaps = (hasTasks ? summary.gaps : []) + (hasManyCrashes ? [pointer] : crashes)
    let answers =
      claims.answerBlocks + [.note(.text(comparison.scope ?? ""))]
      + gaps.map { .paragraph(.text($0).toned(.doubtful)) }
    let table = Block.section("Claims", id: "claims", claims.blocks + comparison.coverageBlocks)
    let setbacks = summary.setbacks.map { Block.note(.text($0)) }
    let listed: [Block] =
      hasManyCrashes ? [.section("Broker crashes", [.list(texts: crashes)])] : []
    let rest =
      (listed + claims.comparison.sections + comparison.behaviourSections + setbacks).markup()
      + counts
    let parts =
      cards.count > Self.maxUnfilteredCards
      ? [[table].markup(), filter, findings, rest] : [findings, [table].markup(), rest, filter]
    return header(link: link) + .tag("div", ["class": "comparison"], answers.markup())
      + Markup(joining: parts)
  }

  private func header(link: Markup) -> Markup {
    let night = summary.night
    let started = Readable.time(unixNanoseconds: Int64(night.plan.started) &* 1_000_000_000)
    let elapsed = Readable.duration(night.status.elapsed)
    var facts: [String] = ["Stoat nightly", "started \(started)"]
    if !isRunning { facts.append("took \(elapsed)") }
    if let seeds = night.seedsText { facts.append(seeds) }
    if let shard = night.status.shard { facts.append("shard " + shard.description) }
    let eyebrow = Markup(facts.joined(separator: " · "))
    let title: String = "Night " + night.plan.id.description
    let warnings = summary.allWarnings.map { DashboardPage.paragraph($0, style: "doubtful") }
    return Markup.tag(
      "header", [:], Markup.tag("p", ["class": "eyebrow"], eyebrow, link),
      Markup.tag("h1", [:], Markup(title)), [verdict].markup(), Markup(joining: warnings))
  }

  /// The counts and gaps of such a night would be outdated; the page's script shows its progress.
  private var isRunning: Bool { summary.night.status.phase == .running }

  /// If so, the gaps follow the findings, so that the first screen shows what to do.
  private var hasTasks: Bool { !isRunning && summary.findings.contains(where: \.failsNight) }

  private var verdict: Block {
    if isRunning { return .banner("This night has not ended, and has no result yet.", .plain, []) }
    let doubts = (hasTasks ? [] : summary.gaps) + [summary.rulesWarning].compactMap(\.self)
    let isPass = summary.exitCode == 0 && doubts.isEmpty && claims.violations.isEmpty
    let tone: Tone = isPass ? .good : summary.exitCode == 1 ? .bad : .doubtful
    let lines = [summary.tasks, summary.comparison.disclaimer].compactMap(\.self) + doubts
    return .banner(summary.headline, tone, lines.map(RichText.text))
  }

  private var counts: Markup {
    if isRunning { return Markup() }
    let finished = Readable.count(total(\.finished)) + " of " + Readable.count(total(\.planned))
    let canaryTone: String =
      switch summary.canary {
      case .detected: "good"
      case .missed: "bad"
      case .notRun: "faint"
      }
    let tiles: [Markup] = [
      tile("Runs finished", finished),
      count("Failing", total(\.failing), tone: "bad"),
      count("Inconclusive", total(\.inconclusive), tone: "doubtful"),
      count("Errors", total(\.errors), tone: "doubtful"),
      count("Not run", total(\.notRun), tone: "doubtful"),
      count("Retries", summary.retries, tone: "doubtful"),
      tile("Canary", DashboardPage.words(summary.canary.rawValue), tone: canaryTone),
      tile("Exit code", String(summary.exitCode)),
    ]
    return Markup.tag("dl", ["class": "counts"], joining: tiles)
  }

  private func total(_ field: KeyPath<NightSummary.CellTally, Int>) -> Int {
    summary.cells.reduce(0) { $0 + $1[keyPath: field] }
  }

  private func count(_ name: String, _ count: Int, tone: String) -> Markup {
    tile(name, Readable.count(count), tone: count > 0 ? tone : nil)
  }

  private func tile(_ name: String, _ value: String, tone: String? = nil) -> Markup {
    Markup.tag(
      "div", [:], Markup.tag("dt", [:], Markup(name)),
      Markup.tag("dd", ["class": tone], Markup(value)))
  }
}

extension NightSummary.CellTally.State {
  /// Tells the states apart without colour.
  var symbol: String {
    switch self {
    case .failing: "✗"
    case .notRun: "○"
    case .incomplete: "?"
    case .accepted: "≈"
    case .passed: "✓"
    }
  }

  var badge: Markup {
    DashboardPage.badge(symbol + " " + DashboardPage.words(rawValue), style: rawValue)
  }
}

extension Cell {
  /// The options, such as `scenario: kill-leader · nodes: 5`.
  var settingsLine: String {
    settings.map { "\($0.name): \($0.value)" }.joined(separator: " · ")
  }

  /// What the text filter searches.
  var searchTerms: [String] { [label, id.description, settingsLine] }

  /// Of its runs on a night's page.
  var anchor: String { "cell-\(id)" }
}

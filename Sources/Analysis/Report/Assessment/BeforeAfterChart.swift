import Environment
import Harness
import Judging
import Operations

/// Lost messages and the longest outage of each queue type, with a row for each kind of fault.
struct BeforeAfterChart {
  /// What a scenario does, for a reader who does not know the scenarios.
  enum FaultClass: String, CaseIterable {
    case partition = "Network partition"
    case pause = "Frozen node"
    case restart = "Node crash or restart"
    case allNodes = "All nodes crash"
    case mirroring = "Crash before mirrors are in sync"
    case network = "Slow or reset connections"
    case other = "Other faults"

    init(_ scenario: AssessedScenario) {
      let steps = scenario.results.flatMap(\.run.schedule.steps)
      let kinds = steps.compactMap { FaultKind(rawValue: $0.name) }
      func has(_ wanted: [FaultKind]) -> Bool { kinds.contains(where: wanted.contains) }
      self =
        if has([.setMirroring]) {
          .mirroring
        } else if has(MoveEvidence.partitions) {
          .partition
        } else if has([.pause]) {
          .pause
        } else if scenario.plan?.killsAllNodes == true {
          .allNodes
        } else if has([.kill, .stop, .restart]) {
          .restart
        } else if has([.slowLinks, .resetClients, .cutClients]) {
          .network
        } else {
          .other
        }
    }
  }

  /// One queue type under one kind of fault.
  struct Figures: Hashable {
    /// The sum over the scenarios; nil if it is unknown.
    var lost: Int?
    /// The worst of any queue.
    var outage: MeasureValue?

    var outageTime: Duration { if case .duration(let time)? = outage { time } else { .zero } }
    var lostText: String { lost.map(Readable.count) ?? "unknown" }
    var outageText: String { Readable.figure(outage) }
  }

  private static let caption = "Before and after the move"
  private static let measures = ["Confirmed messages lost", "Longest outage"]

  private let kinds: [QueueKind]
  private let names: [String]
  /// Figures for each queue type; nil if the type did not meet these faults.
  let rows: [(fault: FaultClass, figures: [Figures?])]

  init(_ assessment: Assessment) {
    let faults = assessment.measured.filter { $0.role == .fault }
    let kinds = assessment.kinds
    self.kinds = kinds
    names = kinds.map { kind in
      let version = assessment.versions.count > 1 ? assessment.version(of: kind) : nil
      return (kind.usesMajority ? "After: " : "Before: ") + kind.displayName
        + (version.map { " on " + $0 } ?? "")
    }
    let outage = MeasureCatalogue.measure(.longestUnavailability)
    rows = FaultClass.allCases.compactMap { fault in
      let scenarios = faults.filter { FaultClass($0) == fault }
      if scenarios.isEmpty { return nil }
      let figures = kinds.map { kind -> Figures? in
        let covering = scenarios.filter { $0.covers(kind) }
        if covering.isEmpty { return nil }
        let known = covering.compactMap { $0.lost(kind) }
        let lost = known.reduce(0, +)
        var all = covering[0]
        all.results = covering.flatMap(\.results)
        return Figures(
          lost: lost > 0 || known.count == covering.count ? lost : nil,
          outage: all.pooled(kind).figure(of: outage))
      }
      return (fault, figures)
    }
  }

  var block: Block {
    if rows.isEmpty { return .text(nil) }
    let cells = rows.flatMap { row in
      zip(names, row.figures).compactMap { name, figures in
        figures.map { [row.fault.rawValue, name, $0.lostText, $0.outageText] }
      }
    }
    let columns: [DataTable.Column] =
      ["fault", "queues"] + Self.measures.map { .figure($0.lowercased()) }
    return .page(
      [.drawing(markup)], otherwise: [.table(DataTable(Self.caption, columns, texts: cells))])
  }

  /// A table with bars in its cells, so that its labels wrap on a phone and can be read aloud.
  private var markup: Markup {
    let all = rows.flatMap(\.figures).compactMap(\.self)
    let mostLost = Double(max(1, all.compactMap(\.lost).max() ?? 0))
    let longest = max(.milliseconds(1), all.map(\.outageTime).max() ?? .zero)
    let body = rows.map { row in
      Markup.tag(
        "tr", [:], .tag("th", ["scope": "row"], Markup(row.fault.rawValue)),
        bars(row.figures) { (Double($0.lost ?? 0) / mostLost, $0.lostText) },
        bars(row.figures) { ($0.outageTime / longest, $0.outageText) })
    }
    let head = Self.measures.map { Markup.tag("th", ["scope": "col"], Markup($0)) }
    let key = zip(kinds, names).map { kind, name in
      Markup.tag("span", [:], .tag("i", ["class": kind.rawValue]), Markup(name))
    }
    let caption = Markup.tag(
      "caption", [:], joining: [.tag("span", ["class": "hidden"], Markup(Self.caption))] + key)
    return .tag(
      "table", ["class": "bars"], caption,
      .tag("thead", [:], .tag("tr", [:], joining: [.tag("td")] + head)),
      .tag("tbody", [:], joining: body))
  }

  private func bars(_ row: [Figures?], _ value: (Figures) -> (share: Double, text: String))
    -> Markup
  {
    let bars = zip(kinds, row).compactMap { kind, figures -> Markup? in
      guard let (share, text) = figures.map(value) else { return nil }
      return .tag(
        "div", ["title": kind.displayName],
        .tag("i", ["class": kind.rawValue, "style": "--share:\(Int((share * 100).rounded()))"]),
        .tag("span", ["class": "hidden"], "\(kind.displayName): "), Markup(text))
    }
    return .tag("td", [:], joining: bars)
  }

  static let sheet = Markup(
    trusted: """
      <style>
      table.bars { table-layout: fixed; margin: 0 0 .75rem; line-height: 1.2; }
      table.bars caption { color: var(--ink); padding: 0; }
      table.bars caption span { display: inline-block; margin-right: 1rem; }
      table.bars thead td { width: 22%; border-bottom-width: 2px; }
      table.bars th, table.bars td { padding: .25rem .5rem .25rem 0; }
      table.bars tbody th { vertical-align: middle; }
      table.bars td div { position: relative; font-size: .8rem; line-height: 1.1;
        white-space: nowrap; font-variant-numeric: tabular-nums; }
      table.bars i { display: inline-block; width: .7rem; height: .65rem; margin-right: .35rem;
        background: var(--good); }
      table.bars td i { width: calc(3px + (100% - 3.6rem) * var(--share) / 100); }
      table.bars i.plain { background: var(--third); opacity: .6; }
      table.bars i.mirrored { background: var(--second); }
      table.bars i.quorum { background: var(--first); }
      @media (max-width: 40rem) {
        table.bars, table.bars caption { font-size: .75rem; }
        table.bars thead td { width: 27%; }
        table.bars td { padding-block: .15rem; }
        table.bars td div { font-size: .72rem; }
      }
      </style>
      """)
}

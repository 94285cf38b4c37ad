import Environment
import Checkers
import Harness
import Judging
import Operations

/// A table over many runs with what is needed to read it, as plain text for any format.
struct CampaignSection: Hashable, Sendable {
  /// Its heading.
  var title: String
  /// What it shows, and how to read it.
  var intro: String
  var headings: [String]
  /// Where the right-aligned figures begin.
  var figuresFrom: Int
  var rows: [[String]]
}

extension CampaignSection {
  /// Runs of one schedule that were not started for the same reason share a row.
  init(_ unfinished: [UnfinishedRun]) {
    let groups = unfinished.grouped { [$0.schedule, $0.state.rawValue, $0.reason, $0.directory] }
    let rows = groups.map { runs -> [String] in
      [
        runs[0].schedule, Self.ranges(runs.map(\.seed)), runs[0].state.rawValue, runs[0].reason,
        runs[0].directory ?? Readable.absent, Readable.count(runs.count),
      ]
    }
    self.init(
      title: "Unfinished runs", intro: "They have no results, so no figure includes them.",
      headings: ["scenario", "seeds", "state", "reason", "directory", "runs"], figuresFrom: 5,
      rows: rows)
  }

  /// Seeds as `--seeds` takes them: `2..4,7`.
  private static func ranges(_ seeds: [UInt64]) -> String {
    var spans: [(first: UInt64, last: UInt64)] = []
    for seed in Set(seeds).sorted() {
      if let last = spans.last?.last, seed - last == 1 {
        spans[spans.count - 1].last = seed
      } else {
        spans.append((first: seed, last: seed))
      }
    }
    let texts = spans.map { span -> String in
      span.first == span.last ? "\(span.first)" : "\(span.first)..\(span.last)"
    }
    return texts.joined(separator: ",")
  }

  var block: Block {
    let columns: [DataTable.Column] = headings.enumerated().map {
      $0 < figuresFrom ? .label($1) : .figure($1)
    }
    return .section(title, [.text(intro), .table(DataTable(title, columns, texts: rows))])
  }
}

extension CampaignSummary {
  /// The statistics; those without rows are left out.
  var sections: [CampaignSection] {
    [pairings, lossRates, repeats].filter { !$0.rows.isEmpty }
  }

  /// The runs without results; nil if there are none.
  var unfinishedSection: CampaignSection? {
    if unfinished.isEmpty { return nil }
    return CampaignSection(unfinished)
  }

  /// The kinds side by side: in how many runs one of two violated what the other one kept.
  private var pairings: CampaignSection {
    let isPooled = cohorts.count { !$0.faults.isEmpty } == 1
    let scopes = faults.map(Optional.some) + (faults.count > 1 && isPooled ? [nil] : [])
    let rows = scopes.flatMap { fault in
      pairs.compactMap { pair -> [String]? in
        let comparison = comparison(.atLeastOnce, pair, under: fault)
        let differs = comparison.onlyFirst + comparison.onlySecond > 0
        guard comparison.runs > 0, differs || fault == nil || faults.count == 1 else { return nil }
        let types = "\(pair.first.displayName) and \(pair.second.displayName)"
        return [fault ?? "all with faults", types]
          + [
            comparison.runs, comparison.onlyFirst, comparison.onlySecond, comparison.both,
            comparison.neither,
          ].map(Readable.count) + [Readable.probability(comparison.pValue)]
      }
    }
    return CampaignSection(
      title: "At-least-once: queue types compared in the same runs",
      intro: "A pair is one run: both queues in one cluster, under the same operations and faults. "
        + "p is the probability of a difference at least as large if there were none (McNemar, "
        + "exact, two-sided); with fewer than six runs that differ it cannot fall below 0.05. "
        + "Scenarios in which no two queue types differ are omitted.",
      headings: [
        "scenario", "queue types", "runs", "only the first lost", "only the second lost", "both",
        "neither", "p",
      ],
      figuresFrom: 2, rows: rows)
  }

  /// Which share of the confirmed messages was lost.
  private var lossRates: CampaignSection {
    let rows = faults.flatMap { fault in
      kinds.compactMap { kind -> [String]? in
        let runs = losses(kind, under: fault)
        guard let rate = LossRate.rate(of: runs), rate > 0 else { return nil }
        return [
          fault, kind.displayName, Readable.count(runs.count),
          Readable.count(runs.reduce(0) { $0 + $1.lost }),
          Readable.count(runs.reduce(0) { $0 + $1.confirmed }), Readable.share(rate),
          Self.words(LossRate.interval(of: runs)),
        ]
      } + pairs.compactMap { difference($0, under: fault) }
    }
    return CampaignSection(
      title: "Loss rate of confirmed messages",
      intro: "Intervals resample whole runs (95 %, percentile bootstrap), since the losses of one "
        + "run are correlated. An interval needs two runs; with fewer than six it is little more "
        + "than the range. Queue types without losses are omitted.",
      headings: ["scenario", "queue type", "runs", "lost", "confirmed", "rate", "interval"],
      figuresFrom: 2, rows: rows)
  }

  /// How much of what repeats of a plan lost is the same.
  private var repeats: CampaignSection {
    CampaignSection(
      title: "Repeated runs of one plan",
      intro: "Runs with the same seed have the same operations and faults, but the cluster's "
        + "timing differs. A message that is lost in only some of them depends on that timing.",
      headings: ["scenario", "seed", "queue type", "lost", "in every run", "in any run"],
      figuresFrom: 3,
      rows: repeatedLosses.map { losses in
        [
          losses.schedule, String(losses.seed), losses.kind.displayName,
          losses.lost.map(Readable.count).joined(separator: " · "),
          losses.inEach.map(Readable.count) ?? Readable.absent,
          losses.inAny.map(Readable.count) ?? Readable.absent,
        ]
      })
  }

  /// By how much one kind lost more than the other one; nil where both lost nothing.
  private func difference(
    _ pair: (first: QueueKind, second: QueueKind), under fault: String
  ) -> [String]? {
    let runs = losses(pair, under: fault)
    guard let first = LossRate.rate(of: runs.map(\.first)),
      let second = LossRate.rate(of: runs.map(\.second)), first > 0 || second > 0
    else { return nil }
    return [
      fault, "\(pair.first.displayName) minus \(pair.second.displayName)",
      Readable.count(runs.count), "", "", Readable.share(first - second),
      Self.words(LossRate.interval(ofDifference: runs)),
    ]
  }

  private static func words(_ interval: ClosedRange<Double>?) -> String {
    guard let interval else { return Readable.absent }
    return "\(Readable.share(interval.lowerBound)) to \(Readable.share(interval.upperBound))"
  }
}

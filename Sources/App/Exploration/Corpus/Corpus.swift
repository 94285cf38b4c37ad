import Environment
import Judging
import Scenarios

/// The drafts that reached new situations or showed findings, and the coverage so far.
struct Corpus: Hashable, Sendable {
  /// A draft that was the first to reach something.
  struct Entry: Hashable, Sendable {
    /// The number of the run that added it.
    var id: Int
    var draft: ScenarioDraft
    /// Some of the features that it added.
    var features: [String]
    /// Grows with each mutation, and faster if that only repeats a finding or is inconclusive.
    var uses = 0
  }

  /// The run that first showed a finding. Later searches repeat it.
  struct Regression: Hashable, Sendable {
    var signature: FindingSignature
    var draft: ScenarioDraft
    var seed: UInt64
    /// The consecutive retests that did not show the finding.
    var cleanRetests = 0
  }

  static let entryLimit = 500
  static let featureLimit = 50_000
  static let regressionLimit = 50
  /// A regression is dropped after this many clean retests.
  static let retestLimit = 10
  private static let featuresPerEntry = 8

  /// The runs that were planned so far. A resumed search continues their numbering.
  var runs = 0
  /// For each situation and bucket of its count, the number of runs that reached it.
  var coverage: [String: Int] = [:]
  var entries: [Entry] = []
  var regressions: [Regression] = []

  /// Counts the features of a run, and keeps its draft if one of them is new.
  mutating func add(_ draft: ScenarioDraft, id: Int, features: [String]) {
    var new: [String] = []
    for feature in features {
      if let count = coverage[feature] {
        coverage[feature] = count + 1
      } else if coverage.count < Self.featureLimit {
        coverage[feature] = 1
        new.append(feature)
      }
    }
    if new.isEmpty { return }
    if entries.count >= Self.entryLimit {
      let costs = entries.map { cost(of: $0) }
      if let worst = costs.indices.max(by: { costs[$0] < costs[$1] }) { entries.remove(at: worst) }
    }
    entries.append(Entry(id: id, draft: draft, features: Array(new.prefix(Self.featuresPerEntry))))
  }

  /// The best of three random entries, of which there must be at least one.
  mutating func pick(using random: inout SeededGenerator) -> Entry {
    var best = random.index(of: entries.count)
    for _ in 0..<2 {
      let other = random.index(of: entries.count)
      if cost(of: entries[other]) < cost(of: entries[best]) { best = other }
    }
    entries[best].uses += 1
    return entries[best]
  }

  /// Makes an entry less likely to be picked, and more likely to be evicted.
  mutating func penalize(_ id: Int) {
    if let index = entries.firstIndex(where: { $0.id == id }) { entries[index].uses += 8 }
  }

  /// Replaces the regression with the same cause, or the oldest one if there are too many.
  mutating func remember(_ regression: Regression) {
    regressions.removeAll { $0.signature.hasSameCause(as: regression.signature) }
    regressions = Array((regressions + [regression]).suffix(Self.regressionLimit))
  }

  /// Counts a conclusive retest, and returns the signatures that it no longer shows.
  mutating func retested(seed: UInt64, result: TrialResult) -> [FindingSignature] {
    var cleared: [FindingSignature] = []
    for index in regressions.indices where regressions[index].seed == seed {
      let isShown = result.shows(regressions[index].signature)
      regressions[index].cleanRetests = isShown ? 0 : regressions[index].cleanRetests + 1
      if !isShown { cleared.append(regressions[index].signature) }
    }
    regressions.removeAll { $0.cleanRetests >= Self.retestLimit }
    return cleared
  }

  /// Low for an entry that has a rare feature and has seldom been mutated.
  private func cost(of entry: Entry) -> Double {
    let rarest = entry.features.compactMap { coverage[$0] }.min() ?? 1
    return Double(rarest) * Double(1 + entry.uses)
  }
}

import Coverage
import Harness
import Judging

/// The counts of a search.
package struct SearchTally: Sendable {
  private static let reasonLimit = 50

  package private(set) var runs = 0
  /// Including the runs that ended with an error.
  package private(set) var inconclusive = 0
  package private(set) var errors = 0
  /// The verified faults on real nodes, and the sum of the queues that each met.
  private(set) var faults = (verified: 0, queuesMet: 0)
  /// How many of them met any traffic, by name.
  private(set) var faultsWithTraffic: [String: Int] = [:]
  /// The runs with findings that also left something undecided, and the first reason.
  private var undecided: (runs: Int, reason: String)?
  /// Broker and version; empty until a run has finished.
  private(set) var system = ""
  /// The number of runs, by queue type and guarantee.
  private(set) var documented: [String: Int] = [:]
  /// The number of runs that reached each situation.
  private(set) var situations: [SituationName: Int] = [:]
  /// For reasons that differ only in their numbers: the first one, and the number of runs.
  private var reasonCounts: [String: (example: String, runs: Int)] = [:]

  package var conclusive: Int { runs - inconclusive }

  /// Whether too few runs were conclusive for the search to pass.
  package var isInconclusive: Bool { conclusive == 0 || inconclusive > conclusive }

  /// Why runs were inconclusive, the most frequent reason first.
  var reasons: [(example: String, runs: Int)] {
    reasonCounts.values.sorted { ($1.runs, $0.example) < ($0.runs, $1.example) }
  }

  package var commonestReason: String? { reasons.first?.example }

  /// Why the search would be no pass even if all its findings were accepted; nil if it would.
  package var shortfall: String? {
    let open = inconclusive + (undecided?.runs ?? 0)
    guard open * 2 > runs, let reason = undecided?.reason ?? commonestReason else { return nil }
    return "\(open) of \(runs) runs of the search were inconclusive, such as: \(reason)"
  }

  mutating func add(_ result: DraftResult) {
    runs += 1
    faults.verified += result.verifiedFaults.count
    for (name, queuesMet) in result.verifiedFaults where queuesMet > 0 {
      faults.queuesMet += queuesMet
      faultsWithTraffic[name, default: 0] += 1
    }
    if system.isEmpty { system = result.system }
    if result.error != nil { errors += 1 }
    for text in Set(result.documented.map(\.withoutCrashSite.text)) {
      documented[text, default: 0] += 1
    }
    for situation in result.situations.reached { situations[situation, default: 0] += 1 }
    if result.inconclusive == nil, let doubt = result.doubt {
      undecided = ((undecided?.runs ?? 0) + 1, undecided?.reason ?? doubt)
    }
    guard let reason = result.inconclusive else { return }
    inconclusive += 1
    let key = reason.filter { !$0.isNumber }
    guard reasonCounts[key] != nil || reasonCounts.count < Self.reasonLimit else { return }
    reasonCounts[key, default: (example: reason, runs: 0)].runs += 1
  }
}

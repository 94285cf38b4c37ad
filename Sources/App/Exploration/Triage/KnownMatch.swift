import Harness
import Judging

/// The bugs of the track record that fit a finding's symptom, crash site, version and run. A match
/// is a lead: only a run on a fixed version can support it.
struct KnownMatch: Hashable, Sendable {
  /// The most specific first.
  let bugs: [KnownBug]
  /// The part of the finding that none of them explains.
  private var unexplained: String?
  /// The bugs that would fit if the order of events did not matter.
  var leads: [KnownBug] = []

  init(_ finding: TrialFinding, version: String, holds: (KnownBug.Condition) -> Bool) {
    // A bad return value has no broker frame, so only the reason identifies it.
    let sites = [finding.signature.crashSite, finding.crash?.frame, finding.crash?.reason]
      .compactMap(\.self)
    let matching = (KnownBug.all + KnownBug.foundBySearch).filter { bug in
      guard bug.affects(version), bug.conditions.allSatisfy(holds) else { return false }
      if let site = bug.crashSite { return sites.contains { $0.contains(site) } }
      // Bindings are the same for all queue types.
      let fitsType =
        bug.symptoms == [.routing] || [nil, bug.queueType].contains(finding.signature.queueType)
      // A stall or a partition does not explain a loss beside it.
      return fitsType
        && (bug.symptoms + bug.consequences).contains { symptom in
          finding.symptom.guarantee == symptom.rawValue
            || (finding.isOnlyStall && finding.others.contains(symptom.rawValue))
        }
    }
    func rank(_ bug: KnownBug) -> Int { bug.crashSite == nil ? bug.conditions.count : .max }
    bugs = matching.sorted { rank($0) > rank($1) }
    if !sites.isEmpty, matching.allSatisfy({ $0.crashSite == nil }) {
      unexplained = "The crash"
    } else if !finding.isOnlyCrash, matching.allSatisfy({ $0.crashSite != nil }) {
      unexplained = "The violation of " + finding.symptom.guarantee
    } else if finding.signatures.contains(where: { $0.guarantee == Guarantee.integrity.rawValue }) {
      unexplained = "The violation of " + Guarantee.integrity.rawValue
    }
  }

  /// Whether known bugs explain all of the finding.
  var isComplete: Bool { !bugs.isEmpty && unexplained == nil }

  mutating func exclude(queues: [String]) {
    if isComplete, !queues.isEmpty {
      unexplained = "The failure of " + queues.joined(separator: ", ")
    }
  }

  var text: String {
    if bugs.isEmpty {
      let lead = leads.first.map { " It resembles \($0.reference), but not in its timing." }
      return "Track record: no known match." + (lead ?? "")
    }
    return "Track record: matches " + bugs.map(\.reference).joined(separator: "; or ")
      + (unexplained.map { ". \($0) has no known match." } ?? ".")
  }
}

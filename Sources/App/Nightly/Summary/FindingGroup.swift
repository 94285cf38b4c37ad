import Diagnosis
import Harness
import Exploration
import Judging

/// The findings that one cause produced in one run. They share their next step.
struct FindingGroup {
  /// A loss comes first, then a broken rule of Raft.
  private(set) var findings: [TrackedFinding]

  var first: TrackedFinding { findings[0] }

  /// In the order of their first findings.
  static func all(of findings: [TrackedFinding]) -> [FindingGroup] {
    var groups: [FindingGroup] = []
    var places: [Cause: Int] = [:]
    for finding in findings {
      let cause = Cause(finding)
      if let place = cause.flatMap({ places[$0] }) {
        let position = groups[place].findings.count { rank(of: $0) <= rank(of: finding) }
        groups[place].findings.insert(finding, at: position)
      } else {
        if let cause { places[cause] = groups.count }
        groups.append(FindingGroup(findings: [finding]))
      }
    }
    return groups
  }

  private static func rank(of finding: TrackedFinding) -> Int {
    if finding.signature.isLoss { return 0 }
    return finding.signature.guarantee == Guarantee.stateMachineSafety.rawValue ? 1 : 2
  }

  private struct Cause: Hashable {
    /// Without what differs between the symptoms of one cause.
    private var explanation: FindingExplanation
    /// What a summary says only once for the group.
    private let facts: [String?]

    /// Nil if nothing relates the finding to others.
    init?(_ finding: TrackedFinding) {
      guard let found = finding.explanation,
        found.kind != .unexplained || found.selector ?? found.lead != nil
      else {
        return nil
      }
      explanation = found
      (explanation.sentence, explanation.queues) = ("", [])
      explanation.signature = FindingSignature(queueType: found.signature.queueType, guarantee: "")
      facts = [
        finding.sightings.last?.directoryInStore, finding.status.rawValue, finding.acceptance,
        finding.expiredAcceptance,
      ]
    }
  }
}

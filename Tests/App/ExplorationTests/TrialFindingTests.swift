import Judging
import Operations
import Report
import Testing

@testable import Exploration

/// Violations are grouped into one finding per cause.
@Suite struct TrialFindingTests {
  private func violation(
    _ queue: String, _ guarantee: String, _ kind: QueueKind = .quorum, site: String? = nil
  ) -> SignedViolation {
    let signature = FindingSignature(queueType: kind, guarantee: guarantee, crashSite: site)
    return SignedViolation(signature, queue: queue, detail: guarantee)
  }

  @Test func oneQueueHasOneFinding() throws {
    let guarantees = ["eventual-drain", "at-least-once", "replicas-agree", "progress", "prefetch"]
    let findings = TrialFinding.grouping(guarantees.map { violation("a", $0) })
    #expect(findings.map(\.signature.guarantee) == ["replicas-agree"])
    let finding = try #require(findings.first)
    #expect(finding.others == ["at-least-once", "prefetch", "eventual-drain", "progress"])
    #expect(finding.shows(FindingSignature(queueType: .quorum, guarantee: "progress")))
    #expect(!finding.shows(FindingSignature(queueType: .plain, guarantee: "progress")))
  }

  @Test func queuesAreMergedOnlyIfTheirCauseIsTheSame() {
    let findings = TrialFinding.grouping([
      violation("a", "at-least-once", site: "m:f/1"), violation("b", "progress", site: "m:f/1"),
      violation("c", "at-least-once"), violation("d", "at-least-once", site: "m:g/2"),
      violation("e", "at-least-once", .plain), violation("f", "at-least-once"),
    ])
    #expect(findings.map(\.queues) == [["a", "b"], ["c", "f"], ["d"], ["e"]])
  }

  @Test func aClusterThatDoesNotRecoverIsOneFinding() {
    let findings = TrialFinding.grouping([
      violation("a", "progress"), violation("a", "cluster-recovers"),
      violation("b", "cluster-recovers", .mirrored),
      violation("c", "cluster-recovers", .plain, site: "m:f/1"),
    ])
    #expect(findings.map(\.signature.text) == ["cluster-recovers"])
  }
}

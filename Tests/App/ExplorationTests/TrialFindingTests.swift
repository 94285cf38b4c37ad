import Planning
import Harness
import Judging
import Operations
import Report
import Scenarios
import Testing

@testable import Diagnosis
@testable import Exploration

/// Violations are grouped into one finding per cause.
@Suite struct TrialFindingTests {
  private func violation(
    _ queue: String, _ guarantee: String, _ kind: QueueKind = .quorum, site: String? = nil
  ) -> RunFinding {
    let signature = FindingSignature(queueType: kind, guarantee: guarantee, crashSite: site)
    return RunFinding(signature, queue: queue, detail: guarantee)
  }

  @Test(arguments: [Guarantee.cleanLogs, .replicasAgree, .noOrphans], [true, false])
  func theScenarioOfAFindingCountsItsViolation(guarantee: Guarantee, isGenerated: Bool) throws {
    var draft = ScenarioDraft(
      name: "found", summary: "A finding.", groups: [QueueGroup(id: 0, kinds: [.quorum])],
      load: .seconds(5))
    draft.claimsLiveness = isGenerated
    let signature = FindingSignature(queueType: .quorum, guarantee: guarantee.rawValue)
    let failing = draft.failing(on: signature)
    let written = try ScenarioDraft(yaml: failing.yaml, file: "finding-1.yaml")
    let queue = try #require(try written.plan(seed: 1).queues.first)
    #expect(queue.requirements.concern(guarantee))
    #expect((failing == draft) == (isGenerated && guarantee != .cleanLogs))
    let finding = ExploredFinding(
      first: TrialFinding(signature, detail: ""), draft: draft, seed: 1, sharesRun: false,
      firstRun: 1, firstSeen: SearchTime(), directory: "run")
    let option = guarantee == .cleanLogs ? " --require clean-logs" : ""
    #expect(finding.rerunCommand == "stoat replay run" + option)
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

import Checkers
import Environment
import Harness
import Judging
import Operations
@testable import Stories
import Testing

@Suite struct DiskSpaceTests {
  private static let queue = QueueID(1)

  private func check(_ replicas: [ReplicaStorage]?) -> SuiteReport {
    var criteria = Story.criteria
    criteria.storage = replicas
    var story = Story()
    story.drained()
    return CheckerSuite.check(story.history, criteria: criteria, checkers: [DiskSpace.self])
  }

  private func replica(
    _ node: UInt32, messages: Int = 0, letters: Int = 0, mebibytes: Int = 0, snapshot: Int = 5
  )
    -> ReplicaStorage
  {
    ReplicaStorage(
      queue: "quorum", node: NodeID(node), messages: messages, deadLetters: letters,
      snapshotIndex: snapshot, entriesAfterSnapshot: 900, segmentBytes: mebibytes << 20, members: 3)
  }

  /// Only the last replica differs from a clean one.
  @Test(
    arguments: [
      (0, 0, 0, .valid), (0, 0, 16, .valid), (0, 0, 17, .invalid), (0, 1, 0, .invalid),
      (5, 0, 90, .unknown), (5, 2, 90, .invalid),
    ] as [(Int, Int, Int, Verdict)])
  func everyReplicaCounts(messages: Int, letters: Int, mebibytes: Int, verdict: Verdict) throws {
    let last = replica(3, messages: messages, letters: letters, mebibytes: mebibytes)
    let report = check([replica(1), replica(2), last])
    let finding = try #require(report.finding(.diskReclaimed, of: Self.queue))
    #expect(finding.judgement.verdict == verdict)
    #expect(finding.witnesses.allSatisfy { $0.text.contains("on n3") })
    let held = report.measures.first { $0.key == .heldDeadLetters }?.value
    #expect(held == (letters == 0 ? nil : .count(letters)))
  }

  @Test func aPassNeedsEvidence() {
    #expect(check(nil).findings.isEmpty)
    #expect(check([]).findings.map(\.judgement.verdict) == [.unknown])
    #expect(check([replica(1), replica(2)]).findings.map(\.judgement.verdict) == [.unknown])
    for (mebibytes, verdict) in [(15, Verdict.unknown), (20, .invalid)] {
      let replicas = [replica(1), replica(2), replica(3, mebibytes: mebibytes, snapshot: 0)]
      #expect(check(replicas).findings.map(\.judgement.verdict) == [verdict])
    }
  }
}

import Checkers
import Environment
import Harness
import Judging
import Operations
@testable import Stories
import Testing

@Suite struct DiskSpaceTests {
  private static let queue = QueueID(1)

  private func check(_ replicas: [ReplicaStorage]?, publishedMiB: Int = 100) -> SuiteReport {
    var criteria = Story.criteria
    criteria.storage = replicas
    criteria.largestMessages[Self.queue] = 1 << 20
    var story = Story()
    for _ in 0..<publishedMiB { story.publish(queue: Self.queue.rawValue) }
    story.drained()
    return CheckerSuite.check(story.history, criteria: criteria, checkers: [DiskSpace.self])
  }

  private func replica(_ node: UInt32, messages: Int = 0, letters: Int = 0, mebibytes: Int = 0)
    -> ReplicaStorage
  {
    ReplicaStorage(
      queue: "quorum", node: NodeID(node), messages: messages, deadLetters: letters,
      entriesAfterSnapshot: 900, segmentBytes: mebibytes << 20, members: 3)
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
    #expect(
      check((1...3).map { replica($0) }, publishedMiB: 16).findings.map(\.judgement) != [.held])
    #expect(
      check([replica(1, mebibytes: 20)], publishedMiB: 1).findings.map(\.judgement) == [.violated])
  }
}

import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import Testing

/// Who leads a mirrored queue after its leader is gone.
@Suite struct PromotionTests {
  private let n1 = NodeID(1)
  private let n2 = NodeID(2)
  private let n3 = NodeID(3)

  private func listed(
    _ nodes: [NodeID], lacking: [NodeID] = [], queue: UInt32 = 0
  ) -> Event {
    .broker(
      BrokerEvent(
        kind: .replicas, node: nodes[0], queue: QueueID(queue),
        evidence: .replicas(
          nodes.map { ReplicaSight(node: $0, isSynchronised: !lacking.contains($0)) })))
  }

  private func down(_ node: NodeID) -> Event { .broker(BrokerEvent(kind: .nodeDown, node: node)) }

  private func fault(_ kind: FaultKind, _ nodes: [NodeID], _ stage: FaultStage = .began) -> Event {
    .fault(
      FaultEvent(fault: FaultID(0), name: kind.rawValue, stage: stage, nodes: nodes, detail: ""))
  }

  private func finding(_ events: [Event]) throws -> Finding {
    var story = Story()
    _ = story.publish()
    for event in events { story.add(event) }
    let report = CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [Promotion.self])
    return try #require(report.finding(.oldestPromoted, of: QueueID(0)))
  }

  private func isNotExercised(_ finding: Finding) -> Bool {
    if case .notExercised = finding.judgement { true } else { false }
  }

  @Test func theOldestThatIsLeftIsRight() throws {
    let held = try finding([listed([n1, n2, n3]), down(n1), listed([n2, n3])])
    #expect(held.judgement == .held && held.exercises == [Exercise(.promotions, 1)])
    // Whether it has everything does not matter.
    let lacking = [listed([n1, n2, n3], lacking: [n2]), down(n1), listed([n2, n3])]
    #expect(try finding(lacking).judgement == .held)
  }

  @Test func aYoungerOneIsWrong() throws {
    let wrong = try finding([listed([n1, n2, n3]), down(n1), listed([n3, n2])])
    #expect(wrong.judgement == .violated && wrong.violations == 1)
    #expect(wrong.witnesses[0].text.contains("although n2 was an older mirror"))
    // A fault tells as well that the leader's node may have ended.
    let killed = [
      listed([n1, n2, n3]), fault(.kill, [n1]), fault(.kill, [n1], .proved), listed([n3, n2]),
    ]
    #expect(try finding(killed).judgement == .violated)
  }

  @Test func whatWasNoPromotionIsNotJudged() throws {
    let none = [
      // The leader lives: it was moved.
      [listed([n1, n2, n3]), listed([n3, n2, n1])],
      // The older one was not there either, or had begun anew.
      [listed([n1, n2, n3]), down(n1), down(n2), listed([n3])],
      [listed([n1, n2, n3]), down(n1), down(n2), listed([n3, n2])],
      // It was the only one.
      [listed([n1, n2]), down(n1), listed([n2])],
    ]
    for events in none {
      let finding = try finding(events)
      #expect(finding.exercises == [Exercise(.promotions, 0)] && finding.violations == 0)
      #expect(isNotExercised(finding), "\(events)")
    }
    #expect(isNotExercised(try finding([])))
  }

  /// Quorum queues elect whoever has everything, and plain ones have no mirrors.
  @Test func onlyMirroredQueuesPromiseIt() {
    var story = Story()
    story.add(listed([n1, n2, n3], queue: 1))
    let report = CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [Promotion.self])
    #expect(report.finding(.oldestPromoted, of: QueueID(0)) != nil)
    #expect(report.finding(.oldestPromoted, of: QueueID(1)) == nil)
  }

  /// Another policy, or a partition, may have made other mirrors that nobody saw.
  @Test func moreThanAnEndLeavesItOpen() throws {
    let changed = [
      listed([n1, n2, n3]), fault(.setMirroring, []), fault(.setMirroring, [], .proved), down(n1),
      listed([n3, n2]),
    ]
    guard case .unknown = try finding(changed).judgement else {
      Issue.record("a promotion after another policy was judged")
      return
    }
    let right = [
      listed([n1, n2, n3]), .broker(BrokerEvent(kind: .partitioned)), down(n1), listed([n2, n3]),
    ]
    #expect(try finding(right).judgement == .held)
  }
}

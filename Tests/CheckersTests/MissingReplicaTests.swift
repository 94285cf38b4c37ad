import Checkers
import Environment
import Harness
import Judging
import Operations
@testable import Stories
import Testing

/// A drain that stays open because nodes see the replica on n3 offline.
@Suite struct MissingReplicaTests {
  private static let quorum = QueueID(1)

  private func verdict(
    after story: Story = Story(), seconds: Int = 60, queue: QueueID = quorum, witnesses: Int = 3,
    isWell: Bool = true
  ) -> Verdict? {
    let nodes = Story.header.nodes
    let replicas = nodes.enumerated().map { place, node in
      ReplicaCount(seenBy: node, replica: NodeID(3), depth: nil, isOnline: place >= witnesses)
    }
    let evidence = EmptinessEvidence(
      looks: 0, isOpen: true, isWell: isWell,
      queues: nodes.map { QueueCount(seenBy: $0, ready: 0, unacknowledged: 0) }, replicas: replicas)
    var story = story
    story.wait(.seconds(seconds))
    story.add(.broker(BrokerEvent(kind: .undrained, queue: queue, evidence: .emptiness(evidence))))
    return CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [EventualDrain.self]
    ).finding(.eventualDrain, of: queue)?.judgement.verdict
  }

  @Test func itFailsOnlyIfAllNodesOfAHealthyClusterAgreeAboutAQuorumQueue() {
    #expect(verdict() == .invalid)
    #expect(verdict(witnesses: 2) == .unknown)
    #expect(verdict(isWell: false) == .unknown)
    #expect(verdict(queue: QueueID(0)) == .unknown)
    #expect(verdict(seconds: 1) == .unknown)
  }

  @Test(
    arguments: [
      (.crashMember, .proved, 600, .invalid), (.crashMember, .proved, 1, .unknown),
      (.removeMember, .proved, 600, .invalid), (.removeMember, .failed, 600, .unknown),
      (.diskFull, .proved, 600, .unknown), (.slowLinks, .proved, 600, .unknown),
      (.revive, .proved, 600, .invalid), (.revive, .failed, 600, .unknown),
    ] as [(FaultKind, FaultStage, Int, Verdict)])
  func aFaultThatCanHaveLeftTheReplicaOfflineMakesItUnknown(
    fault: FaultKind, stage: FaultStage, secondsAgo: Int, expected: Verdict
  ) {
    var story = Story()
    story.wait(.seconds(20))
    story.fault(0, fault.rawValue, .began)
    story.fault(0, fault.rawValue, stage)
    #expect(verdict(after: story, seconds: secondsAgo) == expected)
  }

  /// The outcomes are those of deletes and declarations in turn.
  @Test(
    arguments: [
      ([.ok, .ok], .invalid), ([.ok, .info], .unknown), ([.info, .ok], .unknown),
      ([.info, .ok, .ok, .ok], .invalid), ([.info, .fail, .ok, .ok], .unknown),
    ] as [([ChurnOperation.Stage], Verdict)])
  func itsLastDeleteAndDeclarationMustHaveBeenAnswered(
    outcomes: [ChurnOperation.Stage], expected: Verdict
  ) {
    var story = Story()
    for (number, outcome) in outcomes.enumerated() {
      let action: OperatorAction = number.isMultiple(of: 2) ? .delete : .declare
      for stage in [.invoke, outcome] {
        let event = BrokerEvent(
          action, number: number, stage: stage, on: NodeID(1), of: Self.quorum)
        story.add(.broker(event))
      }
    }
    #expect(verdict(after: story) == expected)
  }
}

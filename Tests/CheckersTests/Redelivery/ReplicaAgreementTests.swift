import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import Testing

@Suite struct ReplicaAgreementTests {
  private func check(_ story: Story) -> SuiteReport {
    CheckerSuite.check(story.history, criteria: Story.criteria, checkers: [ReplicaAgreement.self])
  }

  private func judgement(_ story: Story, _ queue: UInt32 = 0) -> Judgement? {
    check(story).judgement(.replicasAgree, queue)
  }

  /// What was counted when a queue was not proved empty: by whoever counts, how many messages each
  /// replica holds, from that of n1 on.
  private static func counts(_ depths: [UInt32: [Int]]) -> EmptinessEvidence {
    var evidence = EmptinessEvidence(looks: 0, isOpen: false, isWell: true)
    for (node, depths) in depths.sorted(by: { $0.key < $1.key }) {
      evidence.queues.append(QueueCount(seenBy: NodeID(node), ready: 7, unacknowledged: 0))
      evidence.replicas += depths.enumerated().map { place, depth in
        ReplicaCount(seenBy: NodeID(node), replica: NodeID(UInt32(place) + 1), depth: depth)
      }
    }
    return evidence
  }

  private static func undrained(_ evidence: EmptinessEvidence) -> Event {
    .broker(BrokerEvent(kind: .undrained, queue: QueueID(0), evidence: .emptiness(evidence)))
  }

  /// A queue that was not proved empty, after a while in which nothing moved.
  private func story(_ evidence: EmptinessEvidence, pause: Duration = .seconds(5)) -> Story {
    var story = Story()
    story.publish()
    story.wait(pause)
    story.add(Self.undrained(evidence))
    return story
  }

  @Test func whatWasProvedEmptyAgrees() {
    var story = Story()
    story.publish()
    #expect(judgement(story) == .notExercised("the replicas' messages were not counted"))
    story.drained()
    #expect(judgement(story) == .held)
    #expect(judgement(story, 1) == .notExercised("the replicas' messages were not counted"))
  }

  @Test func aPlainQueueHasOneReplica() {
    var story = Story(header: Story.chain)
    story.drained(2)
    #expect(judgement(story, 2) == .notExercised("a classic queue has one replica"))
  }

  @Test func differentCountsAreFound() {
    let story = story(Self.counts([1: [7, 4], 2: [7, 4]]))
    #expect(judgement(story) == .violated)
    #expect(
      check(story).witnesses(.replicasAgree).map(\.text) == [
        "at 5.010000 s, the replica of mirrored on n1 held 7 messages and the replica on n2 held 4"
      ])
    var emptied = story
    emptied.drained()
    #expect(judgement(emptied) == .held)
  }

  @Test func theSameCountsAgree() {
    #expect(judgement(story(Self.counts([1: [7, 7]]))) == .held)
    #expect(judgement(story(Self.counts([1: [7]]))) == .notExercised("the queue had one replica"))
  }

  /// Format 1 did not record replicas that held nothing.
  @Test func theSameCountsOfTheFirstFormatAreNoProof() {
    var header = Story.header
    header.format = 1
    let history = History(header: header, events: story(Self.counts([1: [7, 7]])).history.events)
    let report = CheckerSuite.check(
      history, criteria: Story.criteria, checkers: [ReplicaAgreement.self])
    #expect(
      report.judgement(.replicasAgree)
        == .unknown("empty replicas were not recorded"))
  }

  /// A replica that holds nothing while another one holds messages does not agree with it.
  @Test func aReplicaThatHoldsNothingDiffers() throws {
    let finding = try #require(
      check(story(Self.counts([1: [1, 0, 0], 2: [1, 0, 0], 3: [1, 0, 0]])))
        .finding(.replicasAgree, of: QueueID(0)))
    #expect(finding.judgement == .violated)
    #expect(finding.exercises.last == Exercise(.countedReplicas, 3))
    #expect(
      finding.witnesses.map(\.text) == [
        "at 5.010000 s, the replica of mirrored on n1 held 1 messages and the replica on n2 held 0"
      ])
  }

  /// One that has just come back need not have caught up.
  @Test func aReplicaThatHasJustComeIsNotCompared() {
    var story = Story()
    story.publish()
    story.wait(.seconds(6))
    story.add(.broker(BrokerEvent(kind: .nodeUp, node: NodeID(2))))
    story.wait(.seconds(4))
    story.add(Self.undrained(Self.counts([1: [1, 0]])))
    #expect(
      judgement(story)
        == .unknown(
          "the queue was active less than 5 s before the replicas were counted"))
  }

  /// While the harness stood still messages may have moved that nobody read.
  @Test func aStallOfTheHarnessAccusesNobody() {
    var story = story(Self.counts([1: [7, 4]]))
    story.add(.watched(HarnessWatch(loopLag: .seconds(3))))
    #expect(
      judgement(story)
        == .unknown("the harness lagged by 3 s (event loop or TCP proxy)"))
  }

  @Test func anEmptyQueueProvesNothing() {
    var story = Story()
    story.drained()
    #expect(judgement(story) == .notExercised("no message was ever in the queue"))
  }

  @Test func aReplicaThatLacksMessagesIsFound() {
    var story = Story()
    story.publish()
    story.add(.broker(BrokerEvent(kind: .unsynchronised, node: NodeID(2), queue: QueueID(0))))
    story.wait(.seconds(6))
    let undrained = Self.undrained(Self.counts([1: [7]]))
    story.add(undrained)
    #expect(judgement(story) == .violated)
    var synchronised = story
    synchronised.add(.broker(BrokerEvent(kind: .synchronised, queue: QueueID(0))))
    synchronised.add(undrained)
    #expect(judgement(synchronised)?.name == "not exercised")
  }

  private static func changed(
    _ change: (inout EmptinessEvidence) -> Void
  ) -> EmptinessEvidence {
    var evidence = counts([1: [7, 4]])
    change(&evidence)
    return evidence
  }

  private static let moving: [(EmptinessEvidence, String)] = [
    (changed { $0.unasked = [NodeID(3)] }, "n3 did not answer"),
    (changed { $0.strangers = [NodeID(3)] }, "n3 did not know the queue"),
    (
      changed { evidence in
        evidence.replicas.append(
          ReplicaCount(seenBy: NodeID(1), replica: NodeID(3), depth: nil, isOnline: false))
      }, "the replica on n3 was offline"
    ),
    (
      changed { evidence in
        evidence.replicas.append(ReplicaCount(seenBy: NodeID(1), replica: NodeID(3), depth: nil))
      }, "n1 could not count the replica on n3"
    ),
    (changed { $0.queues[0].ready = nil }, "n1 could not count the queue"),
    (
      changed { $0.isWell = false }, "the cluster was unhealthy during the replica count"
    ),
    (changed { $0.isWell = nil }, "the cluster's health was not recorded"),
    (changed { $0.looks = nil }, "the polled nodes were not recorded"),
    (changed { $0.replicas = [] }, "messages were not counted per replica"),
    (counts([1: [7, 4], 2: [7, 5]]), "a replica's message count changed between polls"),
  ]

  /// The reason is what was missing, and nothing else.
  @Test(arguments: moving) func whatMovesIsNotCompared(
    evidence: EmptinessEvidence, reason: String
  ) {
    #expect(judgement(story(evidence)) == .unknown(reason))
  }

  @Test func whatMovedJustBeforeIsNotCompared() {
    let counts = Self.counts([1: [7, 4]])
    #expect(judgement(story(counts)) == .violated)
    #expect(judgement(story(counts, pause: .seconds(4)))?.name == "unknown")
  }

  /// Without evidence nothing is known, whatever the words say.
  @Test func aProofWithoutEvidenceProvesNothing() {
    var story = story(Self.counts([:]))
    story.add(
      .broker(
        BrokerEvent(
          kind: .undrained, queue: QueueID(0),
          detail: "n1 counts 7 messages on the replica of n1; n1 counts 4 messages on the replica "
            + "of n2")))
    #expect(judgement(story)?.name == "unknown")
  }
}

import Checkers
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Stories

/// Internal errors, and queues that serve nobody.
@Suite struct BrokerFailureTests {
  private func closed(with reply: String, after prepare: (inout Story) -> Void = { _ in })
    -> Judgement?
  {
    var story = Story()
    story.get(story.publish())
    prepare(&story)
    story.add(
      .sessionLost(SessionID(2), reason: SessionLoss("the broker closed the connection: " + reply)))
    story.drained()
    return story.check().judgement(.noInternalErrors)
  }

  @Test(arguments: [
    ("541 INTERNAL_ERROR", Judgement.violated), ("320 CONNECTION_FORCED", .held),
    ("406 PRECONDITION_FAILED", .held),
  ])
  func onlyAnInternalErrorIsAViolation(reply: String, expected: Judgement) {
    #expect(closed(with: reply) == expected)
  }

  @Test(
    arguments: [
      ("kill", "start", 0, Judgement.held), ("kill", "start", 600, .violated),
      ("memory-alarm", "heal", 0, .violated), ("slow-links", "heal", 0, .violated),
    ])
  func aFaultExcusesAnErrorOnlyWhereItCanCauseOne(
    fault: String, repair: String, pause: Int, expected: Judgement
  ) {
    let found = closed(with: "541 INTERNAL_ERROR") { story in
      for (id, name) in zip((0 as UInt32)..., [fault, repair]) {
        story.fault(id, name, .began)
        story.fault(id, name, .proved)
      }
      story.wait(.seconds(pause))
    }
    #expect(found == expected)
  }

  @Test(arguments: [(1, Judgement.held), (3, .violated)] as [(UInt32, Judgement)])
  func aClientFaultExcusesOnlyItsOwnNode(node: UInt32, expected: Judgement) {
    let found = closed(with: "541 INTERNAL_ERROR") { story in
      let reset = FaultEvent(
        fault: FaultID(0), name: "reset-clients", stage: .proved, nodes: [NodeID(node)], detail: "")
      story.add(.fault(reset))
    }
    #expect(found == expected)
  }

  /// The session is on n1, and the queue on n1 and n2. The fault has lasted for ten minutes.
  @Test(arguments: [(2, Judgement.held), (3, .violated)] as [(UInt32, Judgement)])
  func aDeadNodeExcusesOnlyTheQueuesOnIt(node: UInt32, expected: Judgement) {
    let found = closed(with: "541 INTERNAL_ERROR") { story in
      let replicas = BrokerEvidence.replicas([1, 2].map { ReplicaSight(node: NodeID($0)) })
      story.add(
        .broker(
          BrokerEvent(kind: .replicas, node: NodeID(2), queue: QueueID(0), evidence: replicas)))
      story.add(
        .fault(
          FaultEvent(
            fault: FaultID(0), name: "kill", stage: .proved, nodes: [NodeID(node)], detail: "")))
      story.wait(.seconds(600))
    }
    #expect(found == expected)
  }

  /// Sessions 0 and 2 are on n1. Only the first has a publish that the fault left unanswered.
  @Test(
    arguments: [
      ("connection", 0, Judgement.held), ("connection", 1, .violated), ("channel", 0, .violated),
    ])
  func anExcuseCoversTheOtherChannelsOfItsConnection(
    scope: String, pause: Int, expected: Judgement
  ) {
    var story = Story()
    story.get(story.publish())
    _ = story.begin()
    for (id, name) in zip((0 as UInt32)..., ["kill", "start"]) {
      story.fault(id, name, .began)
      story.fault(id, name, .proved)
    }
    story.wait(.seconds(600))
    let reason = SessionLoss("the broker closed the \(scope): 541 INTERNAL_ERROR")
    story.add(.sessionLost(SessionID(0), reason: reason))
    story.wait(.seconds(pause))
    story.add(.sessionLost(SessionID(2), reason: reason))
    story.drained()
    #expect(story.check().judgement(.noInternalErrors) == expected)
  }

  @Test(arguments: [(true, Judgement.held), (false, .violated)])
  func aTransferExcusesOnlyTheQueuesThatMoved(hasMoved: Bool, expected: Judgement) {
    let found = closed(with: "541 INTERNAL_ERROR") { story in
      story.add(.broker(BrokerEvent(kind: .leader, node: NodeID(1), queue: QueueID(0))))
      story.wait(.seconds(60))
      story.fault(0, "transfer-leader", .began)
      story.fault(0, "transfer-leader", .proved)
      if hasMoved {
        story.add(.broker(BrokerEvent(kind: .leader, node: NodeID(2), queue: QueueID(0))))
      }
    }
    #expect(found == expected)
  }

  /// The session and the leader of a quorum queue are on n1.
  @Test(arguments: [(1, true), (3, false)] as [(UInt32, Bool)])
  func aMissedPollReachesOnlyItsNode(silent: UInt32, isReached: Bool) {
    var header = Story.header
    header.queues[0].kind = .quorum
    var faults = FaultEffectTracker(header: header, plan: nil)
    let leader = BrokerEvent(kind: .leader, node: NodeID(1), queue: QueueID(0))
    faults.observe(TimedEvent(at: .zero, .broker(leader)))
    let state = NodeState(hasProcess: true, isPortOpen: true, isServing: false)
    let poll = BrokerEvent(kind: .nodeState, node: NodeID(silent), evidence: .node(state))
    faults.observe(TimedEvent(at: .zero + .seconds(600), .broker(poll)))
    let cuts = FailureReach(faults).effects(on: header.queues[0], from: NodeID(1)).only([.linkCut])
    #expect(cuts.occur(from: .always) == isReached)
  }

  @Test(arguments: [
    (true, true, Verdict.invalid), (true, false, .unknown), (false, true, .unknown),
  ])
  func aQueueThatCannotCountFailsIfItServesNobody(isSilent: Bool, isWell: Bool, expected: Verdict) {
    var story = Story()
    story.get(story.publish())
    story.publish(0, isSilent ? .info(.timeout) : .ok(.confirmed))
    story.wait(.seconds(300))
    let counts = EmptinessEvidence(looks: 0, isOpen: true, isWell: isWell)
    story.add(
      .broker(BrokerEvent(kind: .undrained, queue: QueueID(0), evidence: .emptiness(counts))))
    #expect(story.check().judgement(.eventualDrain)?.verdict == expected)
  }

  @Test(arguments: [("stop", false), ("kill", true)])
  func onlyAnAbruptEndOfAllMirrorsDocumentsALoss(fault: String, isDocumented: Bool) {
    var header = Story.header
    header.queues[0].kind = .mirrored
    var faults = FaultEffectTracker(header: header, plan: nil, followingMirrorsBy: Rules())
    for stage in [FaultStage.began, .proved] {
      let event = FaultEvent(
        fault: FaultID(0), name: fault, stage: stage, nodes: header.nodes, detail: "")
      faults.observe(TimedEvent(at: .zero, .fault(event)))
    }
    #expect(faults.mirrorFailures?.contains { $0.cause == .everyReplicaFailed } == isDocumented)
  }

  /// n1 leads, n2 is its synchronised mirror, and n3 has no replica.
  @Test(
    arguments: [
      ("stop", [1, 2, 3], 2, false), ("kill", [1, 2, 3], 2, true), ("stop", [1, 2], 3, true),
      ("drain", [1], 3, false), ("kill", [1], 3, true),
    ] as [(String, [UInt32], UInt32, Bool)])
  func whichPromotionDocumentsALoss(
    fault: String, targets: [UInt32], promoted: UInt32, isDocumented: Bool
  ) {
    var header = Story.header
    header.queues[0].kind = .mirrored
    var faults = FaultEffectTracker(header: header, plan: nil, followingMirrorsBy: Rules())
    let replicas = [1, 2].map { ReplicaSight(node: NodeID($0)) }
    let events: [Event] = [
      .broker(BrokerEvent(kind: .leader, node: NodeID(1), queue: QueueID(0))),
      .broker(
        BrokerEvent(
          kind: .replicas, node: NodeID(1), queue: QueueID(0), evidence: .replicas(replicas))),
      .fault(
        FaultEvent(
          fault: FaultID(0), name: fault, stage: .began, nodes: targets.map { NodeID($0) },
          detail: "")),
      .broker(BrokerEvent(kind: .leader, node: NodeID(promoted), queue: QueueID(0))),
    ]
    for (second, event) in events.enumerated() {
      faults.observe(TimedEvent(at: .zero + .seconds(second), event))
    }
    let causes = faults.mirrorFailures?.map(\.cause)
    #expect(causes?.contains(.unsynchronisedPromotion) == isDocumented)
  }
}

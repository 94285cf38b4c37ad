import Environment
import Harness
import Hosts
import Judging
import Operations
import TestSupport
import Testing

@testable import Diagnosis
@testable import Exploration

/// A generated queue can meet several bugs, and is explained only if each violation has one.
@Suite struct CombinedBugTests {
  private static let queue = QueueID(0)

  private func match(
    _ guarantees: [Guarantee], signs: Set<KnownBug.Sign>, isCombined: Bool = true,
    on version: String = "4.2.5"
  ) -> KnownMatch {
    let signature = FindingSignature(queueType: .quorum, guarantee: guarantees[0].rawValue)
    var finding = TrialFinding(signature, detail: "")
    finding.others = guarantees.dropFirst().map(\.rawValue)
    return KnownMatch(
      finding, version: version, isCombined: isCombined, holds: { _ in true },
      explains: { !$0.signs.isEmpty && signs.isSuperset(of: $0.signs) })
  }

  @Test func twoBugsExplainALossAndAReordering() {
    let both: Set<KnownBug.Sign> = [.rejectedCommits, .reversedBatches]
    let found = match([.atLeastOnce, .channelOrder], signs: both)
    #expect(found.isComplete)
    #expect(Set(found.causes.map(\.scenario)) == ["commit-after-reject", "reversed-deliveries"])
    #expect(!match([.atLeastOnce, .channelOrder], signs: both, isCombined: false).isComplete)
    for sign in both { #expect(!match([.atLeastOnce, .channelOrder], signs: [sign]).isComplete) }
    for third in [Guarantee.progress, .eventualDrain, .noResurrection] {
      #expect(!match([.atLeastOnce, .channelOrder, third], signs: both).isComplete)
    }
  }

  @Test(arguments: [
    ("3.13.7", Guarantee.noResurrection, true), ("3.13.7", .atLeastOnce, false),
    ("4.3.6", .atLeastOnce, true), ("3.13.7", .finalRemoval, true),
  ])
  func aResentSettlementExplainsNoLossBeforeVersion4(
    version: String, guarantee: Guarantee, isKnown: Bool
  ) {
    #expect(
      match([guarantee], signs: [.resubscribedDuringFailure], on: version).isComplete == isKnown)
  }

  @Test(arguments: [false, true]) func aStallBesideARemovedLimitNeedsItsOwnBug(hasOwn: Bool) {
    let finding = TrialFinding(
      FindingSignature(queueType: .quorum, guarantee: "queue-limits"), detail: "")
    var stalled = finding
    stalled.others = [Guarantee.progress.rawValue]
    func isKnown(_ finding: TrialFinding) -> Bool {
      KnownMatch(finding, version: "3.13.7", isCombined: true) { _ in
        true
      } explains: { bug in
        // The blocked publishers are not the stalled clients.
        bug.signs == [.blockedSinceRemoval] && !bug.symptoms.contains(.progress)
          || hasOwn && bug.signs.contains(.starvedSinceDelete)
      }.isComplete
    }
    #expect(isKnown(finding) && isKnown(stalled) == hasOwn)
  }

  @Test(arguments: [(true, 5, true), (true, 15, false), (false, 5, false)])
  func aBusyLinkWithoutAFaultNeedsASmallBufferAndAnEarlierLine(
    hasSmallBuffer: Bool, second: Int, holds: Bool
  ) throws {
    let scratch = try ScratchDirectory()
    try LocalHost().makeDirectory(scratch.file("nodes/n1/logs"))
    let time = "1970-01-01 00:00:" + (second < 10 ? "0" : "") + "\(second).000000+00:00"
    try scratch.write("nodes/n1/logs/rabbit.log", time + " [warning] busy_dist_port\n")
    let run = try EditedRun(.quorum, "load: 2s\nsteps: []")
    var plan = run.plan
    if hasSmallBuffer { plan.cluster.distributionBuffer = DistributionBuffer(kibibytes: 1) }
    let triage = Triage(try run.result().run, plan: plan, in: scratch.path)
    let onset = Instant.zero + .seconds(10)
    #expect(triage.holds(.nodeFailureOrBusyLink, for: [], crash: nil, by: onset) == holds)
  }

  /// n2 wins an election of this queue or another one, during the run or after it.
  @Test(arguments: [("", "05", true), ("", "59", false), ("-2", "05", false)])
  func aLeaderThatThePollsMissedCountsIfItsLogShowsIt(
    suffix: String, second: String, holds: Bool
  ) throws {
    let run = try EditedRun(.quorum, "load: 10s\nsteps: []")
    let (name, scratch) = (run.plan.queues[0].name, try ScratchDirectory())
    for (node, second, queue) in [("n1", "01", name), ("n2", second, name + suffix)] {
      try LocalHost().makeDirectory(scratch.file("nodes/\(node)/logs"))
      try scratch.write(
        "nodes/\(node)/logs/rabbit.log",
        "1970-01-01 00:00:\(second).000000+00:00 [notice] queue '\(queue)' in vhost '/': "
          + "candidate -> leader in term: 2\n")
    }
    var result = try run.result().run
    result.timeline.effects = nil
    let triage = Triage(result, plan: run.plan, in: scratch.path)
    #expect(triage.holds(.leaderChange, for: [name], crash: nil, by: .never) == holds)
  }

  @Test(arguments: [false, true]) func aCrashBesideAKnownBugNeedsItsOwn(hasCrash: Bool) {
    let detail = """
      crash-report: 10:00:01.5 crasher: initial call: a:init/1 exception exit: \
      {badarg, [{rabbit_fifo,apply,3, [{file,"a"}]}]}
      """
    let signature = FindingSignature(queueType: .quorum, guarantee: "channel-order")
    var finding = TrialFinding(signature, detail: "")
    if hasCrash {
      finding.crash = CrashReport(
        BrokerEvent(kind: .logged, node: NodeID(1), detail: detail), queues: [])
    }
    let found = KnownMatch(
      finding, version: "4.2.5", isCombined: true, holds: { _ in true },
      explains: { $0.signs == [.resubscribedWithDeliveries] })
    #expect(found.isComplete == !hasCrash)
  }

  @Test func theCrashOfAChannelExplainsNoStall() {
    let crashes = KnownBug.labelled.filter { $0.crashSite?.hasPrefix("rabbit_channel:") == true }
    #expect(!crashes.isEmpty)
    #expect(!crashes.contains { KnownMatch.covers($0, Guarantee.progress.rawValue) })
  }

  /// The old queue delivers message 0 at 1 s, and is deleted at 2 s. The new one delivers message 1
  /// at 5 s, which is acked at 6 s, and message 2 to another session.
  @Test(
    arguments: [
      (true, 5_500, [1]), (true, 4_500, [1]), (true, 3_000, []), (true, 1_500, []),
      (true, 7_000, []), (false, 5_500, []),
    ] as [(Bool, Int, [UInt32])])
  func aStaleSettlementReachesOnlyWhatItsChannelHolds(
    isDeleted: Bool, settledAt: Int, affected: [UInt32]
  ) {
    func delivery(_ number: UInt32, to session: UInt32) -> Event {
      let receipt = Receipt(
        session: SessionID(session), tag: UInt64(number) + 1,
        message: MessageID(client: ClientID(9), sequence: number), redelivered: false)
      return .delivered(Delivery(queue: Self.queue, receipt: receipt))
    }
    func ack(_ tag: UInt64) -> Event {
      .settled(Settlement(session: SessionID(0), tag: tag, multiple: false, kind: .ack))
    }
    let consumers = [0, 1].flatMap { (number: UInt32) -> [(Int, Event)] in
      let client = ClientID(number)
      let opening = SessionOpening(session: SessionID(number), client: client, node: NodeID(1))
      let call = Invocation(
        operation: OperationID(number), client: client, queue: Self.queue,
        action: .consume(prefetch: 1))
      return [(0, .sessionOpened(opening)), (1, .invoked(call))]
    }
    let action: OperatorAction = isDeleted ? .delete : .purge
    let steps: [(Int, Event)] = [
      (1_000, delivery(0, to: 0)), (5_000, delivery(1, to: 0)), (5_001, delivery(2, to: 1)),
      (2_000, .broker(BrokerEvent(action, number: 0, stage: .ok, on: NodeID(1), of: Self.queue))),
      (settledAt, ack(1)), (6_000, ack(2)),
    ]
    let events = (consumers + steps).sorted { $0.0 < $1.0 }.map {
      TimedEvent(at: .zero + .milliseconds($0.0), $0.1)
    }
    #expect(StaleSettlements(of: Self.queue, in: events).messages.map(\.sequence) == affected)
  }

  /// A node is killed at 10 s. Publisher 0 is confirmed from `since` on, and publisher 1 always
  /// gets the same answer.
  @Test(arguments: [(5, false, true), (25, false, false), (5, true, false)])
  func aMissedStatusNeedsAFailureAndAnotherAnswerForOthers(
    since: Int, areOthersConfirmed: Bool, isMissed: Bool
  ) throws {
    let steps = "[{at: 10s, fault: kill, target: n1}, {after: 1s, fault: start, target: n1}]"
    let run = try EditedRun(.quorum, "tail: 10s\nsteps: " + steps)
    let effects = try #require(try run.result().run.timeline.effects)
    var events: [TimedEvent] = []
    for second in UInt32(1)...30 {
      for (client, isConfirmed) in [(UInt32(0), second >= since), (1, areOthersConfirmed)] {
        let call = Invocation(
          operation: OperationID(2 * second + client), client: ClientID(client), queue: Self.queue,
          action: .publish(MessageID(client: ClientID(client), sequence: second)))
        let outcome: Outcome = isConfirmed ? .ok(.confirmed) : .info(.nacked)
        events += [Event.invoked(call), .completed(call.operation, outcome)].map {
          TimedEvent(at: run.time(Int(second)), $0)
        }
      }
    }
    let missed = MissedStatuses(of: Self.queue, in: events, after: effects).messages
    #expect(missed.contains(MessageID(client: ClientID(0), sequence: 30)) == isMissed)
  }

  /// Session 0 receives message 0, and session 1 the others in the given order.
  @Test(
    arguments: [
      (true, [3, 1, 2, 4], [1, 2, 3]), (false, [3, 1, 2, 4], []), (true, [1, 3, 2, 4], []),
    ] as [(Bool, [UInt32], [UInt32])])
  func onlyTheFirstDeliveryAfterACancelSkipsABacklog(
    cancels: Bool, order: [UInt32], skipped: [UInt32]
  ) {
    func message(_ number: UInt32) -> MessageID { MessageID(client: ClientID(9), sequence: number) }
    func call(_ number: UInt32, _ action: Action) -> Event {
      .invoked(
        Invocation(
          operation: OperationID(number), client: ClientID(9), queue: Self.queue, action: action))
    }
    func delivery(_ number: UInt32) -> Event {
      let receipt = Receipt(
        session: SessionID(min(number, 1)), tag: 1, message: message(number), redelivered: false)
      return .delivered(Delivery(queue: Self.queue, receipt: receipt))
    }
    let publishes = (UInt32(0)...4).map { call($0, .publish(message($0))) }
    let steps =
      publishes + [delivery(0)] + (cancels ? [call(5, .cancel)] : []) + order.map(delivery)
    let events = steps.enumerated().map { TimedEvent(at: .zero + .seconds($0), $1) }
    #expect(SkippedBacklogs(of: Self.queue, in: events).messages == Set(skipped.map(message)))
  }

  /// A consumer cancels at 20 s.
  @Test(
    arguments: [
      (.channelOrder, 40, 22, true), (.queueLimits, 40, 22, true), (.channelOrder, 10, 22, false),
      (.channelOrder, 40, 35, false), (.channelOrder, 40, nil, false),
      (.atLeastOnce, 40, 22, false), (.priorityOrder, 40, 22, true),
      (.priorityOrder, 10, 22, false),
      (.noResurrection, 40, 22, false),
    ] as [(Guarantee, Int, Int?, Bool)])
  func aCrashAfterACancelExplainsNoLoss(
    guarantee: Guarantee, second: Int, crash: Int?, isExplained: Bool
  ) throws {
    let run = try EditedRun(.mirrored, "workload: queue\ntail: 5s\nsteps: []")
    var queue = try run.result().run.queues[0]
    let time = Instant.zero + .seconds(second)
    let message = MessageID(client: ClientID(1), sequence: 0)
    var finding = Finding(guarantee: guarantee, queue: Self.queue, judgement: .violated)
    finding.witnesses = [Witness(message: message, from: time, to: time, text: "")]
    (queue.findings, queue.claimed) = ([finding], [guarantee])
    let cancel = Invocation(
      operation: OperationID(0), client: ClientID(0), queue: Self.queue, action: .cancel)
    let publish = Invocation(
      operation: OperationID(1), client: message.client, queue: Self.queue,
      action: .publish(message))
    func explains(after answer: Outcome) -> Bool {
      let events = [
        Event.invoked(cancel), .invoked(publish), .completed(publish.operation, answer),
      ]
      return SkippedBacklogs(
        of: Self.queue, in: events.map { TimedEvent(at: .zero + .seconds(20), $0) }
      )
      .explain(queue, crashedAt: crash.map { .zero + .seconds($0) })
    }
    #expect(explains(after: .info(.nacked)) == isExplained)
    guard guarantee == .queueLimits else { return }
    // A message that is dropped without cause and without a nack is lost.
    #expect(!explains(after: .ok(.confirmed)) && !explains(after: .info(.timeout)))
  }

  @Test func aStallBesideALossNeedsABugThatLoses() {
    let stall: KnownBug.Sign = .state(.abandonedConsumer)
    #expect(!match([.eventualDrain, .atLeastOnce], signs: [stall]).isComplete)
    #expect(
      match([.eventualDrain, .atLeastOnce], signs: [stall, .settledAfterRelease]).isComplete)
  }

  @Test func aMissingReplicaStallsItsQueueButHidesNoMessages() {
    let bugs = KnownBug.labelled.filter { $0.signs.contains(.state(.missingReplica)) }
    #expect(!bugs.isEmpty && bugs.allSatisfy { $0.canStall && !$0.canHideMessages })
  }

  @Test(
    arguments: [
      ("3.13.7", .progress, [.leaderlessSinceDeclare]), ("4.3.6", .progress, [.restartedAsNew]),
      ("4.3.6", .noInternalErrors, [.errorsDuringDelete]),
      ("4.3.6", .queueLimits, [.blockedSinceDelete]),
      ("4.3.6", .progress, [.state(.unservedConsumer), .starvedSinceRequeue]),
      (
        "4.3.6", .progress,
        [.state(.missingReplica), .incompleteStart, .logged("{already_started,")]
      ),
    ] as [(String, Guarantee, Set<KnownBug.Sign>)])
  func aBugThatStallsOrRefusesExplainsNoLossOrRepeat(
    version: String, symptom: Guarantee, signs: Set<KnownBug.Sign>
  ) {
    #expect(match([symptom], signs: signs, on: version).isComplete)
    for planted in [Guarantee.atLeastOnce, .noResurrection, .channelOrder] {
      #expect(!match([symptom, planted], signs: signs, on: version).isComplete)
      #expect(!match([planted, symptom], signs: signs, on: version).isComplete)
    }
  }

  @Test(arguments: [false, true]) func aStallBesideAReusedTagNeedsItsOwnBug(hasOwn: Bool) {
    var finding = TrialFinding(
      FindingSignature(queueType: .quorum, guarantee: "no-resurrection"), detail: "")
    finding.others = [Guarantee.eventualDrain.rawValue]
    let found = KnownMatch(finding, version: "4.3.6", isCombined: true) { _ in
      true
    } explains: { bug in
      // The undrained messages have met no resubscription.
      bug.signs == [.resubscribedWithDeliveries] && !bug.symptoms.contains(.eventualDrain)
        || hasOwn && bug.signs == [.state(.quiescingConsumer)]
    }
    #expect(found.isComplete == hasOwn)
  }

  @Test func wrongNacksExplainNoFailedDrain() {
    #expect(match([.queueLimits, .progress], signs: [.missedStatus]).isComplete)
    #expect(!match([.queueLimits, .eventualDrain], signs: [.missedStatus]).isComplete)
  }

  @Test func aLeadWithEvidenceComesFirst() {
    var found = match([.eventualDrain], signs: [])
    #expect(found.leads.first?.scenario != "cancelled-consumer")
    found.preferLeads { $0.signs == [.state(.abandonedConsumer)] }
    #expect(found.leads.first?.scenario == "cancelled-consumer")
    #expect(!found.isComplete)
  }

  /// The fault is at 20 s. Consumer 0 subscribes at these times.
  @Test(
    arguments: [
      ("kill", [19], 0, true), ("kill", [19], 1, false), ("kill", [5], 0, false),
      ("kill", [19, 25], 0, false), ("stop", [19], 0, false),
    ] as [(String, [Int], UInt32, Bool)])
  func onlyASubscriptionJustBeforeAKillMissesTheLeader(
    fault: String, seconds: [Int], starved: UInt32, isExplained: Bool
  ) throws {
    let steps = "[{at: 20s, fault: \(fault), target: n1}, {after: 1s, fault: start, target: n1}]"
    let run = try EditedRun(.quorum, "tail: 10s\nsteps: " + steps)
    let effects = try #require(try run.result().run.timeline.effects)
    let call = Invocation(
      operation: OperationID(0), client: ClientID(0), queue: Self.queue,
      action: .consume(prefetch: 1))
    let events = seconds.map { TimedEvent(at: run.time($0), .invoked(call)) }
    var stall = Witness(message: nil, operations: [], from: .zero, to: .zero, text: "")
    stall.client = ClientID(starved)
    let recent = RecentSubscriptions(of: Self.queue, in: events, under: effects)
    #expect(recent.explain([stall]) == isExplained)
    // Without a stall, a later subscription does not matter.
    let isAnyRecent = fault == "kill" && seconds.contains { (10...20).contains($0) }
    #expect(recent.explain([]) == isAnyRecent)
  }

  @Test(arguments: [(true, "60.31", true), (false, "60.31", false), (true, "60.60", false)])
  func onlyAStoppingMemberExplainsASecondCancelOk(stops: Bool, method: String, isExplained: Bool) {
    let call = Invocation(
      operation: OperationID(0), client: ClientID(0), queue: Self.queue, action: .cancel)
    let events = [Event.invoked(call), .completed(call.operation, .ok(.accepted))].map {
      TimedEvent(at: .zero, $0)
    }
    let text = "a method that is not valid now: \(method) on channel 1, which is open"
    let breach = Witness(message: nil, operations: [], from: .zero, to: .zero, text: "\(text)")
    let cancels = InterruptedRequests(repeatedCancelsOf: Self.queue, in: events) { _ in stops }
    #expect(cancels.explain([breach]) == isExplained)
  }

  @Test func aStaleSettlementExplainsNoOtherLoss() throws {
    var run = try EditedRun(
      .quorum,
      "workload: {name: combined, set: {redeclares: 8s, hold: 300ms}}\ntail: 20s\nsteps: []")
    let settlements = StaleSettlements(of: Self.queue, in: run.history.events)
    try #require(run.lose(at: 19) > 0)
    let queue = try run.result().run.queues[0]
    try #require(queue.violates(.atLeastOnce))
    #expect(!settlements.explain(queue))
  }
}

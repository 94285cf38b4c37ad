import Checkers
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Diagnosis
@testable import Exploration

/// The signs of the bugs that generated workloads found cover those bugs, and nothing beside them.
@Suite struct BehaviourBugTests {
  private static let queue = QueueID(0)

  private func run(_ kind: QueueKind, _ settings: String) throws -> EditedRun {
    try EditedRun(kind, "workload: {name: combined, set: {\(settings)}}\ntail: 20s\nsteps: []")
  }

  private func judge(_ run: EditedRun) throws -> QueueResult {
    var plan = run.plan
    plan.criteria.witnessLimit = .max
    return try HistoryJudge.judge(run.history, plan: plan).run.queues[0]
  }

  private func areRejectedCommits(_ run: EditedRun) throws -> Bool {
    let lost = Set(try judge(run).finding(.atLeastOnce)?.witnesses.compactMap(\.message) ?? [])
    try #require(!lost.isEmpty)
    return RejectedCommits(history: run.history, plan: run.plan).explain(lost, in: Self.queue)
  }

  /// Removes the last delivered message of a transactional or a confirming publisher.
  private func loseOne(of run: inout EditedRun, isTransactional: Bool) throws {
    let publishers = run.plan.transactionalPublishers(of: Self.queue)
    let receipts = run.history.events.compactMap(\.event.anyReceipt)
    let confirmed = confirmedMessages(in: run)
    let lost = try #require(
      receipts.last {
        publishers.contains($0.message.client) == isTransactional && confirmed.contains($0.message)
      })
    run.removeDeliveries(of: [lost.message])
  }

  private func publishes(in run: EditedRun) -> [OperationID: MessageID] {
    run.history.events.reduce(into: [:]) { found, timed in
      if case .invoked(let call) = timed.event, case .publish(let message) = call.action {
        found[call.operation] = message
      }
    }
  }

  private func confirmedMessages(in run: EditedRun) -> [MessageID] {
    let messages = publishes(in: run)
    return run.history.events.compactMap {
      if case .completed(let operation, .ok(.confirmed)) = $0.event {
        messages[operation]
      } else {
        nil
      }
    }
  }

  @Test(arguments: [false, true])
  func aCommitOfRejectedMessagesExplainsNoOtherLoss(losesAnother: Bool) throws {
    var run = try run(
      .quorum, "transactional-publishers: 3, reject-publish: 3, hold: 2s, prefetch: 1")
    try loseOne(of: &run, isTransactional: true)
    if losesAnother { try loseOne(of: &run, isTransactional: false) }
    #expect(try areRejectedCommits(run) == !losesAnother)
  }

  @Test(arguments: [false, true])
  func aCommitOfRejectedMessagesExplainsNoMessageThatIsStuck(isStuck: Bool) throws {
    var run = try run(
      .quorum, "transactional-publishers: 3, reject-publish: 3, hold: 2s, prefetch: 1")
    try loseOne(of: &run, isTransactional: true)
    let lost = Set(try judge(run).finding(.atLeastOnce)?.witnesses.compactMap(\.message) ?? [])
    if isStuck { run.failDrain(ready: 0, unacked: 1) }
    var commits = RejectedCommits(history: run.history, plan: run.plan)
    #expect(commits.explain(lost, in: Self.queue))
    commits.coversStalls = true
    #expect(commits.explain(lost, in: Self.queue) == !isStuck)
  }

  @Test(arguments: ["", ", reject-publish: 100000"])
  func aQueueWithRoomRejectsACommitOnlyWhileItIsDown(limit: String) throws {
    var run = try run(.quorum, "transactional-publishers: 3" + limit)
    try loseOne(of: &run, isTransactional: true)
    #expect(try !areRejectedCommits(run))
    let lost = Set(try judge(run).finding(.atLeastOnce)?.witnesses.compactMap(\.message) ?? [])
    let (start, history, plan) = (run.time(1), run.history, run.plan)
    let downEarlier = RejectedCommits(history: history, plan: plan, isDown: { $0 < start })
    let downSince = RejectedCommits(history: history, plan: plan, isDown: { $0 >= start })
    #expect([downEarlier, downSince].map { $0.explain(lost, in: Self.queue) } == [false, true])
  }

  /// Another message is missing beside the rejected commit, and the traces say where it went.
  @Test(
    arguments: [
      (.removed(index: 1, by: [], command: "purge"), true), (.neverApplied, false), (nil, false),
    ]
      as [(LossLocator.Location?, Bool)])
  func onlyATracedRemovalIsLeftOutOfTheRejectedCommits(
    location: LossLocator.Location?, isExplained: Bool
  ) throws {
    var run = try run(
      .quorum, "transactional-publishers: 3, reject-publish: 3, hold: 2s, prefetch: 1")
    for isTransactional in [true, false] { try loseOne(of: &run, isTransactional: isTransactional) }
    let queue = try judge(run)
    let lost = Set(queue.finding(.atLeastOnce)?.witnesses.compactMap(\.message) ?? [])
    let publishers = run.plan.transactionalPublishers(of: Self.queue)
    let rejected = RejectedCommits(history: run.history, plan: run.plan)
      .rejected(in: queue, lost: lost) { missing in
        missing.map { publishers.contains($0.client) ? .neverApplied : location }
      }
    #expect(
      lost.count == 2 && rejected.allSatisfy { publishers.contains($0.client) } == isExplained)
  }

  enum Leftover: CaseIterable {
    case staleTags, noPromotion, tooMany, readyMessage, withLoss
  }

  @Test(arguments: Leftover.allCases)
  func aMixedAckExplainsOnlyTheUnackedMessagesThatItCovers(leftover: Leftover) throws {
    var run = try run(.mirrored, "multiple-acks: 500, hold: 300ms")
    if leftover == .withLoss { run.lose(at: 15) }
    run.failDrain(
      ready: leftover == .readyMessage ? 1 : 0, unacked: leftover == .tooMany ? 1_000 : 1)
    let result = try judge(run)
    try #require(result.violates(.eventualDrain))
    let settlements = MixedSettlements(
      of: Self.queue, in: run.history, promotions: leftover == .noPromotion ? [] : [run.time(5)])
    #expect(settlements.explain(result, plan: run.plan) == (leftover == .staleTags))
  }

  /// A consumer receives message 0, and subscribes again at 20 ms. Message 1 follows at 100 ms.
  private func resubscription(
    settledAt: Int?, inFlight: Receipt? = nil, then next: Receipt, at milliseconds: Int
  ) -> Resubscriptions {
    let (client, session) = (ClientID(0), SessionID(0))
    func call(_ number: UInt32, _ action: Action, _ answer: Answer) -> [Event] {
      let operation = OperationID(number)
      let call = Invocation(operation: operation, client: client, queue: Self.queue, action: action)
      return [.invoked(call), .completed(operation, .ok(answer))]
    }
    let ack = Settlement(session: session, tag: 1, multiple: false, kind: .ack)
    let opening = SessionOpening(session: session, client: client, node: NodeID(1))
    var consume = call(1, .consume(prefetch: 1), .accepted)
    if let inFlight {
      consume.insert(.delivered(Delivery(queue: Self.queue, receipt: inFlight)), at: 1)
    }
    let steps: [(Int, [Event])] = [
      (-9_000, [.sessionOpened(opening)]),
      (-8_000, [.delivered(Delivery(queue: Self.queue, receipt: receipt(0, tag: 1)))]),
      (settledAt ?? 0, settledAt == nil ? [] : [.settled(ack)]), (10, call(0, .cancel, .accepted)),
      (20, consume),
      (milliseconds, [.delivered(Delivery(queue: Self.queue, receipt: next))]),
      (100, call(2, .publish(receipt(1).message), .confirmed)),
    ]
    let events = steps.flatMap { time, events in
      events.map { TimedEvent(at: .zero + .milliseconds(time), $0) }
    }
    return Resubscriptions(of: Self.queue, in: events)
  }

  private func receipt(_ number: UInt32, tag: UInt64 = 2) -> Receipt {
    Receipt(
      session: SessionID(0), tag: tag, message: MessageID(client: ClientID(1), sequence: number),
      redelivered: false)
  }

  @Test(arguments: [(nil, true), (-1_000, true), (-6_000, false)] as [(Int?, Bool)])
  func aResubscriptionRepeatsOnlyWhatItsChannelHeld(settledAt: Int?, isRepeated: Bool) {
    let found = resubscription(settledAt: settledAt, then: receipt(0), at: 90)
    #expect(found.repeated == (isRepeated ? [receipt(0).message] : []))
  }

  @Test(arguments: [(5, true), (6, false)] as [(UInt32, Bool)])
  func aResubscriptionRepeatsWhatArrivedBeforeItsAnswer(number: UInt32, isRepeated: Bool) {
    let found = resubscription(
      settledAt: -6_000, inFlight: receipt(5), then: receipt(number, tag: 3), at: 90)
    #expect(found.repeated == (isRepeated ? [receipt(5).message] : []))
  }

  @Test(arguments: [(20, true), (90, false)])
  func aResubscriptionSkipsOnlyAfterADeliveryInFlight(at: Int, skips: Bool) {
    let found = resubscription(settledAt: -6_000, then: receipt(7), at: at)
    #expect(found.skipped == (skips ? [receipt(1).message] : []))
  }

  @Test(arguments: [Guarantee.queueLimits, .deadLetterOrder, .noResurrection], [0, 1] as [UInt32])
  func onlyARepeatedMessageHasASecondCopy(guarantee: Guarantee, number: UInt32) throws {
    var queue = try judge(run(.quorum, "discards: 100, dead-letters: 1, delivery-limit: 2"))
    let place = try #require(queue.findings.firstIndex { $0.guarantee == guarantee })
    queue.findings[place].judgement = .violated
    queue.findings[place].witnesses = [
      Witness(message: receipt(number).message, operations: [], from: .zero, to: .zero, text: "")
    ]
    let found = resubscription(settledAt: nil, then: receipt(0), at: 90)
    #expect(found.explain(queue) == (number == 0))
    #expect(found.explain(deadLetters: queue) == (number == 0))
  }

  @Test(arguments: [0, 2] as [UInt32])
  func onlyASecondCopyOvertakesADeadLetter(number: UInt32) throws {
    var queue = try judge(run(.quorum, "discards: 100, dead-letters: 1"))
    let place = try #require(queue.findings.firstIndex { $0.guarantee == .deadLetterOrder })
    queue.findings[place].judgement = .violated
    queue.findings[place].witnesses = [
      Witness(
        message: receipt(1).message, from: .zero, to: .zero,
        text: "overtaken by \(receipt(number).message)")
    ]
    #expect(
      resubscription(settledAt: nil, then: receipt(0), at: 90).explain(queue) == (number == 0))
  }

  @Test func aResubscriptionExplainsNoLoss() throws {
    var run = try run(.quorum, "resubscriptions: 1, single-active-consumer: 1")
    run.lose(at: 5)
    #expect(try !Resubscriptions(of: Self.queue, in: run.history.events).explain(judge(run)))
  }

  /// Two messages are published at 1 s, and delivered in reverse order at 9 s.
  @Test(arguments: [(true, 1, true), (false, 1, false), (true, 500, false)])
  func onlyOneBatchAfterAFailureIsReversed(isKilled: Bool, pause: Int, isReversed: Bool) throws {
    let step =
      isKilled ? "{at: 2s, fault: kill, target: n1}, {after: 1s, fault: start, target: n1}" : ""
    let run = try EditedRun(.quorum, "tail: 10s\nsteps: [\(step)]")
    let effects = try #require(try run.result().run.timeline.effects)
    let publishes = [0, 1].map { (number: UInt32) in
      let call = Invocation(
        operation: OperationID(number), client: ClientID(1), queue: Self.queue,
        action: .publish(receipt(number).message))
      return TimedEvent(at: run.time(1) + .milliseconds(number), .invoked(call))
    }
    let deliveries = [(1, 0), (0, pause)].map { (number: UInt32, delay: Int) in
      TimedEvent(
        at: run.time(9) + .milliseconds(delay),
        .delivered(Delivery(queue: Self.queue, receipt: receipt(number))))
    }
    let batches = ReversedBatches(of: Self.queue, in: publishes + deliveries, after: effects)
    #expect(batches.messages.count == (isReversed ? 2 : 0))
  }

  /// A node is killed at 10 s, and the cancel takes a second.
  @Test(arguments: [(10, 0, true), (10, 1, false), (2, 0, false)])
  func onlyAnInterruptedCancelExplainsADeliveryAfterIt(start: Int, delay: Int, isExplained: Bool)
    throws
  {
    let steps = "[{at: 10s, fault: kill, target: n1}, {after: 1s, fault: start, target: n1}]"
    let run = try EditedRun(.mirrored, "tail: 10s\nsteps: " + steps)
    let call = Invocation(
      operation: OperationID(0), client: ClientID(0), queue: Self.queue, action: .cancel)
    let events = [
      TimedEvent(at: run.time(start), .invoked(call)),
      TimedEvent(at: run.time(start + 1), .completed(call.operation, .ok(.accepted))),
    ]
    let effects = try #require(try run.result().run.timeline.effects)
    let at = run.time(start + 1 + delay)
    let breach = Witness(message: nil, operations: [], from: at, to: at, text: "")
    #expect(
      InterruptedRequests(cancelsOf: Self.queue, in: events, under: effects).explain([breach])
        == isExplained)
  }

  @Test(arguments: [(37, "60.21", true), (2, "60.21", false), (37, "60.31", false)])
  func onlyARetriedConsumeExplainsASecondAnswer(wait: Int, method: String, isExplained: Bool) {
    let call = Invocation(
      operation: OperationID(0), client: ClientID(0), queue: Self.queue,
      action: .consume(prefetch: 1))
    let at = Instant.zero + .milliseconds(wait)
    let events = [
      TimedEvent(at: .zero, .invoked(call)),
      TimedEvent(at: at, .completed(call.operation, .ok(.accepted))),
    ]
    let text = "a method that is not valid now: \(method) on channel 1, which is open"
    let breach = Witness(message: nil, operations: [], from: at, to: at, text: "\(text)")
    let consumes = InterruptedRequests(consumesOf: Self.queue, in: events)
    #expect(consumes.explain([breach]) == isExplained)
  }

  @Test func aReversedBatchExplainsNoLoss() throws {
    var run = try run(.quorum, "single-replica: 1")
    run.lose(at: 5)
    let batches = ReversedBatches(of: Self.queue, in: run.history.events, after: FaultEffects())
    #expect(try !batches.explain(judge(run)))
  }

  /// The policy is removed at 5 s, and the last publish is nacked at 20 s.
  @Test(
    arguments: [([4, 10], [], true), ([4], [10], false), ([10], [], false)]
      as [([Int], [Int], Bool)])
  func aRemovedLimitExplainsOnlyAnUnbrokenSeriesOfNacks(
    nacks: [Int], confirms: [Int], isBlocked: Bool
  ) {
    let removal = BrokerEvent(.removePolicy, number: 0, stage: .ok, on: NodeID(1), of: Self.queue)
    var events = [TimedEvent(at: .zero + .seconds(5), .broker(removal))]
    for second in nacks + confirms + [20] {
      let operation = OperationID(UInt32(second))
      let call = Invocation(
        operation: operation, client: ClientID(1), queue: Self.queue,
        action: .publish(receipt(UInt32(second)).message))
      let outcome: Outcome = confirms.contains(second) ? .ok(.confirmed) : .info(.nacked)
      events += [Event.invoked(call), .completed(operation, outcome)].map {
        TimedEvent(at: .zero + .seconds(second), $0)
      }
    }
    let blocked = BlockedPublishers(of: Self.queue, in: events.sorted { $0.at < $1.at })
    #expect(blocked.messages.contains(receipt(20).message) == isBlocked)
  }

  @Test func aDeleteCoversOnlyItsOwnQueueAndTime() {
    let steps: [(OperatorAction, ChurnOperation.Stage)] = [
      (.purge, .invoke), (.purge, .ok), (.delete, .invoke), (.delete, .ok),
    ]
    let events = steps.enumerated().map { second, step in
      TimedEvent(
        at: .zero + .seconds(second),
        .broker(BrokerEvent(step.0, number: 0, stage: step.1, on: NodeID(1), of: Self.queue)))
    }
    #expect(
      OperatorOutages.deletes(of: Self.queue, in: events) == [
        Instant.zero + .seconds(2)...Instant.zero + .seconds(9)
      ])
    #expect(OperatorOutages.deletes(of: QueueID(1), in: events).isEmpty)
  }

  @Test(
    arguments: [
      ([25], true), ([12, 25, 41], true), ([12], false), ([5, 25], false), ([25, 50], false),
      ([], false),
    ] as [([Int], Bool)])
  func maintenanceExplainsOnlyTheFailuresUntilTheNextBoot(seconds: [Int], isExplained: Bool) {
    let log = [
      (1, "Server startup complete; 0 plugins started."),
      (10, "This node is being put into maintenance (drain) mode"),
      (20, "This node is being revived from maintenance (drain) mode"),
      (40, "Server startup complete; 0 plugins started."),
    ].map { (at: Instant.zero + .seconds($0.0), line: $0.1) }
    let failures = seconds.map { Instant.zero + .seconds($0) }
    #expect(OperatorOutages.outlastMaintenance(failures, log: log) == isExplained)
  }

  private static let publish = """
    {{case_clause, {error, {{shutdown,delete}, {gen_statem,call, [a]}}}}, \
    [{rabbit_channel,deliver_to_queues,3, [{file,"a"}]}]}
    """
  private static let cancel = """
    {{case_clause,{error,noproc}}, [{rabbit_channel,cancel_consumer,4, [{file,"a"}]}]}
    """
  private static let discard = """
    {{badkey,357}, [{erlang,map_get, [357,#{}], [{error_info,#{module => erl_erts_errors}}]}, \
    {rabbit_variable_queue,lookup_pending_ack,2, [{file,"a"}]}]}
    """

  @Test(
    arguments: [
      (publish, "3.13.7", ["use-during-delete"]), (publish, "4.2.5", []),
      (publish.replacing("{shutdown,delete}", with: "badarg"), "3.13.7", []),
      (cancel, "4.3.6", ["use-during-delete", "cancel-while-down"]),
      (discard, "3.13.7", ["stale-ack-tags"]),
      (discard, "4.3.6", ["stale-ack-tags"]),
      (discard.replacing("badkey", with: "badmap"), "3.13.7", []),
    ] as [(String, String, [String])])
  func aCrashMatchesBySiteReasonAndVersion(error: String, version: String, bugs: [String]) throws {
    let detail = "crash-report: 10:00:01.5 crasher: initial call: a:init/1 exception exit: " + error
    let crash = try #require(
      CrashReport(BrokerEvent(kind: .logged, node: NodeID(1), detail: detail), queues: []))
    let matches = ["clean-logs", "at-least-once"].map { guarantee in
      var finding = TrialFinding(FindingSignature(queueType: nil, guarantee: guarantee), detail: "")
      finding.crash = crash
      return KnownMatch(
        finding, version: version,
        holds: { if case .crashReason(let text) = $0 { crash.hasInReason(text) } else { true } },
        explains: { $0.crashSite != nil })
    }
    #expect(matches[0].bugs.map(\.scenario) == bugs)
    #expect(matches.map(\.isComplete) == [!bugs.isEmpty, false])
  }
}

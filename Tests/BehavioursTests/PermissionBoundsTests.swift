import Environment
import Harness
import Judging
import Operations
import Testing
import Workloads

@testable import Stories

/// What a behaviour permits ends where its cause does.
@Suite struct PermissionBoundsTests {
  private static let redeclares = WorkloadSettings.Entry("redeclares", time: .seconds(40))
  private static let purges = WorkloadSettings.Entry("purges", time: .seconds(10))
  private static let ttl = WorkloadSettings.Entry("message-ttl", time: .seconds(1))

  enum Circumstance: CaseIterable { case none, failure, priorities, requeue, cancel, manyCancels }

  // MARK: - Purges and deletes

  @Test(arguments: Circumstance.allCases, [OperatorAction.delete, .purge])
  func aRemovalExplainsNoEarlierLoss(circumstance: Circumstance, action: OperatorAction) throws {
    for isPassed in [false, true] {
      let marks =
        circumstance == .priorities ? [WorkloadSettings.Entry("message-priorities", 3)] : []
      var run = BehaviourStory([action == .delete ? Self.redeclares : Self.purges] + marks)
      run.story.consume(prefetch: 5)
      run.process(run.publish())
      let missing = run.publish()
      if circumstance == .requeue { run.process(missing, as: .requeue) }
      if circumstance == .failure { run.restartNode() }
      for second in 0..<(isPassed ? 40 : 0) {
        if circumstance == .manyCancels || circumstance == .cancel && second == 0 { run.cancel() }
        run.process(run.publish())
        run.story.wait(.seconds(1))
      }
      run.story.wait(.seconds(20))
      // A purge that counts the message is evidence, unless the history contradicts it.
      run.operate(action, removed: action == .purge ? 1 : nil)
      if action == .delete { run.operate(.declare) }
      let undecided: Verdict = action == .purge ? .valid : .unknown
      let expected = !isPassed ? .valid : circumstance == .manyCancels ? undecided : .invalid
      let found = try run.judgement(of: .atLeastOnce)
      #expect(found?.verdict == expected, "\(found?.reason ?? "")")
    }
  }

  @Test(arguments: [(2, Verdict.valid), (3, .unknown)])
  func aPurgeInAFailureProvesOnlyItsCount(missing: Int, verdict: Verdict) throws {
    var run = BehaviourStory([Self.purges])
    run.process(run.publish())
    for _ in 0..<missing { run.publish() }
    run.restartNode()
    run.operate(.purge, removed: 2)
    let found = try run.judgement(of: .atLeastOnce)
    #expect(found?.verdict == verdict, "\(found?.reason ?? "")")
  }

  /// The message was discarded, or has expired, long before the operator acts.
  @Test(
    arguments: [
      (OperatorAction.purge, 1, "4.3.6", true, true), (.purge, 0, "4.3.6", true, false),
      (.purge, 1, "4.2.5", true, false), (.purge, 1, "4.3.6", false, false),
      (.delete, 0, "4.2.5", true, true), (.delete, 0, "4.2.5", false, false),
    ], [false, true])
  func aRemovalTakesOnlyDeadLettersThatWait(
    row: (action: OperatorAction, count: Int, version: String, isFull: Bool, isValid: Bool),
    isDiscarded: Bool
  ) throws {
    let letters = row.isFull ? "full-dead-letter-queue" : "at-least-once-dead-letters"
    var run = BehaviourStory(
      [row.action == .purge ? Self.purges : Self.redeclares, Self.ttl, .init(letters, 1)],
      version: row.version)
    run.story.consume(prefetch: 5)
    let message = run.publish()
    if isDiscarded { run.process(message, as: .discard) }
    for _ in 0..<30 {
      run.story.wait(.seconds(2))
      run.process(run.publish())
    }
    run.operate(row.action, removed: row.action == .purge ? row.count : nil)
    if row.action == .delete { run.operate(.declare) }
    let lost = try run.violations().filter { [.atLeastOnce, .deadLetters].contains($0) }
    #expect(lost.isEmpty == row.isValid)
  }

  @Test(arguments: [(1, false), (6, true)])
  func aPurgeRemovesWhatWasRequeuedOrClosed(seconds: Int, isViolated: Bool) throws {
    for isRequeued in [false, true] {
      var run = BehaviourStory([Self.purges, .init("unconfirmed-publishers", 5)])
      let message =
        isRequeued ? run.publish() : run.publishWithoutConfirm(endingAs: .info(.closedInOrder))
      if isRequeued { run.process(message, as: .requeue) }
      run.story.wait(.milliseconds(seconds * 900))
      run.operate(.purge, removed: 0)
      run.story.get(message, redelivered: isRequeued)
      run.story.settle(message)
      #expect(try run.violations() == (isViolated ? [.finalRemoval] : []))
    }
  }

  // MARK: - Consumer timeouts

  /// The timeout is 6 s. The client receives the message so many seconds after its publish.
  @Test(arguments: [(7, true, false), (1, true, true), (7, false, true)], [false, true])
  func aTimeoutRunsWhileAFaultDelaysADelivery(
    row: (seconds: Int, isDelayed: Bool, isViolated: Bool), isAckedFirst: Bool
  ) throws {
    var run = BehaviourStory([.init("consumer-timeout", time: .seconds(6))])
    if row.isDelayed {
      for stage in [FaultStage.began, .proved] { run.story.fault(0, "slow-links", stage) }
    }
    run.story.wait(.seconds(20))
    let message = run.publish()
    run.story.wait(.seconds(row.seconds))
    run.story.deliver(message, to: 2)
    if isAckedFirst { run.story.settle(message, by: 2) }
    run.process(message, by: 3, redelivered: true)
    if !isAckedFirst { run.story.settle(message, by: 2) }
    for session in [2, 3] as [UInt32] { run.process(run.publish(), by: session) }
    let guarantee: Guarantee = isAckedFirst ? .noResurrection : .exclusiveHold
    #expect(try run.violations().contains(guarantee) == row.isViolated)
  }

  // MARK: - Limits

  @Test(arguments: [ttl, .init("max-length", 1), .init("reject-publish", 3)], [false, true])
  func aLimitExcusesNoStall(limit: WorkloadSettings.Entry, isSubscribed: Bool) throws {
    var run = BehaviourStory([limit])
    if isSubscribed { run.story.consume(prefetch: 5) }
    var backlog: [MessageID] = []
    for _ in 0..<60 {
      if limit.name == "reject-publish" {
        let message = run.publish(isAccepted: backlog.count < 3)
        if backlog.count < 3 { backlog.append(message) }
      } else {
        backlog.append(run.publish())
        if backlog.count > 1 { run.witnessDrop(of: backlog.removeFirst()) }
      }
      run.story.wait(.milliseconds(1_100))
    }
    for message in backlog { run.process(message) }
    #expect(try run.violations() == (isSubscribed ? [.progress] : []))
  }

  @Test(arguments: [(0, false), (2, true)])
  func aQueueOverItsLimitRejectsSoon(seconds: Int, isViolated: Bool) throws {
    var run = BehaviourStory([.init("reject-publish", 3)])
    var messages = (0..<4).map { _ in run.publish() }
    run.story.wait(.seconds(seconds))
    messages.append(run.publish())
    for message in messages {
      run.story.get(message)
      run.story.settle(message)
    }
    #expect(try run.violations() == (isViolated ? [.queueLimits] : []))
  }

  /// The queue has been over its limit for 2 s when the last message is published.
  @Test(arguments: [(10, true), (500, true), (1_500, false)])
  func aSlowQueueMayBeAsSlowToReject(confirmMilliseconds: Int, isViolated: Bool) throws {
    var run = BehaviourStory([.init("reject-publish", 3)])
    let earlier = (0..<4).map { _ in run.publish() }
    run.story.wait(.seconds(2))
    let last = run.story.begin(1, session: 1)
    run.story.wait(.milliseconds(confirmMilliseconds))
    run.story.end(last)
    for message in earlier + [last] {
      run.story.get(message)
      run.story.settle(message)
    }
    #expect(try run.violations().contains(.queueLimits) == isViolated)
  }

  /// The dead letters have not reached their queue, and a purge may have removed them.
  @Test(
    arguments: [(.discard, false, false), (.discard, true, true), (.ack, false, true)]
      as [(SettlementKind, Bool, Bool)])
  func waitingDeadLettersFillTheirSource(kind: SettlementKind, isPurged: Bool, isViolated: Bool)
    throws
  {
    var run = BehaviourStory(
      [
        .init("max-length", 3), .init("full-dead-letter-queue", 1),
        .init("purges", time: .seconds(8)),
      ],
      version: "4.3.6")
    run.story.consume(2, prefetch: 1)
    for _ in 0..<4 { run.process(run.publish(), as: kind) }
    if isPurged { run.operate(.purge, removed: 4) }
    run.story.wait(.seconds(5))
    run.publish(isAccepted: false)
    #expect(try run.violations().contains(.queueLimits) == isViolated)
  }

  @Test(arguments: [ChurnOperation.Stage.info, .ok], [3, 2])
  func onlyAnUnansweredDeleteMayRemoveAQueueLate(outcome: ChurnOperation.Stage, strangers: Int)
    throws
  {
    var run = BehaviourStory([.init("redeclares", time: .seconds(8))])
    run.operate(.delete, outcome: outcome)
    run.operate(.declare)
    run.story.consume(2, prefetch: 1)
    run.process(run.publish())
    let evidence = EmptinessEvidence(
      looks: 0, isOpen: false, isWell: true, strangers: Array(run.plan.nodes.prefix(strangers)))
    run.story.add(
      .broker(BrokerEvent(kind: .undrained, queue: QueueID(0), evidence: .emptiness(evidence))))
    let queues = try HistoryJudge.judge(run.story.history, plan: run.plan).run.queues
    let isViolated = queues[0].finding(.eventualDrain)?.judgement == .violated
    #expect(isViolated == (outcome == .ok || strangers < 3))
  }

  /// A new channel of the embedded broker learns the queue's state from its first routed publish.
  @Test(arguments: [1, 2]) func aReturnExcusesOnlyTheNextConfirmOfANewChannel(confirms: Int) throws
  {
    var run = BehaviourStory([.init("reject-publish", 3)], system: "simulated", version: "1")
    var messages = (0..<4).map { _ in run.publish() }
    run.story.wait(.seconds(2))
    let unroutable = run.story.begin(1, session: 1)
    run.story.add(.returned(SessionID(1), unroutable))
    run.story.end(unroutable, .fail(.returned))
    for _ in 0..<confirms { messages.append(run.story.publish(1)) }
    for message in messages {
      run.story.get(message)
      run.story.settle(message)
    }
    #expect(try run.violations().contains(.queueLimits) == (confirms > 1))
  }

  @Test(arguments: [Outcome.info(.nacked), .info(.closedInOrder)], [false, true])
  func aRejectionWithoutANackNeedsAFullQueue(outcome: Outcome, isFull: Bool) throws {
    var run = BehaviourStory([.init("reject-publish", 3), Self.ttl])
    run.bindWitness()
    let backlog = (0..<(isFull ? 3 : 0)).map { _ in run.publish() }
    for _ in 0..<5 { _ = run.publishWithoutConfirm(endingAs: outcome) }
    for message in backlog { run.process(message) }
    #expect(try run.violations() == (isFull ? [] : [.queueLimits]))
  }

  @Test(arguments: [false, true])
  func aRequeuedMessageKeepsItsExpiry(isLate: Bool) throws {
    var run = BehaviourStory([Self.ttl])
    let message = run.publish()
    run.process(message, as: .requeue)
    if isLate { run.story.wait(.seconds(3)) }
    run.story.get(message, redelivered: true)
    run.story.settle(message)
    #expect(try run.violations() == (isLate ? [.queueLimits] : []))
  }

  @Test(arguments: [false, true])
  func anAckedMessageExpiresOnlyIfItsAckWasLost(isLost: Bool) throws {
    var run = BehaviourStory([Self.ttl])
    let message = run.publish()
    run.process(message)
    if isLost { run.story.lose(session: 2) }
    run.story.wait(.seconds(2))
    run.witnessDrop(of: message)
    #expect(try run.violations() == (isLost ? [] : [.queueLimits]))
  }

  /// A consumer with a prefetch of 2 is lost with its node, and what it held expires.
  @Test(arguments: [2, 3]) func aReturningNodeHasTheCreditOfExpiredDeliveries(flagged: Int) throws {
    var run = BehaviourStory([Self.ttl])
    run.story.consume(prefetch: 2)
    let held = (0..<2).map { _ in run.publish() }
    for message in held { run.story.deliver(message) }
    run.story.fault(0, "restart", .began)
    run.story.lose(session: 2)
    run.story.wait(.seconds(3))
    for message in held { run.witnessDrop(of: message) }
    for message in (0..<flagged).map({ _ in run.publish() }) {
      run.story.get(message, client: 3, redelivered: true)
      run.story.settle(message, by: 3)
    }
    run.story.fault(0, "restart", .proved)
    for node in run.plan.nodes { run.poll(node) }
    #expect(try (run.judgement(of: .linearizableBag) == .violated) == (flagged > 2))
  }

  @Test(arguments: [(1, true), (2, false)])
  func eachCancelExplainsOneUnseenDelivery(cancels: Int, isViolated: Bool) throws {
    var run = BehaviourStory([.init("delivery-limit", 2)])
    run.story.consume(prefetch: 5)
    for _ in 0..<3 { run.cancel() }
    let message = run.publish()
    run.process(message, as: .reject)
    for _ in 0..<cancels { run.cancel() }
    run.witnessDrop(of: message)
    #expect(try run.violations() == (isViolated ? [.queueLimits] : []))
  }

  // MARK: - Cancels

  /// A requeue that the consume has overtaken gives credit to the new subscription.
  @Test(arguments: [(QueueKind.plain, 2, false), (.plain, 3, true), (.quorum, 2, true)])
  func aConsumeOvertakesSettlementsOnlyInAClassicQueue(kind: QueueKind, held: Int, isViolated: Bool)
    throws
  {
    var run = BehaviourStory([.init("cancels", 1)], kind: kind)
    run.story.consume(prefetch: 1)
    let old = run.publish()
    run.story.deliver(old)
    let later = (1..<held).map { _ in run.publish() }
    let cancel = run.story.begin(.cancel, client: 2, session: 2)
    run.story.settle(old, .requeue)
    run.story.add(.completed(cancel, .ok(.accepted)))
    run.story.consume(prefetch: 1)
    for message in later { run.story.deliver(message) }
    run.story.deliver(old, redelivered: true)
    run.story.wait(.seconds(1))
    run.story.settle(old, multiple: true)
    #expect(try (run.judgement(of: .linearizableBag) == .violated) == isViolated)
  }

  /// Four subscriptions hold eight messages, and a close can also lose the acks of as many.
  @Test(arguments: [8, 9]) func aCloseReleasesOnlyWhatItsSubscriptionsHeld(flagged: Int) throws {
    var run = BehaviourStory([.init("resubscriptions", 1)])
    var held: [MessageID] = []
    for subscription in 0..<4 {
      if subscription == 0 { run.story.consume(prefetch: 2) } else { run.cancel(prefetch: 2) }
      held += [run.publish(), run.publish()]
      for message in held.suffix(2) { run.story.deliver(message) }
    }
    run.story.wait(.seconds(120))
    let unseen = (0..<flagged).map { _ in run.publish() }
    run.story.lose(session: 2)
    for message in held + unseen {
      run.story.get(message, client: 3, redelivered: true)
      run.story.settle(message, by: 3)
    }
    #expect(try (run.judgement(of: .linearizableBag) == .violated) == (flagged > 8))
  }

  // MARK: - Priorities

  @Test(arguments: [false, true]) func onlyDeadLettersOfOnePriorityKeepTheirOrder(areEqual: Bool)
    throws
  {
    var run = BehaviourStory([.init("dead-letters", 1), .init("message-priorities", 2)])
    let marks = run.marks
    let first = run.publish()
    let second = run.publish { (marks.priority(of: $0) == marks.priority(of: first)) == areEqual }
    for message in [first, second] { run.story.deliver(message) }
    run.story.settle(second, .discard, multiple: true)
    for letter in [second, first] { run.process(letter, by: 4, redelivered: true) }
    #expect(try run.violations().contains(.deadLetterOrder) == areEqual)
  }

  @Test(arguments: [
    (QueueKind.plain, "4.2.5", true), (.quorum, "4.3.6", true), (.quorum, "3.13.7", false),
  ])
  func strictLevelsAreNotServedInPublishOrder(kind: QueueKind, version: String, isViolated: Bool)
    throws
  {
    var run = BehaviourStory([.init("message-priorities", 3)], kind: kind, version: version)
    for message in (0..<12).map({ _ in run.publish() }) {
      run.story.get(message)
      run.story.settle(message)
    }
    #expect(try run.violations() == (isViolated ? [.priorityOrder] : []))
  }
}

extension BehaviourStory {
  fileprivate func judgement(of guarantee: Guarantee) throws -> Judgement? {
    try queues()[0].finding(guarantee)?.judgement
  }

  fileprivate mutating func restartNode() {
    story.fault(0, "restart", .began)
    _ = publishWithoutConfirm(endingAs: .info(.connectionLost))
    story.fault(0, "restart", .proved)
    for node in plan.nodes { poll(node) }
  }

  /// Cancels the consumer, and subscribes again.
  fileprivate mutating func cancel(prefetch: UInt16 = 5) {
    story.add(.completed(story.begin(.cancel, client: 2, session: 2), .ok(.accepted)))
    story.consume(prefetch: prefetch)
  }
}

import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import TestNeeds
import Testing

@testable import CheckerModels

/// What of a history is a queue's, and what is said about it.
@Suite struct LinearizableQueueCheckerTests {
  private func check(
    _ history: History, by checker: any CheckerIdentity.Type = LinearizableQueueChecker.self
  ) -> SuiteReport {
    CheckerSuite.check(history, criteria: Story.criteria, checkers: [checker])
  }

  private func judgements(_ story: Story) -> [Judgement?] {
    let report = check(story.history)
    #expect(report.failures == [])
    return [report.judgement(.linearizableFIFO), report.judgement(.linearizableBag)]
  }

  @Test func getsInOrderAreHeld() {
    var story = Story()
    let (first, second) = (story.publish(), story.publish(1))
    story.get(first)
    story.get(second, client: 3)
    #expect(judgements(story) == [.held, .held])
  }

  @Test func getsOutOfOrderAreNot() throws {
    var story = Story()
    let (first, second) = (story.publish(), story.publish(1))
    story.get(second)
    story.get(first, client: 3)
    #expect(judgements(story) == [.violated, .held])
    let witness = try #require(check(story.history).witnesses(.linearizableFIFO).first)
    #expect(witness.message == first)
    #expect(witness.operations == [0, 3, 1, 2].map { OperationID($0) })
    #expect(witness.from == Instant(nanoseconds: 7_000_000))
    #expect(witness.to == Instant(nanoseconds: 18_000_000))
    #expect(
      witness.text
        == "ORDER: message 0.0 was confirmed at 0.009000 s, before message 1.0 was published, but "
        + "that was delivered first, at 0.015000 s to session 2 (client 2 on n1)")
  }

  @Test func aQueueThatIsSaidToBeEmptyAndIsNot() {
    var story = Story()
    let message = story.publish()
    let operation = story.begin(.get, client: 2, session: 2)
    story.add(.completed(operation, .ok(.empty)))
    story.get(message)
    #expect(judgements(story) == [.violated, .violated])
  }

  @Test func freshMessagesWereNeverPublishedOrFailedOrCameTooEarly() {
    var (failed, unpublished, early, foreign) = (Story(), Story(), Story(), Story())
    failed.get(failed.publish(0, .fail(.returned)))
    unpublished.get(MessageID(client: ClientID(0), sequence: 7))
    early.get(MessageID(client: ClientID(0), sequence: 0))
    early.publish(0)
    foreign.get(.foreign)
    for story in [failed, unpublished, early, foreign] {
      #expect(check(story.history).witnesses(.linearizableFIFO).map(\.restates) == [[.integrity]])
    }
  }

  @Test func whatWasReturnedOrNeverPublishedMustNotCome() {
    var story = Story()
    story.get(story.publish(0, .fail(.returned)))
    #expect(judgements(story) == [.violated, .violated])
    var other = Story()
    other.get(other.publish(4))
    #expect(judgements(other) == [.violated, .violated])
    var foreign = Story()
    foreign.get(.foreign)
    #expect(judgements(foreign) == [.violated, .violated])
  }

  @Test(arguments: [
    Outcome.info(.timeout), .info(.nacked), .info(.connectionLost), .info(.runEnded),
  ]) func aPublishInDoubtMayComeOrNot(outcome: Outcome) {
    var story = Story()
    let (first, second) = (story.publish(0, outcome), story.publish(1))
    story.get(second)
    story.get(first)
    #expect(judgements(story) == [.held, .held])
  }

  // MARK: - What comes back

  /// A whole get and what the second delivery of its message is then called.
  private func again(_ between: (inout Story, MessageID) -> Void) -> Judgement? {
    var story = Story()
    let message = story.publish()
    story.get(message)
    between(&story, message)
    story.get(message, client: 3, redelivered: true)
    return judgements(story)[1]
  }

  @Test func aMessageComesTwiceOnlyIfItWentBack() {
    #expect(again { _, _ in } == .violated)
    #expect(again { $0.settle($1) } == .violated)
    #expect(again { $0.settle($1, .discard) } == .violated)
    #expect(again { $0.settle($1, .requeue) } == .held)
    #expect(again { $0.settle($1, .reject) } == .held)
    #expect(again { story, _ in story.lose(session: 2) } == .held)
  }

  @Test(arguments: [
    (false, false, Judgement.violated), (true, false, .held), (true, true, .violated),
  ])
  func aDisturbedQuorumQueueMayRequeueButNotHide(
    isFaulted: Bool, hasStaleGet: Bool, expected: Judgement
  ) {
    var story = Story()
    let message = story.publish(4)
    if isFaulted { story.fault(0, "isolate", .proved) }
    if hasStaleGet {
      let operation = story.begin(.get, client: 5, session: 5)
      story.add(.completed(operation, .ok(.empty)))
    }
    story.get(message, client: 5)
    story.settle(message, by: 5)
    story.get(message, client: 5, redelivered: true)
    let bag = check(story.history).findings.first {
      $0.guarantee == .linearizableBag && $0.queue == QueueID(1)
    }
    #expect(bag?.judgement == expected)
  }

  /// Before rules 6: of five gets that end with 404, only the first can hold a message.
  @Test(
    arguments: [(404, 1, Judgement.held), (404, 2, .violated), (541, 2, .held)]
      as [(UInt16, Int, Judgement)])
  func aGetFromAQueueThatIsDownHoldsNothing(code: UInt16, missing: Int, expected: Judgement) {
    var story = Story()
    for _ in 0..<5 {
      let refused = story.begin(.get, client: 5, session: 5)
      story.add(.completed(refused, .info(.channelClosed(code: code))))
    }
    let messages = (0..<missing).map { _ in story.publish(4) }
    let empty = story.begin(.get, client: 5, session: 5)
    story.add(.completed(empty, .ok(.empty)))
    for message in messages { story.get(message, client: 5) }
    let bag = check(story.history, by: PolledQueueChecker.self).findings.first {
      $0.guarantee == .linearizableBag && $0.queue == QueueID(1)
    }
    #expect(bag?.judgement == expected)
  }

  /// Letters in order: get and ack the message, prove the ack by a later get on its channel, inject
  /// a fault, heal it, wait five minutes, and get the message again.
  @Test(arguments: [
    ("gfr", Judgement.held), ("gfpr", .held), ("fgpr", .held), ("fhgpr", .held),
    ("fwgpr", .violated), ("gfhwpr", .held), ("gpfr", .violated), ("grf", .violated),
    ("fhwgr", .violated), ("fhwgpfr", .violated),
  ])
  func onlyAnUnprovenAckIsExcusedByAFault(steps: String, expected: Judgement) {
    var story = Story()
    let (message, other) = (story.publish(4), story.publish(4))
    for (index, step) in steps.enumerated() {
      switch step {
      case "g":
        story.get(message, client: 5)
        story.settle(message, by: 5)
      case "p": story.get(other, client: 5)
      case "f": story.fault(UInt32(index), "isolate", .proved)
      case "h": story.fault(UInt32(index), "heal", .proved)
      case "w": story.wait(.seconds(300))
      default: story.get(message, client: 5, redelivered: true)
      }
    }
    let bag = check(story.history).findings.first {
      $0.guarantee == .linearizableBag && $0.queue == QueueID(1)
    }
    #expect(bag?.judgement == expected)
  }

  /// A consumer with a prefetch of 1 acks some messages in a partition and some after its heal, and
  /// all of them return. The cut and the reconnection explain one each.
  @Test(arguments: [(1, 1, Judgement.held), (2, 0, .violated), (1, 2, .violated)])
  func aReconnectionReleasesOnlyWhatCameAfterTheHeal(before: Int, after: Int, expected: Judgement) {
    var story = Story()
    story.consume(5, prefetch: 1)
    var acked: [MessageID] = []
    for (id, name, count) in [(UInt32(0), "isolate", before), (1, "heal", after)] {
      story.fault(id, name, .began)
      story.fault(id, name, .proved)
      for _ in 0..<count {
        let message = story.publish(4)
        story.deliver(message, to: 5, queue: 1)
        story.settle(message, by: 5)
        acked.append(message)
      }
    }
    for message in acked {
      story.deliver(message, to: 5, redelivered: true, queue: 1)
      story.settle(message, by: 5)
    }
    #expect(check(story.history).judgement(.linearizableBag, 1) == expected)
  }

  /// What excuses a message is what happened to it, and not to its session.
  @Test func anExcuseBelongsToTheMessage() {
    func again(_ between: (inout Story, _ kept: MessageID, _ other: MessageID) -> Void)
      -> Judgement?
    {
      var story = Story()
      let (kept, other) = (story.publish(), story.publish())
      story.get(kept)
      story.get(other)
      between(&story, kept, other)
      story.get(kept, client: 3, redelivered: true)
      return judgements(story)[1]
    }
    #expect(again { story, _, other in story.settle(other, .requeue) } == .violated)
    #expect(again { $0.settle($2, .requeue, multiple: true) } == .held)
    #expect(
      again { story, kept, other in
        story.settle(kept)
        story.settle(other, .requeue, multiple: true)
      } == .violated)
    // Its ack may have been lost with the session, unless the channel was answered after it, or
    // the queue was empty.
    #expect(
      again { story, kept, _ in
        story.settle(kept)
        story.lose(session: 2)
      } == .held)
    #expect(
      again { story, kept, _ in
        story.settle(kept)
        story.get(story.publish())
        story.lose(session: 2)
      } == .violated)
    #expect(
      again { story, kept, other in
        story.settle(other, multiple: true)
        story.drained()
        story.lose(session: 2)
      } == .violated)
    #expect(
      again { story, kept, _ in
        story.settle(kept)
        story.get(story.publish())
        story.fault(0, "kill", .proved)
        story.lose(session: 2)
      } == .violated)
  }

  /// What is given back after somebody else got it for good had not gone back before.
  @Test func aReturnExplainsNothingThatCameBefore() {
    var story = Story()
    let message = story.publish()
    story.get(message)
    story.get(message, client: 3, redelivered: true)
    story.settle(message, by: 3, .requeue)
    #expect(judgements(story) == [.violated, .violated])
    // The flags rule out that the lost session had it first.
    story.lose(session: 3)
    #expect(judgements(story) == [.violated, .violated])
  }

  @Test func twoOfThreeReturnsMustBeExplained() {
    var story = Story()
    let message = story.publish()
    story.get(message, client: 3)
    story.get(message, redelivered: true)
    story.lose(session: 3)
    #expect(judgements(story) == [.held, .held])
    story.get(message, redelivered: true)
    #expect(judgements(story) == [.violated, .violated])
  }

  @Test func aSessionThatIsLostLaterMayHaveBeenTheFirstToGetIt() {
    var story = Story()
    let message = story.publish()
    let early = story.begin(.get, client: 3, session: 3)
    story.get(message, redelivered: true)
    story.add(.completed(early, .ok(.message(story.receipt(message, 3, redelivered: false)))))
    story.lose(session: 3)
    #expect(judgements(story) == [.held, .held])
    // The end of the run loses nothing.
    var other = Story()
    other.get(other.publish())
    other.get(MessageID(client: ClientID(0), sequence: 0), client: 3)
    other.add(.phase(.done))
    other.lose(session: 3)
    #expect(
      check(History(header: Story.header, events: other.events))
        .judgement(.linearizableBag) == .violated)
  }

  /// What a get in doubt took may be back, and then it was away in between.
  @Test func aGetInDoubtExplainsOneMessage() {
    func story(doubts: Int) -> Story {
      var story = Story()
      let (first, second, third) = (story.publish(), story.publish(), story.publish())
      for _ in 0..<doubts {
        let operation = story.begin(.get, client: 3, session: 3)
        story.add(.completed(operation, .info(.timeout)))
      }
      story.lose(session: 3)
      for message in [third, first, second] { story.get(message, redelivered: message != third) }
      return story
    }
    #expect(judgements(story(doubts: 1)) == [.violated, .violated])
    #expect(judgements(story(doubts: 2)) == [.held, .held])
  }

  // MARK: - What is not judged

  private func reason(_ story: Story, queue: UInt32 = 0) -> Judgement? {
    check(story.history).judgement(.linearizableFIFO, queue)
  }

  @Test func aQueueWithoutDeliveriesIsNotJudged() {
    var story = Story()
    story.deliver(story.publish())
    #expect(reason(story) == .held)
    #expect(reason(story, queue: 1) == .notExercised("no dequeue was answered"))
  }

  @Test func deadLettersAreNotJudged() {
    var story = Story()
    story.get(story.publish())
    var history = story.history
    history.header.queues[0].deadLetters = QueueID(1)
    let report = check(history)
    #expect(report.judgement(.linearizableFIFO, 0) == .held)
    #expect(report.judgement(.linearizableFIFO, 1)?.name == "not exercised")
  }

  @Test func historiesThatContradictThemselvesAreUnknown() {
    var story = Story()
    let message = story.publish()
    story.add(
      .invoked(
        Invocation(
          operation: OperationID(9), client: ClientID(0), queue: QueueID(0),
          action: .publish(message))))
    let report = check(story.history)
    #expect(report.failures.map(\.reason) == ["message 0.0 is published twice"])
  }

  // MARK: - Histories and operations

  /// The checker says the same of a history as the passes say of the operations in it.
  @Test(.needs(.time)) func historiesAreReadAsTheirOperations() throws {
    let shapes = [
      RandomQueueOperations.Shape(operations: 12, batches: 2),
      .init(operations: 30, clients: 3, crashes: 9, batches: 3),
      .init(operations: 20, clients: 3, crashes: 9, batches: 2, givesBack: true),
    ]
    var seen: [Judgement?: Int] = [:]
    for seed in Sample.seeds(0..<6000) {
      var (operations, values) = RandomQueueOperations.any(
        shapes[Int(seed % 3)], seed: seed)
      operations = QueueHistory.completingBatches(operations)
      let log = try QueueOperations(ordering: operations, values: values)
      let report = check(QueueHistory.make(operations, seed: seed), by: PolledQueueChecker.self)
      try #require(report.failures == [], "seed \(seed)")
      guard report.judgement(.linearizableFIFO)?.name != "not exercised" else { continue }
      let expected = [
        LinearizableFIFO.firstViolation(in: log), LinearizableBag.firstViolation(in: log),
      ].map { $0 == nil ? Judgement.held : .violated }
      let found = [Guarantee.linearizableFIFO, .linearizableBag].map { report.judgement($0) }
      try #require(found == expected, "seed \(seed): \(operations)")
      for judgement in found { seen[judgement, default: 0] += 1 }
    }
    guard Sample.isComplete else { return }
    #expect(seen.count == 2)
    #expect(seen.values.allSatisfy { $0 > 2000 }, "\(seen)")
  }

  @Test func aBrokerThatLendsMessagesIsNeverAccused() throws {
    var (repeats, doubts, empties) = (0, 0, 0)
    for seed in Sample.seeds(0..<10_000) {
      let history = LendingBroker.make(seed: seed)
      let report = check(history)
      try #require(report.failures == [], "seed \(seed)")
      for guarantee in LinearizableQueueChecker.guarantees {
        let finding = try #require(report.finding(guarantee, of: QueueID(0)))
        try #require(finding.judgement == .held, "seed \(seed): \(finding)")
      }
      let figures = LendingBroker.figures(of: history)
      repeats += figures.repeats
      doubts += figures.doubts
      empties += figures.empties
    }
    guard Sample.isComplete else { return }
    #expect(repeats > 2000 && doubts > 5000 && empties > 5000, "\(repeats) \(doubts) \(empties)")
  }
}

import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

extension QueueAllowance {
  static func test(
    _ policy: DropPolicy = DropPolicy(), autoAck: Bool = false, transient: Bool = false,
    queue: UInt32 = 0
  ) -> QueueAllowance {
    var allowance = QueueAllowance(queue: QueueID(queue), policy: policy)
    allowance.largestMessage = 100
    allowance.acknowledgesAutomatically = autoAck
    allowance.isTransient = transient
    return allowance
  }
}

extension Story {
  func check(allowing allowance: QueueAllowance) -> SuiteReport {
    var criteria = Story.swift
    criteria.allowances = [allowance]
    return CheckerSuite.check(history, criteria: criteria)
  }

  /// Publishes, delivers and acks messages, one at a time.
  mutating func pass(_ count: Int, to session: UInt32 = 2) {
    for _ in 0..<count {
      let message = publish()
      deliver(message, to: session)
      settle(message, by: session)
    }
  }
}

@Suite struct DropRuleTests {
  private let ttl = QueueAllowance.test(DropPolicy(messageTTL: .seconds(5)))

  /// Expects this outcome of the one message that the story leaves missing.
  private func expect(_ fate: Fate, _ story: Story, _ allowance: QueueAllowance) throws {
    var story = story
    for queue in story.header.queues { story.drained(queue.id.rawValue) }
    let report = story.check(allowing: allowance)
    let totals = try #require(report.totals.first)
    let lost =
      totals[.lost] + totals[.droppedUnacknowledged].messages + totals[.lostDeadLetter].messages
    #expect(report.failures == [])
    #expect(lost == (fate == .lost ? 1 : 0))
    #expect(totals[.droppedByPolicy] == (fate == .droppedByPolicy ? 1 : 0))
    #expect(totals[.lostByClientChoice] == (fate == .lostByClientChoice ? 1 : 0))
  }

  /// A jump shortens the TTL by its own size, and only once a fault has begun.
  @Test(arguments: [(5, true, Fate.droppedByPolicy), (2, true, .lost), (5, false, .lost)])
  func aClockJumpExplainsNoMoreThanItsOffset(offset: Int, hasJumped: Bool, fate: Fate) throws {
    var (story, allowance) = (Story(), ttl)
    allowance.clockSkew = .seconds(offset)
    story.publish()
    if hasJumped { story.fault(0, "clock-jump", .began) }
    story.pass(1)
    try expect(fate, story, allowance)
  }

  @Test(arguments: [(1, 0, Fate.lost), (6, 0, .droppedByPolicy), (1, 60, .lost)])
  func aTTLNeedsTime(beforeNext: Int, beforeEnd: Int, fate: Fate) throws {
    var story = Story()
    story.publish()
    story.wait(.seconds(beforeNext))
    story.pass(1)
    story.wait(.seconds(beforeEnd))
    try expect(fate, story, ttl)
  }

  @Test(arguments: [(1, Fate.lost), (6, .droppedByPolicy)])
  func aLostConsumerMayHaveHeldItUntilItExpired(seconds: Int, fate: Fate) throws {
    var story = Story()
    story.consume(3, prefetch: 1)
    story.publish()
    story.pass(1)
    story.lose(session: 3)
    story.wait(.seconds(seconds))
    try expect(fate, story, ttl)
  }

  @Test(arguments: [
    (DropPolicy(maxLength: 3), Fate.droppedByPolicy), (DropPolicy(maxLength: 4), .lost),
    (DropPolicy(maxLengthBytes: 399), .droppedByPolicy), (DropPolicy(maxLengthBytes: 400), .lost),
    (DropPolicy(maxLength: 3, overflow: .rejectPublish), .lost),
  ])
  func aLengthLimitNeedsAFullQueue(policy: DropPolicy, fate: Fate) throws {
    var story = Story()
    story.publish()
    let behind = (0..<3).map { _ in story.publish() }
    for message in behind {
      story.deliver(message)
      story.settle(message)
    }
    story.pass(10)
    try expect(fate, story, .test(policy))
  }

  @Test func lostMessagesDoNotFillTheQueueForEachOther() throws {
    var story = Story()
    story.fault(0, "isolate", .proved)
    for _ in 0..<20 { story.publish() }
    story.pass(20)
    story.drained()
    let report = story.check(allowing: .test(DropPolicy(maxLength: 5)))
    let totals = try #require(report.totals.first)
    #expect(totals[.lost] == 20)
  }

  @Test(arguments: [
    (2, false, Fate.lost), (3, false, .droppedByPolicy), (2, true, .droppedByPolicy),
  ])
  func aDeliveryLimitNeedsRequeues(requeues: Int, losesConsumer: Bool, fate: Fate) throws {
    var story = Story()
    story.consume(3, prefetch: 1)
    let message = story.publish()
    for number in 0..<requeues {
      story.deliver(message, redelivered: number > 0)
      story.settle(message, .requeue)
    }
    if losesConsumer { story.lose(session: 3) }
    try expect(fate, story, .test(DropPolicy(deliveryLimit: 2)))
  }

  @Test(arguments: [(1, Fate.lost), (6, .droppedByPolicy)])
  func aDeadLetterMayExpireInItsNewQueue(seconds: Int, fate: Fate) throws {
    var story = Story(header: Story.letters)
    let message = story.publish()
    story.deliver(message)
    story.settle(message, .discard)
    story.wait(.seconds(seconds))
    try expect(fate, story, .test(ttl.policy, queue: 1))
  }

  @Test(arguments: [
    ("in flight", Fate.lostByClientChoice), ("passed over", .lost), ("long after", .lost),
    ("no failure", .lost),
  ])
  func automaticAcksLoseOnlyWhatWasInFlight(timing: String, fate: Fate) throws {
    var story = Story()
    story.consume(prefetch: 0)
    story.pass(1)
    if timing != "long after" { story.publish() }
    if timing == "passed over" { story.pass(1) }
    if timing != "no failure" { story.lose(session: 2) }
    story.wait(.seconds(60))
    if timing == "long after" { story.publish() }
    try expect(fate, story, .test(autoAck: true))
  }

  @Test(arguments: [
    ("kill", true, Fate.lostByClientChoice), ("kill", false, .lost), ("isolate", true, .lost),
    ("reset-clients", true, .lost), ("crash-log-writer", true, .lost),
    ("crash-leader", true, .lost),
  ])
  func transientMessagesNeedANodeToStop(fault: String, isBefore: Bool, fate: Fate) throws {
    var story = Story()
    if isBefore { story.publish() }
    story.fault(0, fault, .proved)
    if !isBefore { story.publish() }
    try expect(fate, story, .test(transient: true))
  }

  @Test(arguments: [(1, true), (6, false)])
  func otherCheckersAccuseOnlyIfNothingCanHaveBeenDropped(seconds: Int, isViolated: Bool) {
    var story = Story()
    story.publish()
    story.wait(.seconds(seconds))
    let next = story.publish()
    story.get(next)
    story.settle(next)
    story.drained()
    let report = story.check(allowing: ttl)
    for guarantee in [Guarantee.linearizableFIFO, .exactlyOnceEffect] {
      #expect((report.judgement(guarantee) == .violated) == isViolated)
    }
    #expect(report.judgement(.exactlyOnceEffect) != .held)
    #expect(report.measure(.unorderedDrops, of: QueueID(0)) == (isViolated ? nil : .count(1)))
  }

  @Test func aDropDoesNotExplainARepeatedDequeue() {
    var story = Story()
    let message = story.publish()
    story.get(message)
    story.settle(message)
    story.wait(.seconds(6))
    story.get(message)
    story.settle(message)
    story.drained()
    #expect(story.check(allowing: ttl).judgement(.linearizableBag) == .violated)
  }

  @Test(arguments: [DropPolicy.Overflow.dropHead, .rejectPublish])
  func aFullQueueThatNacksIsNoOutage(overflow: DropPolicy.Overflow) {
    var story = Story()
    for _ in 0..<20 { story.publish(0, .info(.nacked)) }
    story.publish()
    let report = story.check(allowing: .test(DropPolicy(maxLength: 1, overflow: overflow)))
    #expect((report.judgement(.boundedUnavailability) == .violated) == (overflow == .dropHead))
  }

  @Test(arguments: [false, true])
  func aResendIsADuplicateIfBothAttemptsArrive(bothArrive: Bool) throws {
    var story = Story()
    let first = story.publish(0, .info(.timeout))
    if bothArrive { story.deliver(first) }
    story.pass(2)
    var allowance = QueueAllowance.test()
    allowance.resendsUnconfirmed = true
    let totals = try #require(story.check(allowing: allowance).totals.first)
    #expect(totals.resent == 1)
    #expect(totals.duplicatedByResend == (bothArrive ? 1 : 0))
    #expect(totals.duplicated == 0)
  }
}

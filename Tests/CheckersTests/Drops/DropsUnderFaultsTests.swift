import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

@Suite struct DropsUnderFaultsTests {
  static let policies = [
    DropPolicy(messageTTL: .seconds(30)), DropPolicy(maxLength: 20), DropPolicy(deliveryLimit: 0),
  ]

  /// Fills the queue and outlasts the TTL, so that only passing over can expose a loss.
  private func totals(_ story: Story, _ policy: DropPolicy) throws -> LedgerTotals {
    var story = story
    story.open(session: 9, client: 2)
    let backlog = (0..<20).map { _ in story.publish() }
    for message in backlog {
      story.deliver(message, to: 9)
      story.settle(message, by: 9)
    }
    story.wait(.seconds(60))
    story.drained()
    var criteria = Story.criteria
    criteria.allowances = [.test(policy)]
    let report = CheckerSuite.check(story.history, criteria: criteria, checkers: [Ledger.self])
    return try #require(report.totals.first)
  }

  @Test(arguments: DropsUnderFaultsTests.policies, [(0, 0), (5, 0), (2, 3)] as [(UInt16, Int)])
  func aLostConsumerExplainsAtMostItsPrefetch(policy: DropPolicy, row: (UInt16, Int)) throws {
    let (prefetch, lost) = row
    var story = Story()
    story.consume(3, prefetch: prefetch)
    story.fault(0, "kill", .proved)
    for _ in 0..<5 { story.publish() }
    story.pass(1)
    story.lose(session: 3)
    let found = try totals(story, policy)
    #expect(found[.lost] == lost)
    #expect(found[.droppedByPolicy] == 5 - lost)
  }

  @Test(arguments: DropsUnderFaultsTests.policies, [("before", 1), ("during", 0), ("after", 1)])
  func aFaultExplainsNothingFarFromIt(policy: DropPolicy, row: (String, Int)) throws {
    let (timeOfLoss, lost) = row
    var story = Story()
    story.consume(3, prefetch: 0)
    for time in ["before", "during", "after"] {
      if time == "during" { story.fault(0, "kill", .began) }
      if time == timeOfLoss { story.publish() }
      story.pass(1)
      story.wait(.seconds(15))
    }
    let found = try totals(story, policy)
    #expect(found[.lost] == lost)
    #expect(found[.droppedByPolicy] == 1 - lost)
  }

  @Test(arguments: DropsUnderFaultsTests.policies, [(0, 1), (15, 2)])
  func anUnansweredGetExplainsOneMessageNearIt(policy: DropPolicy, row: (Int, Int)) throws {
    let (seconds, lost) = row
    var story = Story()
    let get = story.begin(.get, client: 3, session: 3)
    story.add(.completed(get, .info(.timeout)))
    story.lose(session: 3)
    story.wait(.seconds(seconds))
    for _ in 0..<2 { story.publish() }
    story.pass(1)
    let found = try totals(story, policy)
    #expect(found[.lost] == lost)
  }

  /// The isolated master's publisher is heard of again after `seconds`; the other one at once.
  @Test(arguments: [(10, 49), (31, 0)])
  func anIsolatedMasterMustKeepMessagesForTheirTTL(seconds: Int, lost: Int) throws {
    var story = Story()
    story.consume(3, prefetch: 1)
    story.fault(0, "isolate", .began)
    for _ in 0..<50 { story.publish() }
    let other = story.publish(1)
    story.deliver(other, to: 3)
    story.settle(other, by: 3)
    story.wait(.seconds(seconds))
    story.pass(1)
    let found = try totals(story, DropPolicy(messageTTL: .seconds(30)))
    #expect(found[.lost] == lost)
    #expect(found[.droppedByPolicy] == 50 - lost)
  }

  @Test(arguments: [("pause", "resume", 0), ("kill", "start", 1)])
  func aResumedNodeMayDeliverToALostConsumer(fault: String, repair: String, lost: Int) throws {
    var story = Story()
    story.consume(3, prefetch: 1)
    story.fault(0, fault, .proved)
    story.lose(session: 3)
    story.wait(.seconds(20))
    story.fault(1, repair, .proved)
    story.publish()
    story.pass(1)
    let found = try totals(story, DropPolicy(messageTTL: .seconds(30)))
    #expect(found[.lost] == lost)
  }

  @Test(arguments: [(false, 0), (true, 1)])
  func unconfirmedPublishesArriveOnlyUntilRecovery(hasRecovered: Bool, lost: Int) throws {
    var story = Story()
    for _ in 0..<20 { story.publish(1, .info(.timeout)) }
    story.fault(0, "kill", .proved)
    if hasRecovered { story.fault(1, "start", .proved) }
    story.wait(.seconds(300))
    story.publish()
    story.pass(1)
    let found = try totals(story, DropPolicy(maxLength: 20))
    #expect(found[.lost] == lost)
  }
}

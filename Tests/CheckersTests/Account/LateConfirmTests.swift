import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

@Suite struct LateConfirmTests {
  /// Publishes two messages that nobody receives; the words say what happens to them afterwards.
  private func report(_ script: String, rules: RulesVersion = .current) -> SuiteReport {
    var story = Story()
    let (first, second) = (story.begin(), story.begin())
    func answer(_ sequence: UInt64, multiple: Bool = false, positive: Bool = true) -> Event {
      .answered(
        ConfirmAnswer(
          session: SessionID(0), sequence: sequence, multiple: multiple, positive: positive))
    }
    for word in script.split(separator: " ") {
      switch word {
      case "timeouts": for message in [first, second] { story.end(message, .info(.timeout)) }
      case "ack-1": story.add(answer(1))
      case "ack-2": story.add(answer(2))
      case "ack-both": story.add(answer(2, multiple: true))
      case "ack-all": story.add(answer(0, multiple: true))
      case "nack-1": story.add(answer(1, positive: false))
      case "return-1": story.add(.returned(SessionID(0), first))
      case "return-unknown": story.add(.returned(SessionID(0), .foreign))
      case "deliver-1":
        story.deliver(first)
        story.settle(first)
      case "requeue-1":
        story.deliver(first)
        story.settle(first, .requeue)
      default: story.drained()
      }
    }
    var criteria = Story.criteria
    criteria.rules = Rules(rules)
    return CheckerSuite.check(story.history, criteria: criteria, checkers: [Ledger.self])
  }

  @Test(arguments: [
    ("timeouts drain", 0, 0, 0), ("timeouts ack-1 drain", 1, 1, 0),
    ("timeouts ack-2 ack-1 drain", 2, 2, 0), ("timeouts ack-both drain", 2, 2, 0),
    ("timeouts ack-all drain", 2, 2, 0), ("timeouts ack-1 ack-1 drain", 1, 1, 0),
    ("ack-1 timeouts drain", 1, 1, 0), ("ack-both timeouts drain", 2, 2, 0),
    ("timeouts nack-1 ack-both drain", 1, 1, 0), ("timeouts return-1 ack-both drain", 1, 1, 0),
    ("return-1 timeouts ack-1 drain", 0, 0, 0),
    ("timeouts return-unknown ack-1 ack-2 drain", 1, 1, 0),
    ("timeouts deliver-1 ack-1 drain", 1, 0, 0), ("timeouts requeue-1 ack-1 drain", 1, 1, 0),
    ("timeouts ack-1", 1, 0, 1), ("timeouts drain ack-1", 1, 0, 1),
  ])
  func anAckIsAConfirmWheneverItArrives(
    script: String, confirmed: Int, lost: Int, unaccounted: Int
  ) throws {
    let report = report(script)
    let account = try #require(report.accounts.first)
    #expect(account.confirmed == confirmed)
    #expect(report.totals.first?.lateConfirms == confirmed)
    #expect(account.missing.count { $0.placement == .lost } == lost)
    #expect(account.unaccounted.count == unaccounted)
    let verdict = report.finding(.atLeastOnce, of: QueueID(0))?.judgement.verdict
    let isUndecided = unaccounted > 0 || confirmed == 0
    #expect(verdict == (lost > 0 ? .invalid : isUndecided ? .unknown : .valid))
  }

  @Test func earlierRulesIgnoreIt() {
    let totals = report("timeouts ack-both drain", rules: .evidence).totals.first
    #expect(totals?.confirmed == 0)
    #expect(totals?[.vanished] == 2)
  }

  @Test func aPublishThatIsWrittenAfterItsTimeoutCanBeConfirmed() {
    var story = Story()
    let message = story.begin(session: nil)
    story.end(message, .info(.timeout))
    story.add(.written(Written(operation: OperationID(0), session: SessionID(0), sequence: 1)))
    story.add(
      .answered(ConfirmAnswer(session: SessionID(0), sequence: 1, multiple: false, positive: true)))
    story.drained()
    let report = CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [Ledger.self])
    #expect(report.accounts.first?.missing == [QueueAccount.Entry(message, .lost)])
  }
}

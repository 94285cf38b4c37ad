import Checkers
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

/// What a correct broker may do around a basic.cancel, and what it may not.
@Suite struct CancelTests {
  private func violated(_ story: Story) -> [Guarantee] {
    let checkers: [any CheckerIdentity.Type] = [
      Ledger.self, DeliveryProtocol.self, Prefetch.self, Redelivery.self, Orphans.self,
    ]
    let report = CheckerSuite.check(story.history, criteria: Story.criteria, checkers: checkers)
    #expect(report.failures == [])
    return report.findings.filter { $0.judgement == .violated }.map(\.guarantee)
  }

  private func cancel(in story: inout Story) {
    let operation = story.begin(.cancel, client: 2, session: 2)
    story.add(.completed(operation, .ok(.accepted)))
  }

  @Test func deliveriesArriveUntilCancelOkAndStayHeld() {
    var story = Story()
    story.consume(prefetch: 1)
    let messages = (0..<2).map { _ in story.publish() }
    let operation = story.begin(.cancel, client: 2, session: 2)
    story.deliver(messages[0])
    story.add(.completed(operation, .ok(.accepted)))
    story.consume(prefetch: 1)
    story.deliver(messages[1])
    for message in messages { story.settle(message) }
    story.drained()
    #expect(violated(story) == [])
  }

  @Test func aDeliveryInFlightMayBeRequeuedUnseen() {
    var story = Story()
    story.consume(2, prefetch: 1)
    let messages = (0..<2).map { _ in story.publish() }
    story.consume(3, prefetch: 1)
    let operation = story.begin(.cancel, client: 2, session: 2)
    story.deliver(messages[1], to: 3)
    story.settle(messages[1], by: 3)
    story.add(.completed(operation, .ok(.accepted)))
    story.deliver(messages[0], to: 3, redelivered: true)
    story.settle(messages[0], by: 3)
    story.drained()
    #expect(violated(story) == [])
  }

  @Test func aHeldMessageMayNotArriveAgainAfterAResubscription() {
    var story = Story()
    story.consume(prefetch: 5)
    let message = story.publish()
    story.deliver(message)
    cancel(in: &story)
    story.consume(prefetch: 5)
    story.deliver(message)
    #expect(violated(story).contains(.flaggedRedelivery))
  }
}

import Checkers
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Stories

/// A consumer timeout excuses two holders of a message only if the first has timed out.
@Suite struct ConsumerTimeoutTests {
  private func finding(_ story: Story, timeout: Duration? = .seconds(10)) -> Finding? {
    var criteria = Story.criteria
    criteria.consumerTimeouts[QueueID(0)] = timeout
    return story.check(criteria).finding(.exclusiveHold, of: QueueID(0))
  }

  private func cancelByBroker(_ story: inout Story) {
    let cancel = story.begin(.cancel, client: 2, session: nil)
    story.add(.completed(cancel, .fail(.notWritten)))
  }

  @Test(
    arguments: [
      (0, 10, 1), (8, 10, 1), (10, 10, 0), (60, 10, 0), (60, 3_600, 1), (60, nil, 1),
    ] as [(Int, Int?, Int)], [false, true])
  func aHoldMustReachTheTimeout(row: (held: Int, timeout: Int?, violations: Int), acks: Bool) {
    var story = Story()
    let message = story.publish()
    // Waiting in the queue does not count.
    story.wait(.seconds(100))
    story.deliver(message, to: 2)
    story.wait(.seconds(row.held))
    story.deliver(message, to: 3, redelivered: true)
    story.settle(message, by: 3)
    // Nor does a timeout after the overlap.
    story.wait(.seconds(20))
    if acks { story.settle(message, by: 2) }
    let found = finding(story, timeout: row.timeout.map { .seconds($0) })
    #expect(found?.violations == row.violations)
    #expect(found?.exemptions.map(\.exemption) == (row.violations == 0 ? [.consumerTimeout] : []))
  }

  @Test(arguments: [(10, true, 0), (10, false, 1), (1, true, 1)])
  func theCancelAfterATimeoutMayRequeueNewerDeliveries(
    held: Int, isCancelled: Bool, violations: Int
  ) {
    var story = Story()
    let (old, new) = (story.publish(), story.publish())
    story.deliver(old, to: 2)
    story.wait(.seconds(held))
    story.deliver(new, to: 2)
    story.deliver(new, to: 3, redelivered: true)
    if isCancelled { cancelByBroker(&story) }
    #expect(finding(story)?.violations == violations)
  }

  @Test func aTimedOutConsumerMayDisconnectLater() {
    var story = Story()
    let message = story.publish()
    story.deliver(message, to: 2)
    story.wait(.seconds(10))
    story.deliver(message, to: 3, redelivered: true)
    story.lose(session: 2)
    #expect(finding(story)?.judgement == .held)
    #expect(finding(story, timeout: .seconds(60))?.judgement.verdict == .unknown)
  }

  /// Brokers check timeouts only at intervals, so an overdue delivery may still be held. Its ack
  /// then gives credit to a new subscription with the same tag.
  @Test(arguments: [(2, false), (3, true)])
  func anOverdueDeliveryOfAnEarlierSubscriptionGivesOneCredit(atOnce: Int, isViolated: Bool) {
    var story = Story()
    let messages = (0...atOnce).map { _ in story.publish() }
    story.consume(prefetch: 1)
    story.deliver(messages[0], to: 2)
    story.wait(.seconds(20))
    let cancel = story.begin(.cancel, client: 2, session: 2)
    story.add(.completed(cancel, .ok(.accepted)))
    story.wait(.seconds(20))
    story.consume(prefetch: 1)
    story.settle(messages[0], by: 2)
    story.wait(.seconds(20))
    for message in messages.dropFirst() { story.deliver(message, to: 2) }
    for message in messages.dropFirst() { story.settle(message, by: 2) }
    story.drained()
    var criteria = Story.criteria
    criteria.consumerTimeouts[QueueID(0)] = .seconds(10)
    let report = CheckerSuite.check(
      story.history, criteria: criteria, checkers: [LinearizableQueueChecker.self])
    #expect(report.judgement(.linearizableBag) == (isViolated ? .violated : .held))
  }

  @Test func oneTimeoutExcusesNoOtherConsumer() {
    var story = Story()
    let (first, second) = (story.publish(), story.publish())
    story.deliver(first, to: 2)
    story.wait(.seconds(10))
    cancelByBroker(&story)
    story.deliver(first, to: 3, redelivered: true)
    story.deliver(second, to: 3)
    story.open(session: 6, client: 3)
    story.deliver(second, to: 6, redelivered: true)
    #expect(finding(story)?.witnesses.map(\.message) == [second])
  }
}

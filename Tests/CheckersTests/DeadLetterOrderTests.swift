import Checkers
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Stories

/// Dead letters keep their order unless something else than the head of the queue removed them.
@Suite struct DeadLetterOrderTests {
  enum Variation: CaseIterable {
    case none, laterFault, laterSessionLoss
    case inOrder, discarded, requeued, otherPublisher, otherConsumer, redelivered
    case fault, sessionLoss, lateSessionLoss, cancel, unansweredGet, earlierRules

    var isViolation: Bool { [.none, .laterFault, .laterSessionLoss].contains(self) }
  }

  /// Unless the variation changes it, two messages expire and the second arrives first.
  @Test(arguments: Variation.allCases)
  func anOvertakenDeadLetter(_ variation: Variation) {
    var story = Story(header: Story.letters)
    story.consume(2, prefetch: 1)
    let (first, second) = (story.publish(), story.publish(variation == .otherPublisher ? 1 : 0))
    switch variation {
    case .discarded, .requeued:
      story.deliver(first)
      story.settle(first, variation == .discarded ? .discard : .requeue)
    case .fault: story.fault(0, "kill", .began)
    case .sessionLoss: story.lose(session: 2)
    case .cancel: _ = story.begin(.cancel, client: 2, session: 2)
    case .unansweredGet:
      story.add(.completed(story.begin(.get, client: 3, session: 3), .info(.timeout)))
    case .otherConsumer: story.open(session: 6, client: 5)
    default: break
    }
    story.wait(.seconds(5))
    let order = variation == .inOrder ? [first, second] : [second, first]
    story.deliver(order[0], to: 5, queue: 1)
    story.deliver(
      order[1], to: variation == .otherConsumer ? 6 : 5, redelivered: variation == .redelivered,
      queue: 1)
    if variation == .lateSessionLoss { story.lose(session: 2) }
    story.wait(.seconds(5))
    if variation == .laterFault { story.fault(0, "kill", .began) }
    if variation == .laterSessionLoss { story.lose(session: 2) }

    var criteria = Story.criteria
    criteria.minimumConfirmed = 2
    if variation == .earlierRules { criteria.rules = Rules(.evidence) }
    let report = story.check(criteria)
    #expect(report.failures == [])
    #expect(
      report.witnesses(.channelOrder, 1).map(\.message) == (variation.isViolation ? [first] : []))
    if variation == .inOrder { #expect(report.judgement(.channelOrder, 1) == .held) }
  }
}

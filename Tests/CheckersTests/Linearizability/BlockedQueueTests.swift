import Checkers
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

/// A client gives up its consume, but its channel subscribes when the queue answers at last.
@Suite struct BlockedQueueTests {
  enum Variant: CaseIterable {
    case blocked, answered, shortWait, servedOthers, flaggedLater
  }

  @Test(arguments: Variant.allCases)
  func onlyAChannelThatWaitedForASilentQueueTakesMessagesLate(variant: Variant) {
    var story = Story()
    story.consume(3, prefetch: 0)
    func serve(redelivered: Bool) {
      let message = story.publish()
      story.deliver(message, to: 3, redelivered: redelivered)
      story.settle(message, by: 3)
    }
    let consume = story.begin(.consume(prefetch: 0), client: 2, session: 2)
    story.wait(.seconds(variant == .shortWait ? 2 : 15))
    if variant == .servedOthers { serve(redelivered: false) }
    story.add(.completed(consume, variant == .answered ? .ok(.accepted) : .info(.timeout)))
    story.lose(session: 2)
    story.wait(.seconds(100))
    serve(redelivered: false)
    if variant == .flaggedLater { story.wait(.seconds(100)) }
    serve(redelivered: true)
    story.drained()
    let report = CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [LinearizableQueueChecker.self])
    #expect(report.judgement(.linearizableBag) == (variant == .blocked ? .held : .violated))
  }
}

import Environment
import Testing

@testable import Checkers

@Suite struct SkippedPublishTests {
  /// After an alarm, a channel returns an old publish before older ones are confirmed.
  @Test(arguments: [false, true]) func onlyAnAnswerOfTheQueueSkipsAPublish(isReturned: Bool) {
    var publisher = PublisherProgress()
    publisher.write(0, at: .zero)
    publisher.write(1, at: .zero)
    publisher.answer(1, isReturned: isReturned)
    #expect(publisher.skipped?.message == (isReturned ? nil : 0))
  }
}

import Environment
import Harness
import Operations
import Record
import Testing

@testable import Checkers
@testable import Stories

@Suite struct SkippedPublishTests {
  /// After an alarm, a channel returns an old publish before older ones are confirmed.
  @Test(arguments: [false, true]) func onlyAnAnswerOfTheQueueSkipsAPublish(isReturned: Bool) {
    var publisher = PublisherProgress()
    publisher.write(0, at: .zero)
    publisher.write(1, at: .zero)
    publisher.answer(1, isReturned: isReturned)
    #expect(publisher.skipped?.message == (isReturned ? nil : 0))
  }

  @Test(arguments: [false, true]) func anAckAfterAnUnattributedReturnIsNoConfirm(isReturned: Bool)
    throws
  {
    var story = Story()
    _ = story.begin()
    if isReturned { story.add(.returned(SessionID(0), .foreign)) }
    story.add(
      .answered(ConfirmAnswer(session: SessionID(0), sequence: 1, multiple: false, positive: true)))
    let criteria = Criteria(minimumConfirmed: 1, unavailabilityBound: .seconds(60))
    let record = try HistoryRecord.of(story.history, criteria: criteria)
    #expect(record.messages[0].followsReturn == isReturned)
  }
}

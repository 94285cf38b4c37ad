import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Stories

/// A leader that was paused wakes up, does not know that it was replaced, and delivers again what
/// another one has delivered meanwhile.
@Suite struct PausedLeaderTests {
  /// Both consumers have a prefetch of 1. The second one gets `count` messages, marked, while the
  /// leader of the first one sleeps; then the first one gets them, unmarked, each behind its ack.
  private func story(count: Int, acks: Bool = true) -> Story {
    var story = Story()
    story.consume(2, prefetch: 1)
    story.consume(3, prefetch: 1)
    let first = story.publish()
    story.deliver(first, to: 2)
    story.settle(first, by: 2)
    let messages = (0..<count).map { _ in story.publish() }
    story.fault(0, "pause", .began)
    story.fault(0, "pause", .proved)
    for message in messages {
      story.deliver(message, to: 3, redelivered: true)
      story.settle(message, by: 3)
    }
    story.fault(1, "resume", .began)
    story.fault(1, "resume", .proved)
    for message in messages {
      story.deliver(message, to: 2)
      if acks { story.settle(message, by: 2) }
    }
    story.drained()
    return story
  }

  private func judged(_ story: Story) throws -> (totals: LedgerTotals, judgement: Judgement?) {
    let report = story.check()
    #expect(report.failures == [])
    return (try #require(report.totals.first), report.judgement(.flaggedRedelivery))
  }

  @Test func whatWaitedForAcksWasSurelySentLater() throws {
    let (totals, judgement) = try judged(story(count: 20))
    #expect(judgement == .violated)
    // Two faults and one change that nobody saw may each have let one message pass unpaid; and one
    // was paid for before the leader slept.
    #expect(totals[.unflagged].messages == 16)
    #expect(totals.undecided == 4)
  }

  @Test func fewRepeatsStayUndecided() throws {
    let (totals, judgement) = try judged(story(count: 4))
    #expect(judgement?.name == "unknown")
    #expect(totals[.unflagged].messages == 0 && totals.undecided == 4)
  }

  /// Who pushes without waiting for acks tells nothing of when it does.
  @Test func whoCountsNothingIsNotDated() throws {
    let (totals, _) = try judged(story(count: 20, acks: false))
    #expect(totals[.unflagged].messages == 0 && totals.undecided == 20)
  }
}

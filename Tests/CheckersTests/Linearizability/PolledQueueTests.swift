import Environment
import Harness
import Operations
import Testing

@testable import Checkers
@testable import Stories

/// Of queues that are not judged nothing is kept that grows with their messages.
@Suite struct PolledQueueTests {
  private func recorded(_ story: Story) throws -> [Int] {
    var checker = PolledQueueChecker(header: story.header, criteria: Story.criteria)
    for event in story.history.events { try checker.observe(event) }
    return checker.queues.map(\.recorder.eventCount)
  }

  @Test func whatIsOnlyGotIsRecorded() throws {
    var story = Story()
    for _ in 0..<10 { story.get(story.publish()) }
    #expect(try recorded(story)[0] == 40)
  }

  @Test(arguments: [true, false]) func whatIsPushedIsForgotten(isAskedForFirst: Bool) throws {
    var story = Story()
    if isAskedForFirst { story.consume(2, prefetch: 0) }
    for _ in 0..<10 { story.get(story.publish(), client: 3) }
    let open = (story.begin(), story.begin(.get, client: 3, session: 3))
    story.deliver(story.publish())
    story.end(open.0)
    story.add(.completed(open.1, .ok(.empty)))
    for _ in 0..<10 { story.deliver(story.publish()) }
    #expect(try recorded(story) == [0, 0])
  }

  @Test func whatHasDeadLettersIsNeverRecorded() throws {
    var story = Story(header: Story.letters)
    for _ in 0..<10 { story.get(story.publish()) }
    #expect(try recorded(story) == [0, 0])
  }
}

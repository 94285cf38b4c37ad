import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import Testing

@Suite struct OrphansTests {
  private func check(_ story: Story) -> SuiteReport {
    CheckerSuite.check(story.history, criteria: Story.criteria, checkers: [Orphans.self])
  }

  private func judgement(_ story: Story) -> Judgement? { check(story).judgement(.noOrphans) }

  /// What each node counts as unacknowledged when the queue is not proved empty.
  private static func undrained(_ counts: [Int?], isWell: Bool = true) -> Event {
    var evidence = EmptinessEvidence(looks: 0, isOpen: false, isWell: isWell)
    evidence.queues = counts.enumerated().map { place, count in
      QueueCount(seenBy: NodeID(UInt32(place) + 1), ready: 0, unacknowledged: count)
    }
    return .broker(BrokerEvent(kind: .undrained, queue: QueueID(0), evidence: .emptiness(evidence)))
  }

  /// One message is acknowledged, one stays in the hands of its consumer.
  private var story: Story {
    var story = Story()
    for isDone in [true, false] {
      let message = story.publish()
      story.deliver(message)
      if isDone { story.settle(message) }
    }
    return story
  }

  @Test func whatNobodyHoldsIsFound() throws {
    var story = story
    story.wait(.seconds(5))
    story.add(Self.undrained([3, 3, 3]))
    let finding = try #require(check(story).finding(.noOrphans, of: QueueID(0)))
    #expect(finding.judgement == .violated && finding.violations == 2)
    #expect(finding.witnesses.count == 1)
    #expect(
      finding.witnesses[0].text.contains(
        "had 3 unacked messages at") == true
        && finding.witnesses[0].text.contains("but live sessions held only 1"))
  }

  @Test func whatASessionHoldsIsNoOrphan() {
    var story = story
    story.wait(.seconds(5))
    story.add(Self.undrained([1, 1, 1]))
    #expect(judgement(story) == .held)
    var drained = self.story
    drained.drained()
    #expect(judgement(drained) == .held)
  }

  /// The broker gives back what a lost session held, once it has noticed.
  @Test func aLostSessionHoldsNothing() {
    var story = story
    story.lose(session: 2)
    story.wait(.seconds(20))
    var late = story
    story.add(Self.undrained([1, 1, 1]))
    #expect(judgement(story)?.name == "unknown")
    late.wait(.seconds(30))
    late.add(Self.undrained([1, 1, 1]))
    #expect(judgement(late) == .violated)
  }

  @Test func gotMessagesAreHeldAndTakenOnesAreNot() {
    var story = Story()
    story.get(story.publish())
    story.wait(.seconds(6))
    story.add(Self.undrained([1]))
    #expect(judgement(story) == .held)
  }

  @Test(arguments: [
    (undrained([2, nil]), Duration.seconds(6), "a node could not count the unacked messages"),
    (undrained([]), .seconds(6), "a node could not count the unacked messages"),
    (undrained([2, 3]), .seconds(6), "the number of unacked messages changed between polls"),
    (
      undrained([2], isWell: false), .seconds(6),
      "the cluster was unhealthy when the messages were counted"
    ),
    (
      undrained([2]), .seconds(4),
      "the queue was active less than 5 s before its messages were counted"
    ),
  ])
  func whatIsNotSureIsUnknown(event: Event, pause: Duration, reason: String) {
    var story = story
    story.wait(pause)
    story.add(event)
    #expect(judgement(story) == .unknown(reason))
  }

  @Test func withoutACountNothingIsKnown() {
    #expect(judgement(story) == .notExercised("unacked messages were not counted"))
  }
}

import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import TestNeeds
import Testing

/// How long nothing was confirmed that was kept, and how many messages waited for a consumer.
@Suite struct KeptConfirmsTests {
  private static let mirrored = QueueID(0)

  /// Messages that are published one after the other, each confirmed after 10 ms; those whose
  /// places are in `lost` are never received.
  private func story(seconds: ClosedRange<Int>, lost: Set<Int>) -> Story {
    var story = Story()
    for second in seconds {
      story.now = .zero + .milliseconds(second * 900)
      let message = story.begin(0, session: nil)
      story.now = .zero + .milliseconds(second * 900 + 10)
      story.end(message)
      if !lost.contains(second) { story.deliver(message) }
    }
    story.wait(.seconds(2))
    story.add(.phase(.recovery))
    return story
  }

  private func kept(_ story: Story, node: UInt32? = nil) -> MeasureValue? {
    let report = story.check()
    #expect(report.failures == [])
    let key = node.map { MeasureKey.node(.longestWithoutKept, NodeID($0)) }
    return report.measure(key ?? .whole(.longestWithoutKept), of: Self.mirrored)
  }

  @Test func confirmsOfWhatIsGoneCountAsNone() {
    var story = story(seconds: 1...8, lost: [3, 4, 5])
    story.drained()
    // From the publish of the third message to the confirm of the sixth.
    #expect(kept(story) == .duration(.milliseconds(3 * 900 + 10)))
    #expect(kept(story, node: 1) == .duration(.milliseconds(3 * 900 + 10)))
    let plain = story.check().measure(.longestUnavailability, of: Self.mirrored)
    #expect(plain == .duration(.milliseconds(10)))
  }

  @Test func whereNothingIsMissingBothAreTheSame() {
    #expect(kept(story(seconds: 1...8, lost: [])) == .duration(.milliseconds(10)))
  }

  @Test func whoComesLateWasKept() {
    var story = story(seconds: 1...8, lost: [3])
    story.deliver(MessageID(client: ClientID(0), sequence: 2))
    #expect(kept(story) == .duration(.milliseconds(10)))
  }

  /// Nobody says that a message is gone that may still be there, or that somebody may have.
  @Test func whatMayNotBeGoneLeavesADoubt() {
    var story = story(seconds: 1...8, lost: [3])
    let open = MeasureValue.absent("undelivered messages may still be in mirrored")
    #expect(kept(story) == open)
    var later = story
    later.drained()
    later.deliver(MessageID(client: ClientID(0), sequence: 0), redelivered: true)
    #expect(kept(later) == open)
    _ = story.begin(.get, client: 2, session: 2)
    story.drained()
    #expect(
      kept(story)
        == .absent("indeterminate operations may have taken undelivered messages from mirrored"))
  }

  /// The figure is that of the same history without the confirms of what is gone.
  @Test(.needs(.time), arguments: [(150 as UInt64, 40), (2, 6_000)])
  func itIsAsIfTheyHadNotBeenConfirmed(seeds: UInt64, publishes: Int) {
    var differences = 0
    for seed in 0..<seeds {
      let whole = Self.randomStory(seed, publishes, confirmsLost: true).check()
      let without = Self.randomStory(seed, publishes, confirmsLost: false).check()
      for node in [nil, NodeID(1), NodeID(2)] {
        let key = { (name: MeasureName) in node.map { .node(name, $0) } ?? MeasureKey.whole(name) }
        let kept = whole.measure(key(.longestWithoutKept), of: Self.mirrored)
        let expected = without.measure(key(.longestUnavailability), of: Self.mirrored)
        #expect(kept == expected, "seed \(seed), \(node.map(\.description) ?? "all")")
        if kept != whole.measure(key(.longestUnavailability), of: Self.mirrored) {
          differences += 1
        }
      }
    }
    #expect(differences > Int(seeds))
  }

  private enum Cue {
    case begin
    case end
    case deliver
  }

  /// Publishes of two clients that overlap and pause at random; some stretches of them are lost.
  private static func randomStory(
    _ seed: UInt64, _ publishes: Int, confirmsLost: Bool
  ) -> Story {
    var draws = SeededGenerator(seed: seed, stream: 7)
    var cues: [(at: Int, place: Int, cue: Cue)] = []
    var lost: [Bool] = []
    var (at, isLosing) = (1, false)
    for place in 0..<publishes {
      at += draws.index(of: 8) == 0 ? 150 : 1 + draws.index(of: 60)
      if draws.index(of: 6) == 0 { isLosing.toggle() }
      lost.append(isLosing)
      let end = at + 1 + draws.index(of: 90)
      cues += [(at, place, .begin), (end, place, .end)]
      if !isLosing { cues.append((end + draws.index(of: 50), place, .deliver)) }
    }
    cues = cues.enumerated().sorted { ($0.element.at, $0.offset) < ($1.element.at, $1.offset) }
      .map(\.element)
    var story = Story()
    var messages: [Int: MessageID] = [:]
    let stop = cues.count - draws.index(of: 6)
    for (number, (at, place, cue)) in cues.enumerated() {
      story.now = max(story.now, .zero + .milliseconds(at * 10))
      if number == stop { story.add(.phase(.recovery)) }
      switch cue {
      case .begin: messages[place] = story.begin(UInt32(place % 2), session: nil)
      case .end:
        guard let message = messages[place] else { continue }
        story.end(message, lost[place] && !confirmsLost ? .info(.timeout) : .ok(.confirmed))
      case .deliver: if let message = messages[place] { story.deliver(message) }
      }
    }
    if stop == cues.count { story.add(.phase(.recovery)) }
    story.drained()
    return story
  }

  /// What waits is counted until somebody gets it; what is lost waits for ever.
  @Test func theMostThatWaitedIsCounted() {
    var story = Story()
    let messages = (0..<5).map { _ in story.publish() }
    for message in messages { story.deliver(message) }
    for message in messages { story.deliver(message, to: 3, redelivered: true) }
    let early = story.begin(0, session: 0)
    story.deliver(early)
    story.end(early)
    for _ in 0..<4 { story.publish() }
    #expect(story.check().measure(.mostWaiting, of: Self.mirrored) == .count(5))
  }
}

import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

/// One confirmed message of a queue that dead-letters at most once never arrives.
@Suite struct DeadLetterHandoverTests {
  @Test(
    arguments: [
      ("publish discard", 3_600, .lost), ("publish wait", 1, .lost),
      ("kill publish wait", 3_600, .lost), ("publish discard wait kill", 3_600, .lost),
      ("publish reset-clients discard", 3_600, .lost),
      ("publish kill discard", 3_600, .dropped(.deadLetterHandover)),
      ("publish discard kill", 3_600, .dropped(.deadLetterHandover)),
      ("publish kill wait", 1, .unaccounted(.possiblyDropped(.deadLetterHandover))),
    ] as [(String, Int, QueueAccount.Placement)])
  func onlyAFailureDuringTheHandoverExplainsIt(
    script: String, ttl: Int, placement: QueueAccount.Placement
  ) throws {
    var story = Story(header: Story.letters)
    var message = MessageID.foreign
    for word in script.split(separator: " ") {
      switch word {
      case "publish": message = story.publish()
      case "wait": story.wait(.seconds(30))
      case "discard":
        story.deliver(message)
        story.settle(message, .discard)
      default: story.fault(0, String(word), .proved)
      }
    }
    story.drained(0)
    story.drained(1)
    var criteria = Story.criteria
    criteria.atMostOnceSources = [
      QueueAllowance(queue: QueueID(0), policy: DropPolicy(messageTTL: .seconds(ttl)))
    ]
    let report = CheckerSuite.check(story.history, criteria: criteria, checkers: [Ledger.self])
    #expect(report.accounts.first?.missing == [QueueAccount.Entry(message, placement)])
    let expected: Verdict =
      switch placement {
      case .lost: .invalid
      case .unaccounted: .unknown
      case .dropped: .valid
      }
    #expect(report.finding(.atLeastOnce, of: QueueID(0))?.judgement.verdict == expected)
    #expect(report.finding(.deadLetters, of: QueueID(0))?.violations == 1)
  }
}

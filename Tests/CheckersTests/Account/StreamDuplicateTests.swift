import Checkers
import Environment
import Harness
import Operations
import Testing

@testable import Judging
@testable import Stories

@Suite struct StreamDuplicateTests {
  @Test(arguments: [
    ("begin confirm", 1), ("begin confirm kill", 1), ("begin reset-clients confirm", 1),
    ("begin memory-alarm confirm", 1), ("begin kill confirm", 0), ("begin timeout kill", 0),
    ("kill begin confirm", 0), ("restart begin confirm", 0), ("restart wait begin confirm", 1),
    ("slow-links begin confirm", 1),
  ])
  func onlyAFailureBeforeTheConfirmExplainsADuplicate(script: String, violations: Int) {
    var header = Story.header
    header.queues[0].kind = .stream
    var story = Story(header: header)
    var message = MessageID.foreign
    story.consume(prefetch: 100)
    for word in script.split(separator: " ") {
      switch word {
      case "begin": message = story.begin()
      case "confirm": story.end(message)
      case "wait": story.now = story.now + .seconds(300)
      case "timeout": story.end(message, .info(.timeout))
      default: story.fault(0, String(word), .proved)
      }
    }
    for offset in 0...1 {
      var receipt = story.receipt(message, 2, redelivered: false)
      receipt.offset = offset
      story.add(.delivered(Delivery(queue: QueueID(0), receipt: receipt)))
    }
    let report = CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [StreamChecker.self])
    #expect(report.finding(.integrity, of: QueueID(0))?.violations == violations)
  }
}

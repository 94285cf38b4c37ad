import Checkers
import Harness
import Judging
import Operations
import Testing

@Suite struct WordingTests {
  @Test(arguments: [(250, "250 ms"), (43_646, "43.6 s"), (59_960, "60 s"), (1_050, "1.1 s")])
  func durationsAreRounded(milliseconds: Int, text: String) {
    #expect(Duration.milliseconds(milliseconds).roundedText == text)
  }

  @Test(arguments: [
    (592, 0, "592 messages were never processed."),
    (1, 1, "1 message was processed twice despite deduplication."),
    (3, 2, "1 message was never processed, and 2 messages were processed twice despite"),
  ])
  func unprocessedMessagesAreToldFromDuplicates(total: Int, repeated: Int, start: String) {
    let id = QueueID(0)
    let finding = Finding(
      guarantee: .exactlyOnceEffect, queue: id, judgement: .violated, violations: total,
      witnesses: [])
    let queue = QueueResult(
      description: QueueDescription(id: id, name: "orders", kind: .mirrored), required: [],
      findings: [finding],
      measures: [Measure(MeasureKey.whole(.effectsAfterSettledAck), queue: id, .count(repeated))])
    #expect(queue.effectViolations?.hasPrefix(start) == true)
  }

  @Test func storedDetailsAreRewordedOnlyForDisplay() {
    let split = BrokerEvent(kind: .leader, evidence: .leaders([NodeID(1), NodeID(2)]))
    #expect(split.detail == "several nodes lead it: n1, n2")
    #expect(split.displayDetail == "multiple leaders: n1, n2")
    let logged = BrokerEvent(kind: .logged, detail: "crash: no process there")
    #expect(logged.displayDetail == logged.detail)
  }
}

import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import Testing

/// Nothing is called held that was not put to the test.
@Suite struct VacuityTests {
  /// Messages that are published, confirmed, delivered, given back, acked and proved gone.
  private func good() -> Story {
    var story = Story()
    story.consume(2, prefetch: 1)
    story.consume(5, prefetch: 1)
    for (publisher, consumer, queue) in [(0, 2, 0), (4, 5, 1)] as [(UInt32, UInt32, UInt32)] {
      let messages = (0..<2).map { _ in story.publish(publisher) }
      story.deliver(messages[0], to: consumer, queue: queue)
      story.settle(messages[0], by: consumer, .requeue)
      story.deliver(messages[0], to: consumer, redelivered: true, queue: queue)
      story.settle(messages[0], by: consumer)
      story.deliver(messages[1], to: consumer, queue: queue)
      story.settle(messages[1], by: consumer)
    }
    story.drained(0)
    story.drained(1)
    for node in 1...3 as ClosedRange<UInt32> { story.log(node, .read) }
    for session in [0, 4] as [UInt32] {
      story.add(
        .answered(
          ConfirmAnswer(
            session: SessionID(session), sequence: 2, multiple: true, positive: true)))
    }
    return story
  }

  private func reasons(_ report: SuiteReport) -> Set<String> {
    Set(
      report.findings.map {
        if case .notExercised(let reason) = $0.judgement { reason } else { $0.judgement.name }
      })
  }

  @Test func aGoodHistoryHoldsEverything() {
    let report = good().check(Story.swift)
    #expect(report.findings.count == 2 * Story.guarantees.count)
    let others = report.findings.filter { $0.judgement != .held }
    #expect(others.isEmpty, "\(others.map { "\($0.guarantee) \($0.judgement)" })")
  }

  @Test func tooFewConfirmedMessagesExerciseNothing() {
    let criteria = Criteria(minimumConfirmed: 3, unavailabilityBound: .seconds(5))
    #expect(
      reasons(good().check(criteria)) == [
        "2 messages were confirmed and at least 3 are required"
      ])
  }

  @Test(
    arguments: [
      (
        FaultStage.unproved,
        "fault 3 (isolate) was injected but could not be verified: links still pass bytes"
      ),
      (.failed, "fault 3 (isolate) could not be injected: links still pass bytes"),
      (.began, "fault 3 (isolate) began but was never verified"),
    ])
  func aFaultWithoutEvidenceExercisesNothing(stage: FaultStage, reason: String) {
    var story = good()
    story.fault(2, "kill", .proved)
    story.fault(3, "isolate", .began)
    story.fault(3, "isolate", stage, "links still pass bytes")
    #expect(reasons(story.check()) == [reason])
  }

  @Test func aProvedFaultExercises() {
    var story = good()
    story.fault(3, "isolate", .began)
    story.fault(3, "isolate", .proved, "no byte passed")
    // A mirror may lack any earlier ack.
    let acks = "2 of 2 acks can have been lost in a failure"
    #expect(reasons(story.check(Story.swift)) == [acks, "held"])
  }

  @Test func violationsStandWhateverElseIsMissing() {
    var story = Story()
    story.publish()
    story.drained()
    story.fault(0, "kill", .failed)
    let criteria = Criteria(minimumConfirmed: 100, unavailabilityBound: .seconds(5))
    #expect(story.check(criteria).judgement(.atLeastOnce) == .violated)
  }

  @Test func aHistoryWithoutItsEndIsUnknown() {
    let history = History(header: Story.header, events: good().events)
    let report = CheckerSuite.check(
      history, criteria: Story.criteria, checkers: Story.checkers)
    #expect(
      report.findings.allSatisfy {
        $0.judgement == .unknown("the history ends before the run finished")
      })
  }

  @Test func drainsAreJudgedByTheLastAttempt() {
    func judgement(_ kinds: [BrokerEventKind]) -> Judgement? {
      var story = Story()
      story.consume(2, prefetch: 1)
      story.publish()
      for kind in kinds {
        if kind == .drained { story.drained() } else { story.undrained(0, "3 ready on n2") }
      }
      return story.check().judgement(.eventualDrain)
    }
    #expect(judgement([.undrained, .drained]) == .held)
    #expect(judgement([.drained, .undrained]) == .violated)
    #expect(judgement([]) == .unknown("the queue was never checked for remaining messages"))
    var story = Story()
    story.consume(2, prefetch: 1)
    story.publish()
    story.undrained(0, "n2 did not answer", isOpen: true)
    #expect(story.check().judgement(.eventualDrain) == .unknown("n2 did not answer"))
  }

  /// What is not recorded is unknown, and the words beside it decide nothing.
  @Test(arguments: ["3 ready on n2", "not everybody could be asked: n2 did not answer", ""])
  func aFailedProofWithoutEvidenceIsUnknown(detail: String) {
    var story = Story()
    story.consume(2, prefetch: 1)
    story.publish()
    story.add(.broker(BrokerEvent(kind: .undrained, queue: QueueID(0), detail: detail)))
    #expect(
      story.check().judgement(.eventualDrain)
        == .unknown("the queue was not confirmed empty, and the polled nodes were not recorded"))
    story.undrained(0, detail)
    #expect(story.check().judgement(.eventualDrain) == .violated)
  }

  @Test func anUndrainedQueueSaysWhatIsStuck() {
    var story = Story()
    story.consume(2, prefetch: 1)
    story.undrained(0, "3 ready on n2")
    #expect(
      story.check().witnesses(.eventualDrain).map(\.text) == [
        "mirrored was not confirmed empty by 0.010000 s: 3 ready on n2"
      ])
  }

  /// Where nobody consumes nothing can be emptied, and that is not the broker's fault.
  @Test func aQueueWithoutConsumersIsNotDrained() {
    var story = Story()
    story.publish()
    story.undrained(0, "1 ready on n2")
    #expect(
      story.check().judgement(.eventualDrain)
        == .notExercised("the queue had no consumers"))
    story.drained()
    #expect(story.check().judgement(.eventualDrain) == .held)
  }

  /// A deadline of ours that passes while the harness stands still accuses nobody; a stall that was
  /// over long before does not excuse.
  @Test(arguments: [(1, 20, "violated"), (130, 20, "unknown"), (9, -60, "violated")])
  func aStallInTheDrainAccusesNobody(lag: Int, after: Int, expected: String) {
    var story = Story()
    story.consume(2, prefetch: 1)
    story.publish()
    story.wait(.seconds(200))
    let looks = after < 0 ? [-60, 0, 150] : [0, 20, 150]
    let start = story.now
    for look in looks {
      story.now = start + .seconds(look)
      if look == 0 { story.add(.phase(.drain)) }
      let isLate = look >= after
      story.add(.watched(HarnessWatch(loopLag: isLate ? .seconds(lag) : .zero)))
    }
    story.undrained(0, "3 ready on n2")
    #expect(story.check().judgement(.eventualDrain)?.name == expected)
  }

  /// What is held says over how much.
  @Test func whatIsHeldSaysOverWhat() {
    let report = good().check(Story.swift)
    for finding in report.findings where finding.judgement == .held {
      let isMine = CheckerSuite.all.contains {
        $0 != Ledger.self && $0.guarantees.contains(finding.guarantee)
      }
      if isMine { #expect(finding.exercises.first?.count ?? 0 > 0, "\(finding)") }
    }
  }
}

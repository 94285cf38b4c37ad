import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import Testing

@Suite struct ConfirmProtocolTests {
  private func answer(
    _ sequence: UInt64, multiple: Bool = false, positive: Bool = true, session: UInt32 = 0
  ) -> Event {
    .answered(
      ConfirmAnswer(
        session: SessionID(session), sequence: sequence, multiple: multiple, positive: positive))
  }

  /// The violations' texts after `count` publishes on session 0 and these answers.
  private func texts(_ count: Int, _ answers: [Event]) throws -> [String] {
    let report = report(count, answers)
    let finding = try #require(report.finding(.confirmProtocol, of: QueueID(0)))
    #expect(finding.violations == finding.witnesses.count)
    #expect((finding.judgement != .violated) == finding.witnesses.isEmpty)
    return finding.witnesses.map(\.text)
  }

  private func report(_ count: Int, _ answers: [Event]) -> SuiteReport {
    var story = Story()
    for _ in 0..<count { _ = story.begin() }
    for answer in answers { story.add(answer) }
    let report = story.check()
    #expect(report.failures == [])
    return report
  }

  @Test func eachNumberOnceInAnyOrderIsRight() throws {
    #expect(try texts(3, [answer(2), answer(3, positive: false), answer(1)]) == [])
    #expect(try texts(3, [answer(2, multiple: true), answer(3)]) == [])
    #expect(try texts(4, [answer(2), answer(3, multiple: true), answer(4, multiple: true)]) == [])
    #expect(try texts(3, [answer(0, multiple: true)]) == [])
  }

  @Test func numbersMayStayUnanswered() throws {
    #expect(try texts(3, [answer(2)]) == [])
    #expect(report(3, [answer(2)]).measure(.unanswered, of: QueueID(0)) == .count(2))
  }

  /// Two publishes: the first times out and is never answered.
  private func overdue(
    answering: [UInt64] = [2], before: (inout Story) -> Void = { _ in },
    after: (inout Story) -> Void = { _ in }
  ) throws -> Finding {
    var story = Story()
    before(&story)
    let (first, _) = (story.begin(), story.begin())
    for number in answering { story.add(answer(number)) }
    story.wait(.seconds(20))
    story.end(first, .info(.timeout))
    story.wait(.seconds(20))
    after(&story)
    let report = story.check()
    #expect(report.failures == [])
    return try #require(report.finding(.confirmProtocol, of: QueueID(0)))
  }

  @Test func anAnswerIsDueOnASessionThatLivesOn() throws {
    let finding = try overdue()
    #expect(finding.judgement == .violated)
    #expect(
      finding.witnesses.map(\.text) == [
        "publish number 1, with message 0.0, was written to session 0 (client 0 on n1) at 0.008000 "
          + "s and never acked or nacked, although number 2 was and the session stayed open"
      ])
    #expect(finding.exercises.first == Exercise(.answeredPublishes, 1))
  }

  /// Nobody knows whether the broker had read what it answered nothing behind.
  @Test func whatNothingWasAnsweredBehindIsUnknown() throws {
    var story = Story()
    _ = story.begin()
    let second = story.begin()
    story.add(answer(1))
    story.wait(.seconds(20))
    story.end(second, .info(.timeout))
    story.wait(.seconds(20))
    #expect(story.check().judgement(.confirmProtocol)?.name == "unknown")
  }

  @Test func aLostSessionOwesNoAnswer() throws {
    #expect(try overdue { $0.lose(session: 0) }.judgement == .held)
  }

  /// A disturbance before the deadline may have kept the answer; one after it too, if it was late.
  @Test func aDisturbanceMayHaveKeptTheAnswer() throws {
    let fault = { (story: inout Story) in story.fault(0, "kill", .proved) }
    #expect(try overdue(before: fault).judgement == .held)
    #expect(try overdue(after: fault).judgement.name == "unknown")
    let change = { (story: inout Story) in
      for node in [1, 2] as [UInt32] {
        story.add(.broker(BrokerEvent(kind: .leader, node: NodeID(node), queue: QueueID(0))))
      }
    }
    #expect(try overdue(before: change).judgement == .held)
    #expect(try overdue(after: change).judgement.name == "unknown")
    #expect(
      try overdue(after: { $0.add(.watched(HarnessWatch(loopLag: .seconds(2)))) }).judgement.name
        == "unknown")
  }

  /// The frames and the outcomes of one recording have to say the same.
  @Test func aContradictionIsUnknown() {
    func judgement(_ body: (inout Story) -> Void) -> Judgement? {
      var story = Story()
      body(&story)
      return story.check().judgement(.confirmProtocol)
    }
    let contradiction = { (count: Int) in
      Judgement.unknown(
        "the outcome of \(count) \(count == 1 ? "publish" : "publishes") contradicts the recorded "
          + "acks and nacks")
    }
    let outcomes: [(Outcome, Bool)] = [(.ok(.confirmed), true), (.info(.nacked), false)]
    for (outcome, sign) in outcomes {
      for isAnsweredFirst in [true, false] {
        for positive in [true, false] {
          let found = judgement { story in
            let message = story.begin()
            if isAnsweredFirst { story.add(answer(1, positive: positive)) }
            story.end(message, outcome)
            if !isAnsweredFirst { story.add(answer(1, positive: positive)) }
          }
          #expect(found == (sign == positive ? .held : contradiction(1)))
        }
      }
    }
    #expect(
      judgement { story in
        story.publish()
        _ = story.begin()
        story.add(answer(2))
      } == contradiction(1))
  }

  /// Without any answer in the history nothing was tested.
  @Test func withoutFramesNothingIsExercised() {
    var story = Story()
    story.publish()
    #expect(
      story.check().judgement(.confirmProtocol)
        == .notExercised("nothing could have violated it: 0 answered publishes"))
  }

  @Test func twiceIsWrong() throws {
    let texts = try texts(3, [answer(2), answer(2)])
    #expect(
      texts == [
        "the ack of number 2 to session 0 at 0.014000 s is for a number that was already answered"
      ])
    #expect(try self.texts(3, [answer(3, multiple: true), answer(1)]).count == 1)
    #expect(try self.texts(3, [answer(2), answer(2, positive: false)]).count == 1)
    #expect(try self.texts(3, [answer(2), answer(2, multiple: true)]).count == 1)
  }

  @Test func neverGivenIsWrong() throws {
    #expect(
      try texts(3, [answer(4)]) == [
        "the ack of number 4 to session 0 at 0.013000 s is for a number that was never published: "
          + "the highest is 3"
      ])
    #expect(try texts(0, [answer(1)]).count == 1)
    #expect(try texts(3, [answer(0)]).count == 1)
    #expect(try texts(3, [answer(4, multiple: true)]).count == 1)
  }

  @Test func everythingOfNothingIsWrong() throws {
    #expect(try texts(1, [answer(1), answer(0, multiple: true)]).count == 1)
    #expect(try texts(0, [answer(0, multiple: true)]).count == 1)
  }

  @Test func aReturnComesBeforeItsConfirm() throws {
    let returned = Event.returned(SessionID(0), MessageID(client: ClientID(0), sequence: 1))
    #expect(try texts(2, [returned, answer(2)]) == [])
    #expect(try texts(2, [answer(2), returned]).count == 1)
    #expect(try texts(2, [answer(2, multiple: true), returned]).count == 1)
    #expect(try texts(1, [returned]).count == 1)
  }

  /// A client no longer recognises the message of a publish that has timed out.
  @Test(arguments: [(true, false, 0), (false, false, 1), (true, true, 1)])
  func anUnknownReturnNeedsAnOverduePublish(timesOut: Bool, isAnswered: Bool, violations: Int) {
    var story = Story()
    let publish = story.begin()
    if timesOut { story.end(publish, .info(.timeout)) }
    if isAnswered { story.add(answer(1)) }
    story.add(.returned(SessionID(0), .foreign))
    if !isAnswered { story.add(answer(1)) }
    #expect(story.check().finding(.confirmProtocol, of: QueueID(0))?.violations == violations)
  }

  @Test(arguments: [(true, "held"), (false, "unknown")])
  func anUnknownReturnExplainsAnAckThatCountedAsANack(isReturned: Bool, judgement: String) {
    var story = Story()
    let (first, second, third) = (story.begin(), story.begin(), story.begin())
    story.add(answer(1))
    story.end(first, .ok(.confirmed))
    story.end(second, .info(.timeout))
    story.add(answer(2))
    if isReturned { story.add(.returned(SessionID(0), .foreign)) }
    story.add(answer(3))
    story.end(third, .info(.nacked))
    #expect(story.check().judgement(.confirmProtocol)?.name == judgement)
  }

  @Test func answersAreMeasured() {
    let report = report(
      5, [answer(3, multiple: true), answer(4, positive: false), answer(5, positive: false)])
    let names: [MeasureName] = [.answers, .multipleAnswers, .nacked, .returns, .unanswered]
    #expect(
      names.map { report.measure($0, of: QueueID(0)) } == [3, 1, 2, 0, 0].map { .count($0) })
  }

  @Test func sessionsNumberApart() throws {
    var story = Story()
    _ = story.begin(0)
    _ = story.begin(1, session: 1)
    story.add(answer(1))
    story.add(answer(1, session: 1))
    #expect(story.check().judgement(.confirmProtocol) == .held)
    story.add(answer(1, session: 4))
    #expect(story.check().judgement(.confirmProtocol, 0) == .held)
    #expect(story.check().judgement(.confirmProtocol, 1) == .violated)
  }

  @Test func manyAnswersAreFollowed() throws {
    var answers: [Event] = []
    for block in 0..<40 as Range<UInt64> {
      for offset in stride(from: UInt64(50), to: 0, by: -1) {
        answers.append(answer(block * 50 + offset))
      }
    }
    #expect(try texts(2000, answers) == [])
    #expect(try texts(2000, answers + [answer(1)]).count == 1)
    #expect(try texts(2000, answers + [answer(2000)]).count == 1)
  }

  @Test func whatIsWrittenAfterItsDeadlineHasANumber() {
    var story = Story()
    let late = story.begin(0, session: nil)
    story.end(late, .info(.timeout))
    story.add(.written(Written(operation: OperationID(0), session: SessionID(0), sequence: 1)))
    story.add(answer(1))
    let report = story.check()
    #expect(report.failures == [])
    #expect(report.judgement(.confirmProtocol) == .held)
  }

  @Test func aNumberOutOfTurnIsAnInconsistency() {
    var story = Story()
    _ = story.begin(0, session: nil)
    story.add(.written(Written(operation: OperationID(0), session: SessionID(0), sequence: 2)))
    let failures = story.check().failures
    #expect(failures.map(\.checker) == ["confirm-protocol"])
  }

  @Test func anAnswerToAnUnopenedSessionIsAnInconsistency() {
    var story = Story()
    story.add(answer(1, session: 77))
    #expect(story.check().failures.map(\.checker) == ["confirm-protocol"])
  }
}

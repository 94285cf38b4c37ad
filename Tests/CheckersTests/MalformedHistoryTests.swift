import Checkers
import Environment
import Harness
@testable import Judging
@testable import Stories
import Operations
import TestNeeds
import Testing

@testable import CheckerModels

/// A history that contradicts itself is never judged, and never brings a checker down.
@Suite struct MalformedHistoryTests {
  private func failure(
    header: HistoryHeader = Story.header, _ change: (inout Story) -> Void
  ) -> String? {
    var story = Story()
    change(&story)
    let report = CheckerSuite.check(
      History(header: header, events: story.history.events), criteria: Story.criteria,
      checkers: [Ledger.self])
    return report.failures.first?.reason
  }

  @Test func operationsEndOnce() {
    let reason = failure { story in
      let message = story.publish()
      story.end(message)
    }
    #expect(reason == "operation 0 ends without having been invoked, or twice")
  }

  @Test func operationsAreInvokedInOrder() {
    let reason = failure { story in
      story.publish()
      let again = Action.get
      story.add(
        .invoked(
          Invocation(
            operation: OperationID(0), client: ClientID(2), queue: QueueID(0), action: again)))
    }
    #expect(reason == "operation 0 is invoked twice or out of order")
  }

  @Test func messagesArePublishedOnce() {
    let reason = failure { story in
      let message = story.publish()
      _ = story.begin(.publish(message), client: 0, session: nil)
    }
    #expect(reason == "message 0.0 is published twice")
  }

  @Test func onlyInvokedOperationsAreWritten() {
    let reason = failure { story in
      story.add(.written(Written(operation: OperationID(5), session: SessionID(0), sequence: 1)))
    }
    #expect(reason == "operation 5 is written before it is invoked")
  }

  /// What a broker can do is a finding, and no checker stops at it.
  @Test(arguments: [(4, 4), (4, 3), (0, 0)] as [(UInt64, UInt64)])
  func tagsThatDoNotGrowAreTheBrokersFault(first: UInt64, second: UInt64) {
    var story = Story()
    for tag in [first, second] {
      let receipt = Receipt(
        session: SessionID(2), tag: tag, message: .foreign, redelivered: false)
      story.add(.delivered(Delivery(queue: QueueID(0), receipt: receipt)))
    }
    let report = CheckerSuite.check(story.history, criteria: Story.criteria)
    #expect(report.failures == [])
    #expect(report.judgement(.deliveryProtocol) == .violated)
    #expect(report.judgement(.integrity) == .violated)
  }

  @Test func whatComesOnALostSessionIsTheBrokersFault() {
    var story = Story()
    let message = story.publish()
    story.lose(session: 2)
    story.deliver(message)
    story.settle(message)
    let report = CheckerSuite.check(story.history, criteria: Story.criteria)
    #expect(report.failures == [])
    #expect(report.judgement(.deliveryProtocol) == .violated)
    #expect(report.totals.first?.abandoned == 1)
  }

  /// Tags of one instant may stand in any order, and a session may be lost as it gets something.
  @Test func eventsOfOneInstantBreakNoProtocol() {
    var story = Story()
    let messages = (0..<2).map { _ in story.publish() }
    let now = story.now
    for (tag, message) in zip([2, 1] as [UInt64], messages) {
      let receipt = Receipt(
        session: SessionID(2), tag: tag, message: message, redelivered: false)
      story.add(.delivered(Delivery(queue: QueueID(0), receipt: receipt)))
      story.now = now
    }
    story.lose(session: 3)
    story.now = now
    story.deliver(messages[0], to: 3, redelivered: true)
    #expect(story.check().judgement(.deliveryProtocol) == .held)
  }

  @Test func aMessageMayBeHeldByManySessions() throws {
    var story = Story()
    let message = story.publish()
    for session in 10..<400 as Range<UInt32> {
      story.open(session: session, client: 2)
      story.deliver(message, to: session, redelivered: true)
    }
    story.drained()
    let report = CheckerSuite.check(
      story.history, criteria: Story.criteria, checkers: [Ledger.self])
    #expect(report.failures == [])
    let totals = try #require(report.totals.first)
    #expect(totals.held == 390)
    #expect(totals[.overlappingHolds].deliveries > 10_000)
    #expect(totals.possibleOverlaps > 10_000)
    #expect(report.judgement(.exclusiveHold) == .violated)
  }

  @Test func publishesAreConfirmedAndNothingElse() {
    let reason = failure { $0.publish(0, .ok(.empty)) }
    #expect(reason?.hasPrefix("publish 0 ends with the answer") == true)
  }

  @Test func eventsNameTheHeadersQueuesAndClients() {
    #expect(
      failure { $0.publish(0, queue: 9) }
        == "an event names queue 9, which the header does not list")
    let stranger = failure { story in
      let message = MessageID(client: ClientID(7), sequence: 0)
      _ = story.begin(.publish(message), client: 0, session: nil)
    }
    #expect(stranger == "message 7.0 is published by a client that the header omits")
    #expect(
      failure { $0.add(.broker(BrokerEvent(kind: .drained))) }
        == "a drained or undrained event names no queue")
  }

  @Test func numbersFarFromDenseAreRefused() {
    #expect(
      failure { $0.lose(session: 4_000_000_000) }
        == "session number 4000000000 is too high; the limit is 1048576 sessions")
    var header = Story.header
    header.clients[0].id = ClientID(4_000_000_000)
    #expect(
      failure(header: header) { _ in }
        == "the header's client number 4000000000 is too high; the limit is 65535 clients")
    header.clients[0].id = ClientID(1)
    #expect(failure(header: header) { _ in } == "the header lists client 1 twice")
  }

  @Test(.needs(.time)) func theHighestSequenceIsAMessageLikeAnyOther() throws {
    var story = Story()
    let message = MessageID(client: ClientID(0), sequence: .max)
    let operation = story.begin(.publish(message), client: 0, session: 0)
    story.deliver(message)
    story.add(.completed(operation, .ok(.confirmed)))
    let totals = try #require(story.check().totals.first)
    #expect(totals[.delivered] == 1)
  }

  /// Every history with a few events taken out, doubled or swapped is read to its end.
  @Test(.needs(.time)) func mutilatedHistoriesAreSurvived() {
    var draws = SeededGenerator(seed: 0xBAD)
    var failures = 0
    for seed in Sample.seeds(0..<5000) {
      var history = RandomHistory.make(seed: seed)
      for _ in 0..<3 {
        let place = draws.index(of: history.events.count)
        switch draws.index(of: 3) {
        case 0: history.events.remove(at: place)
        case 1: history.events.insert(history.events[place], at: place)
        default: history.events.swapAt(place, draws.index(of: history.events.count))
        }
      }
      let report = CheckerSuite.check(history, criteria: Story.criteria)
      let optional = [.stateMachineSafety, .diskReclaimed] + Story.guaranteesOfBehaviours
      let judged = history.header.queues.map { queue in
        Guarantee.allCases.count { $0.applies(to: queue) && !optional.contains($0) }
      }
      #expect(report.findings.count { !optional.contains($0.guarantee) } == judged.reduce(0, +))
      failures += report.failures.count
    }
    guard Sample.isComplete else { return }
    #expect(failures > 1000)
  }
}

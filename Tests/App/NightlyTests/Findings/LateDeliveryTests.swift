import Environment
import Harness
import Judging
import Operations
import Testing

@testable import Diagnosis

@Suite struct LateDeliveryTests {
  /// The leader fails at 10 s. The other times are in milliseconds after the cancel.
  @Test(arguments: [
    (10, 500, 501, true), (10, 5, 6, false), (10, 500, 900, false), (2, 500, 501, false),
  ])
  func theyNeedACancelThatAFailureDelayed(second: Int, answer: Int, delivery: Int, isShown: Bool)
    throws
  {
    let steps = "[{at: 10s, fault: kill, target: n1}, {after: 1s, fault: start, target: n1}]"
    let run = try EditedRun(.quorum, "tail: 10s\nsteps: " + steps)
    let (queue, session, client) = (QueueID(0), SessionID(0), ClientID(0))
    let calls = [Action.cancel, .consume(prefetch: 1)].enumerated().map {
      Invocation(operation: OperationID(UInt32($0)), client: client, queue: queue, action: $1)
    }
    let receipt = Receipt(
      session: session, tag: 1, message: MessageID(client: client, sequence: 0), redelivered: false)
    var events: [(Int, Event)] = [
      (0, .sessionOpened(SessionOpening(session: session, client: client, node: NodeID(2))))
    ]
    events += calls.map { (0, Event.invoked($0)) }
    events += calls.map { (answer, Event.completed($0.operation, .ok(.accepted))) }
    events.append((delivery, .delivered(Delivery(queue: queue, receipt: receipt))))
    let timed = events.map { TimedEvent(at: run.time(second) + .milliseconds($0), $1) }
    let failures = try #require(try run.result().run.timeline.effects).only(.failures)
    #expect(LateDeliveries.occur(in: queue, timed, under: failures) == isShown)
  }
}

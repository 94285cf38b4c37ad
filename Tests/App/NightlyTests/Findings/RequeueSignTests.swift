import Environment
import Harness
import Operations
import Testing

@testable import Diagnosis

@Suite struct RequeueSignTests {
  /// Client 0 settles once a second from 0 s on, and the stall ends at 1.5 s.
  @Test(
    arguments: [
      ([.ack, .requeue], 0, true), ([.reject], 0, true), ([.ack, .requeue, .ack], 0, true),
      ([.requeue, .ack], 0, false), ([.requeue, .discard], 0, false), ([], 0, false),
      ([.ack, .ack, .requeue], 0, false), ([.requeue], 1, false),
    ] as [([SettlementKind], UInt32, Bool)])
  func onlyAConsumersOwnLastRequeueExplainsItsStall(
    kinds: [SettlementKind], starved: UInt32, isExplained: Bool
  ) {
    let opening = SessionOpening(session: SessionID(0), client: ClientID(0), node: NodeID(1))
    var events = [TimedEvent(at: .zero, .sessionOpened(opening))]
    for (second, kind) in kinds.enumerated() {
      let settlement = Settlement(session: opening.session, tag: 1, multiple: false, kind: kind)
      events.append(TimedEvent(at: .zero + .seconds(second), .settled(settlement)))
    }
    let end = Instant.zero + .milliseconds(1_500)
    var stall = Witness(message: nil, operations: [], from: .zero, to: end, text: "")
    stall.client = ClientID(starved)
    #expect(LastRequeues(in: events).explain([stall]) == isExplained)
  }
}

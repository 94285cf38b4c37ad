import Environment
import Operations
import Testing

@testable import Diagnosis

@Suite struct ForgottenDeliveryTests {
  enum Step: Sendable {
    case consume, delete, publish, close
  }

  /// After these steps of one consumer, another one receives the message with the flag.
  @Test(
    arguments: [
      ([.consume, .delete, .publish, .close], true), ([.consume, .publish, .close], false),
      ([.consume, .delete, .close, .publish], false), ([.consume, .delete, .publish], false),
      ([.consume, .delete, .consume, .publish, .close], false),
      ([.delete, .consume, .publish, .close], false),
    ] as [([Step], Bool)])
  func onlyAConsumerOfTheDeletedQueueHoldsMessagesUnseen(steps: [Step], isExplained: Bool) {
    let (queue, session, client) = (QueueID(0), SessionID(0), ClientID(0))
    let message = MessageID(client: ClientID(1), sequence: 0)
    func call(_ action: Action, by client: ClientID) -> Event {
      .invoked(Invocation(operation: OperationID(0), client: client, queue: queue, action: action))
    }
    var events = [
      Event.sessionOpened(SessionOpening(session: session, client: client, node: NodeID(1)))
    ]
    events += steps.map { step -> Event in
      switch step {
      case .consume: call(.consume(prefetch: 1), by: client)
      case .delete:
        .broker(BrokerEvent(.delete, number: 0, stage: .invoke, on: NodeID(1), of: queue))
      case .publish: call(.publish(message), by: message.client)
      case .close: .sessionLost(session, reason: "closed")
      }
    }
    let receipt = Receipt(session: SessionID(1), tag: 1, message: message, redelivered: true)
    events.append(.delivered(Delivery(queue: queue, receipt: receipt)))
    let sign = ForgottenDeliveries(of: queue, in: events.map { TimedEvent(at: .zero, $0) })
    #expect(sign.messages == (isExplained ? [message] : []))
  }
}

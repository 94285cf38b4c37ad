import AMQP
import ClientLogic
import Harness
import Operations
import TestNeeds
import Testing

@testable import Clients

@Suite(.needs(.rabbitMQ)) struct RabbitMQSubscriptionTests {
  @Test func aConsumerCancelsAndSubscribesUnderAnotherTag() {
    var bench = MachineBench.opened()
    bench.submit(.consume(OperationID(0), queue: "q", prefetch: 1))
    bench.hear(.prefetchLimited, .consuming)
    _ = bench.take()
    bench.submit(.cancel(OperationID(1), tag: "stoat"))
    bench.hear(.cancelAccepted)
    let subscription = Subscription(queue: "q", tag: "next", prefetch: nil, priority: 2)
    bench.submit(.subscribe(OperationID(2), subscription))
    bench.hear(.consuming)
    let expected: [LineMethod] = [
      .cancel(consumerTag: "stoat"),
      .consume(queue: "q", tag: "next", arguments: ["x-priority": .int32(2)]),
    ]
    #expect(bench.sent == expected)
    #expect(bench.outcomes(of: 1) == [.accepted])
    #expect(bench.outcomes(of: 2) == [.accepted])
  }

  @Test func aClosedChannelIgnoresDeliveriesAndOpensAgain() {
    var bench = MachineBench.opened()
    _ = bench.take()
    bench.submit(.closeChannel)
    let late = LineMessage(tag: 1, redelivered: false, properties: BasicProperties(), body: [])
    bench.hear(.delivery(late), .closeAccepted, .channelOpened, .confirmsSelected)
    #expect(bench.sent == [.closeChannel, .openChannel, .selectConfirms])
    let expected: [SessionEvent] = [
      .lost(incarnation: 1, reason: "closed by this side"), .opened(incarnation: 2),
    ]
    #expect(bench.events == expected)
  }
}

import AMQP
import Broker
import Environment
import Testing

/// Steps for tests of exchanges and message headers.
extension NodeCluster {
  /// Declares an exchange and binds queues to it, each with its own name as the key.
  mutating func declareExchange(
    _ declaration: ExchangeDeclaration, binding queues: [String] = [], by guest: Int
  ) {
    let declared = perform(guest, .declareExchange(declaration))
    #expect(declared == .ok(.done))
    for queue in queues {
      let binding = QueueBinding(queue: queue, exchange: declaration.exchange, routingKey: queue)
      let bound = perform(guest, .bind(binding))
      #expect(bound == .ok(.done))
    }
  }

  /// Gets the first message of a queue without acknowledging it.
  mutating func firstMessage(of queue: String, by guest: Int) throws -> FetchedMessage {
    var found: FetchedMessage?
    if case .ok(.message(let message))? = perform(guest, .get(queue: queue, noAck: false)) {
      found = message
    }
    return try #require(found, "\(queue) is empty")
  }

  /// The ready messages of queues on the first node; -1 for a queue that is not there.
  func readyCounts(_ queues: String...) -> [Int] {
    queues.map { depth(of: $0, on: 0) ?? -1 }
  }
}

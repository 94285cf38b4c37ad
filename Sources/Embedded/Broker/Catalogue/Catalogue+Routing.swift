import AMQP
import AMQPServer

extension Catalogue {
  /// The queues that a message goes to, in the order of their making; nil if there is no such
  /// exchange.
  func route(_ message: BrokerMessage, through name: String) -> [UInt32]? {
    Exchange.route(
      key: message.routingKey, headers: message.properties.headers, through: name,
      exchange: exchange, queue: { queue(named: $0)?.id })
  }
}

extension Catalogue.Exchange: RoutingExchange {}

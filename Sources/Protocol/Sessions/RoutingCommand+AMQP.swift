import AMQP
import ClientLogic
import Harness

extension RoutingCommand {
  func operation(body: MessageBody, defaults: QueueDefaults) -> ChannelOperation {
    switch self {
    case .declareExchange(let name, let type):
      return .declareExchange(ExchangeDeclaration(exchange: name, type: type, durable: true))
    case .deleteExchange(let name): return .deleteExchange(exchange: name)
    case .declareTransient(let name, let lifetime):
      return .declare(
        QueueDeclaration(
          queue: name, durable: false, exclusive: lifetime == .exclusive,
          autoDelete: lifetime == .autoDelete,
          arguments: defaults.namesClassicType ? ["x-queue-type": "classic"] : [:]))
    case .set(let binding, let isBound, let source, let destination):
      let (key, arguments) = (binding.pattern.key, FieldTable(binding.pattern.fields))
      if binding.isToRelay {
        let binding = ExchangeBinding(
          destination: destination, source: source, routingKey: key, arguments: arguments)
        return isBound ? .bindExchange(binding) : .unbindExchange(binding)
      }
      let binding = QueueBinding(
        queue: destination, exchange: source, routingKey: key, arguments: arguments)
      return isBound ? .bind(binding) : .unbind(binding)
    case .publish(let message, let route, let exchange):
      var properties = MessageProperties.of(message)
      properties.headers?.entries += route.fields
      return .publish(
        Publication(
          exchange: exchange, routingKey: route.key, properties: properties,
          body: body.encode(message, bytes: MessageBody.minimumBytes)))
    }
  }
}

extension RoutingTable.Pattern {
  fileprivate var fields: [FieldTable.Entry] {
    headers.entries.map { FieldTable.Entry($0.key, FieldValue(argument: $0.value)) }
  }
}

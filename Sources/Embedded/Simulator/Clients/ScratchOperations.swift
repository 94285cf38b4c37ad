import AMQP
import Environment

/// Chooses the background client's operations: what no workload does, on queues of its own.
struct ScratchOperations {
  /// Frames for one channel. Exactly the last one has a reply.
  typealias Request = [Method]

  private struct Queue {
    var name: String
    var isDeclared = false
    var consumer: String?
  }

  private static let exchange = "scratch"
  /// One entry for each queue. The limits also keep the memory small.
  private static let arguments: [FieldTable] = [
    ["x-queue-type": "quorum", "x-max-length": 16],
    ["x-max-length": 8],
    [
      "x-queue-type": "quorum", "x-max-length": 4, "x-overflow": "reject-publish",
      "x-delivery-limit": 2,
    ],
    ["x-max-length": 4, "x-overflow": "reject-publish"],
  ]

  var generator: SeededGenerator
  private var queues: [Queue]
  private var lastName: Int
  private var hasExchange = false
  private var isTransactional = false
  /// The unsettled deliveries of the channel, in order.
  private var tags: [UInt64] = []

  init(generator: SeededGenerator) {
    self.generator = generator
    queues = Self.arguments.indices.map { Queue(name: "scratch-\($0)") }
    lastName = Self.arguments.count
  }

  /// Forgets the earlier channel, and returns the first request of a new one.
  mutating func beginChannel() -> Request {
    for index in queues.indices { queues[index] = Queue(name: queues[index].name) }
    hasExchange = false
    tags = []
    isTransactional = generator.draw(below: 2) == 0
    return [isTransactional ? .tx(.select) : .confirm(.select())]
  }

  mutating func noteDelivery(_ tag: UInt64) { tags.append(tag) }

  mutating func next() -> Request {
    let index = generator.index(of: queues.count)
    let name = queues[index].name
    let declaration = Method.queue(
      .declare(QueueDeclaration(queue: name, durable: true, arguments: Self.arguments[index])))
    guard queues[index].isDeclared else {
      queues[index].isDeclared = true
      return [declaration]
    }
    let pipelined = settlements() + publishes(to: name)
    switch generator.draw(below: 16) {
    case 0, 1: return pipelined + [.queue(.purge(queue: name))]
    case 2:
      // The old name can still return, if a declaration that timed out takes effect later.
      queues[index] = Queue(name: "scratch-\(lastName)")
      lastName += 1
      return pipelined + [.queue(.delete(queue: name))]
    case 3, 4: return pipelined + [.basic(.get(queue: name, noAck: false))]
    case 5, 6: return pipelined + [toggleConsumer(of: index)]
    case 7...10: return pipelined + [changeRouting(of: name)]
    case 11: return pipelined + [isTransactional ? .tx(.rollback) : declaration]
    default: return pipelined + [isTransactional ? .tx(.commit) : declaration]
    }
  }

  private mutating func publishes(to queue: String) -> Request {
    let exchange = hasExchange && generator.draw(below: 2) == 0 ? Self.exchange : ""
    let publish = Method.basic(.publish(exchange: exchange, routingKey: queue, mandatory: false))
    return Array(repeating: publish, count: generator.index(of: 4))
  }

  private mutating func settlements() -> Request {
    guard !tags.isEmpty else { return [] }
    let index = generator.index(of: tags.count)
    let tag = tags[index]
    let isMultiple = generator.draw(below: 2) == 0
    tags.removeSubrange((isMultiple ? 0 : index)...index)
    let choice = generator.draw(below: 4)
    if choice < 2 { return [.basic(.ack(deliveryTag: tag, multiple: isMultiple))] }
    return [.basic(.nack(deliveryTag: tag, multiple: isMultiple, requeue: choice == 2))]
  }

  private mutating func toggleConsumer(of index: Int) -> Method {
    if let tag = queues[index].consumer {
      queues[index].consumer = nil
      return .basic(.cancel(consumerTag: tag))
    }
    let tag = "consumer-\(lastName)"
    lastName += 1
    queues[index].consumer = tag
    return .basic(.consume(ConsumeRequest(queue: queues[index].name, consumerTag: tag)))
  }

  private mutating func changeRouting(of queue: String) -> Method {
    guard hasExchange else {
      hasExchange = true
      return .exchange(
        .declare(ExchangeDeclaration(exchange: Self.exchange, type: "fanout", durable: true)))
    }
    let binding = QueueBinding(queue: queue, exchange: Self.exchange, routingKey: "")
    switch generator.draw(below: 8) {
    case 0:
      hasExchange = false
      return .exchange(.delete(exchange: Self.exchange))
    case 1, 2: return .queue(.unbind(binding))
    default: return .queue(.bind(binding))
    }
  }
}

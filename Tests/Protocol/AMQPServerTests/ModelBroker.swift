import AMQP
import AMQPServer

/// A tiny broker in memory behind one connection: the least that keeps to the order of requests.
struct ModelBroker {
  private struct Stored {
    var message: BrokerMessage
    var number: UInt64
    var returns: Int64 = 0
  }

  private struct Queue {
    var name: String
    var id: UInt32
    var isDurable = false
    var ready: [Stored] = []
  }

  private struct Consumer {
    var channel: ChannelID
    var number: UInt32
    var queue: UInt32
    var prefetch: Int
    var noAck: Bool
  }

  private struct Held {
    var channel: ChannelID
    var handle: DeliveryHandle
    var stored: Stored
  }

  /// How many replies there are before the connection is heard again.
  static let batch = 20

  private var queues: [Queue] = []
  private var consumers: [Consumer] = []
  private var held: [Held] = []
  private var refused: [ChannelID] = []
  private var lastID: UInt32 = 0
  private var lastNumber: UInt64 = 0
  private var isActive = true
  private(set) var closings = 0
  private var replies: [BrokerReply] = []
  /// Refuse these publishes to be safe, and say so.
  var refusesConfirms = false

  /// The bodies of the ready messages of a queue.
  func bodies(in name: String) -> [[UInt8]] {
    queues.first { $0.name == name }?.ready.map(\.message.body) ?? []
  }

  /// How many messages clients hold.
  var heldCount: Int { held.count }

  /// Takes a request and gives back what to say now, in order.
  mutating func receive(_ request: BrokerRequest) -> [BrokerReply] {
    replies = []
    if refused.contains(request.channel) {
      switch request.command {
      case .closeChannel, .closeConnection: break
      default: return []
      }
    }
    do throws(Refusal) {
      let answer = try perform(request.command, for: request.channel)
      if request.command.isQuestion {
        replies.append(
          .answered(request.channel, number: request.number, answer ?? .done))
      }
    } catch {
      refused.append(request.channel)
      replies.append(.refused(request.channel, number: request.number, error))
    }
    dispatch()
    return replies
  }

  private mutating func perform(
    _ command: BrokerCommand, for channel: ChannelID
  ) throws(Refusal) -> BrokerAnswer? {
    switch command {
    case .logIn(let user, let password):
      guard user == "guest", password == Array("guest".utf8) else {
        throw Refusal(ReplyCode.accessRefused, "no")
      }
    case .openVirtualHost(let name, _):
      guard name == "/" else { throw .missingVirtualHost(name) }
    case .closeConnection:
      closings += 1
      refused = []
      consumers = []
      giveBack { _ in true }
    case .deliveries(let isActive): self.isActive = isActive
    case .closeChannel:
      consumers.removeAll { $0.channel == channel }
      giveBack { $0.channel == channel }
      refused.removeAll { $0 == channel }
    case .publish(let publish): try route(publish, for: channel)
    case .settle(let handles, let settlement): settle(handles, settlement)
    case .commit(let commands):
      for command in commands { _ = try perform(command, for: channel) }
    case .consume(let subscription):
      let queue = try find(subscription.request.queue)
      consumers.append(
        Consumer(
          channel: channel, number: subscription.consumer, queue: queues[queue].id,
          prefetch: Int(subscription.prefetch), noAck: subscription.request.noAck))
    case .cancel(let consumer):
      consumers.removeAll { $0.channel == channel && $0.number == consumer }
    case .get(let name, let noAck):
      let queue = try find(name)
      guard !queues[queue].ready.isEmpty else { return .empty }
      let delivery = take(from: queue, consumer: 0, noAck: noAck, for: channel)
      return .message(delivery, remaining: UInt32(queues[queue].ready.count))
    case .openChannel, .limitChannel, .declareExchange, .deleteExchange, .bindExchange,
      .unbindExchange, .unbindQueue:
      break
    case .bindQueue(let binding): _ = try find(binding.queue)
    case .declareQueue, .deleteQueue, .purgeQueue: return try change(command)
    }
    return nil
  }

  private mutating func change(_ command: BrokerCommand) throws(Refusal) -> BrokerAnswer? {
    switch command {
    case .declareQueue(let declaration):
      return try declare(declaration)
    case .deleteQueue(let name, _, let ifEmpty):
      guard let queue = queues.firstIndex(where: { $0.name == name }) else { return .count(0) }
      let count = UInt32(queues[queue].ready.count)
      if ifEmpty, count > 0 { throw .notEmpty(.queue(name, in: "/")) }
      let id = queues.remove(at: queue).id
      for consumer in consumers where consumer.queue == id {
        replies.append(.consumerEnded(consumer.channel, consumer: consumer.number))
      }
      consumers.removeAll { $0.queue == id }
      return .count(count)
    case .purgeQueue(let name):
      let queue = try find(name)
      let count = UInt32(queues[queue].ready.count)
      queues[queue].ready = []
      return .count(count)
    default: return nil
    }
  }

  private mutating func declare(_ declaration: QueueDeclaration) throws(Refusal) -> BrokerAnswer {
    let name = declaration.queue.isEmpty ? "amq.gen-\(lastID)" : declaration.queue
    if !queues.contains(where: { $0.name == name }), !declaration.passive {
      lastID += 1
      queues.append(Queue(name: name, id: lastID, isDurable: declaration.durable))
    }
    let queue = queues[try find(name)]
    guard declaration.passive || queue.isDurable == declaration.durable else {
      throw .inequivalent(
        "durable", of: .queue(name, in: "/"), received: "'\(declaration.durable)'",
        current: "'\(queue.isDurable)'")
    }
    let count = consumers.count { $0.queue == queue.id }
    return .queue(name: name, messages: UInt32(queue.ready.count), consumers: UInt32(count))
  }

  private func find(_ name: String) throws(Refusal) -> Int {
    guard let place = queues.firstIndex(where: { $0.name == name }) else {
      throw .missing(.queue(name, in: "/"))
    }
    return place
  }

  private mutating func route(
    _ publish: BrokerPublish, for channel: ChannelID
  ) throws(Refusal) {
    let message = publish.message
    guard message.exchange.isEmpty || message.exchange.hasPrefix("amq.") else {
      throw .missing(.exchange(message.exchange, in: "/"))
    }
    if let queue = queues.firstIndex(where: { $0.name == message.routingKey }) {
      lastNumber += 1
      queues[queue].ready.append(Stored(message: message, number: lastNumber))
    } else if publish.isMandatory {
      replies.append(.returned(channel, message))
    }
    guard let sequence = publish.sequence else { return }
    replies.append(.settled(channel, sequence...sequence, isAccepted: !refusesConfirms))
  }

  private mutating func take(
    from queue: Int, consumer: UInt32, noAck: Bool, for channel: ChannelID
  ) -> BrokerDelivery {
    let stored = queues[queue].ready.removeFirst()
    let handle = DeliveryHandle(
      queue: queues[queue].id, consumer: consumer, number: stored.number)
    if !noAck { held.append(Held(channel: channel, handle: handle, stored: stored)) }
    return BrokerDelivery(
      handle: handle, message: stored.message, isRedelivered: stored.returns > 0,
      deliveryCount: stored.returns > 0 ? stored.returns : nil)
  }

  private mutating func settle(_ handles: [DeliveryHandle], _ settlement: Settlement) {
    if settlement == .requeue { return giveBack { handles.contains($0.handle) } }
    held.removeAll { handles.contains($0.handle) }
  }

  private mutating func giveBack(_ isMeant: (Held) -> Bool) {
    for var message in held where isMeant(message) {
      message.stored.returns += 1
      guard let queue = queues.firstIndex(where: { $0.id == message.handle.queue }) else {
        continue
      }
      queues[queue].ready.append(message.stored)
      queues[queue].ready.sort { $0.number < $1.number }
    }
    held.removeAll(where: isMeant)
  }

  /// Hands over more, now that the connection has heard the last batch.
  mutating func goOn() -> [BrokerReply] {
    replies = []
    dispatch()
    return replies
  }

  private mutating func dispatch() {
    for consumer in consumers where isActive {
      guard let queue = queues.firstIndex(where: { $0.id == consumer.queue }) else { continue }
      while !queues[queue].ready.isEmpty, replies.count < Self.batch {
        let own = held.count {
          $0.channel == consumer.channel && $0.handle.consumer == consumer.number
        }
        if consumer.prefetch > 0, own >= consumer.prefetch { break }
        let delivery = take(
          from: queue, consumer: consumer.number, noAck: consumer.noAck, for: consumer.channel)
        replies.append(.delivered(consumer.channel, consumer: consumer.number, delivery))
      }
    }
  }
}

extension BrokerCommand {
  /// Whether the broker has to answer.
  fileprivate var isQuestion: Bool {
    switch self {
    case .deliveries, .openChannel, .publish, .settle: false
    default: true
    }
  }
}

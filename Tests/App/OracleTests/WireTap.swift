import AMQP
import Harness
import Operations

/// Follows one client connection from its bytes alone, without the client's session machine.
struct WireTap {
  enum Event {
    case published(MessageID, exchange: String, key: String, BasicProperties)
    case confirmed(MessageID)
    case returned(MessageID)
    case received(MessageID, queue: String)
    /// Acked, or received with automatic acks.
    case taken(MessageID, queue: String)
    case discarded(MessageID, queue: String)
    case usesAutomaticAcks(queue: String)
    case foundEmpty(queue: String)
    case declaring(QueueDeclaration)
    case deleting(queue: String)
    /// A bind or an unbind. The destination is a queue or an exchange.
    /// At the request, and again at its reply: the change takes effect between them.
    case rebinding(source: String, destination: String, key: String, FieldTable)
  }

  private struct Source {
    var queue: String
    var noAck: Bool
  }

  private struct Channel {
    /// A client discards what arrives after it has sent `channel.close`.
    var isClosing = false
    var published: UInt64 = 0
    var unconfirmed: [(tag: UInt64, message: MessageID)] = []
    var consumers: [String: Source] = [:]
    var gets: [Source] = []
    var unacked: [(tag: UInt64, message: MessageID, queue: String)] = []
  }

  private let body: MessageBody
  private var written = MethodStream()
  private var read = MethodStream()
  private var channels: [UInt16: Channel] = [:]
  /// A client changes one binding at a time.
  private var rebinding: Event?

  init(body: MessageBody) {
    self.body = body
  }

  mutating func write(_ bytes: [UInt8]) -> [Event] {
    if bytes == ProtocolHeader.bytes { return [] }
    var events: [Event] = []
    for (number, method, content) in written.methods(in: bytes) {
      switch method {
      case .connection(.close): channels = [:]
      case .channel(.open): channels[number] = Channel()
      case .channel(.close): channels[number]?.isClosing = true
      case .queue(.declare(let queue)) where !queue.passive: events.append(.declaring(queue))
      case .queue(.delete(let queue, _, _, _)): events.append(.deleting(queue: queue))
      case .queue(.bind(let link)), .queue(.unbind(let link)):
        events.append(
          .rebinding(
            source: link.exchange, destination: link.queue, key: link.routingKey, link.arguments))
        rebinding = events.last
      case .exchange(.bind(let link)), .exchange(.unbind(let link)):
        events.append(
          .rebinding(
            source: link.source, destination: link.destination, key: link.routingKey,
            link.arguments))
        rebinding = events.last
      case .basic(let basic):
        guard var channel = channels.removeValue(forKey: number) else { break }
        events += write(basic, content, on: &channel)
        channels[number] = channel
      default: break
      }
    }
    return events
  }

  mutating func read(_ bytes: [UInt8]) -> [Event] {
    var events: [Event] = []
    for (number, method, content) in read.methods(in: bytes) {
      switch method {
      case .queue(.bindOk), .queue(.unbindOk), .exchange(.bindOk), .exchange(.unbindOk):
        if let change = rebinding.take() { events.append(change) }
      case .basic(let basic):
        guard var channel = channels.removeValue(forKey: number) else { break }
        if !channel.isClosing { events += read(basic, content, on: &channel) }
        channels[number] = channel
      default: break
      }
    }
    return events
  }

  private func write(_ method: BasicMethod, _ content: Content?, on channel: inout Channel)
    -> [Event]
  {
    func settle(_ tag: UInt64, _ multiple: Bool) -> [(
      tag: UInt64, message: MessageID, queue: String
    )] {
      channel.unacked.take(tag, multiple: multiple) { $0.tag }
    }
    switch method {
    case .publish(let exchange, let key, _, _):
      guard let content else { return [] }
      let message = body.decode(content.body).message
      channel.published += 1
      channel.unconfirmed.append((channel.published, message))
      return [.published(message, exchange: exchange, key: key, content.properties)]
    case .consume(let request):
      channel.consumers[request.consumerTag] = Source(queue: request.queue, noAck: request.noAck)
      return request.noAck ? [.usesAutomaticAcks(queue: request.queue)] : []
    case .get(let queue, let noAck):
      channel.gets.append(Source(queue: queue, noAck: noAck))
      return noAck ? [.usesAutomaticAcks(queue: queue)] : []
    case .ack(let tag, let multiple):
      return settle(tag, multiple).map { .taken($0.message, queue: $0.queue) }
    case .nack(let tag, let multiple, let requeue):
      let settled = settle(tag, multiple)
      return requeue ? [] : settled.map { .discarded($0.message, queue: $0.queue) }
    case .reject(let tag, let requeue):
      let settled = settle(tag, false)
      return requeue ? [] : settled.map { .discarded($0.message, queue: $0.queue) }
    default: return []
    }
  }

  private func read(_ method: BasicMethod, _ content: Content?, on channel: inout Channel)
    -> [Event]
  {
    let message = content.map { body.decode($0.body).message } ?? .foreign
    func receive(_ tag: UInt64, from source: Source?) -> [Event] {
      guard let source else { return [] }
      let received = Event.received(message, queue: source.queue)
      if source.noAck { return [received, .taken(message, queue: source.queue)] }
      channel.unacked.append((tag, message, source.queue))
      return [received]
    }
    func nextGet() -> Source? { channel.gets.isEmpty ? nil : channel.gets.removeFirst() }
    switch method {
    case .ack(let tag, let multiple):
      let answered = channel.unconfirmed.take(tag, multiple: multiple) { $0.tag }
      return answered.map { .confirmed($0.message) }
    case .nack(let tag, let multiple, _):
      _ = channel.unconfirmed.take(tag, multiple: multiple) { $0.tag }
      return []
    case .return: return [.returned(message)]
    case .deliver(let delivery):
      return receive(delivery.deliveryTag, from: channel.consumers[delivery.consumerTag])
    case .getOk(let fetched): return receive(fetched.deliveryTag, from: nextGet())
    case .getEmpty: return nextGet().map { [.foundEmpty(queue: $0.queue)] } ?? []
    default: return []
    }
  }
}

/// One direction of a connection. It ends at the first malformed frame.
private struct MethodStream {
  private var decoder = FrameDecoder(frameMax: 1 << 20)
  private var assemblers: [UInt16: ContentAssembler] = [:]

  mutating func methods(in bytes: [UInt8]) -> [(UInt16, Method, Content?)] {
    var methods: [(UInt16, Method, Content?)] = []
    decoder.append(bytes)
    while let frame = try? decoder.next() {
      var content: Content?
      switch frame {
      case .method(let channel, .basic(let method)) where method.carriesContent:
        try? assemblers[channel, default: ContentAssembler()].begin(method)
      case .method(let channel, let method): methods.append((channel, method, nil))
      case .header(let channel, let header): content = try? assemblers[channel]?.receive(header)
      case .body(let channel, let piece): content = try? assemblers[channel]?.receive(piece)
      case .heartbeat: break
      }
      if let content { methods.append((frame.channel, .basic(content.method), content)) }
    }
    return methods
  }
}

extension Array {
  /// Removes the elements that an ack or a nack covers, from an array in the order of its tags.
  fileprivate mutating func take(
    _ tag: UInt64, multiple: Bool, tagOf: (Element) -> UInt64
  ) -> [Element] {
    guard multiple else { return firstIndex { tagOf($0) == tag }.map { [remove(at: $0)] } ?? [] }
    let covered = Array(prefix { tag == 0 || tagOf($0) <= tag })
    removeFirst(covered.count)
    return covered
  }
}

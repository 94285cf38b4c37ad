import Broker
import Environment
import Testing

/// A queue in whose tests every command is also applied to a twin, made of a snapshot just before.
struct QuorumBench {
  private(set) var queue: QuorumQueue
  var now = Instant.zero
  private var published: [SessionID: UInt64] = [:]

  static let alice = SessionID(node: 1, number: 1)
  static let bob = SessionID(node: 2, number: 1)

  /// A queue that Alice and Bob have opened.
  init(single: Bool = false, defaultDeliveryLimit: Int? = nil, _ limits: QueueLimits = .init()) {
    var settings = QuorumSettings()
    settings.hasSingleActiveConsumer = single
    settings.defaultDeliveryLimit = defaultDeliveryLimit
    queue = QuorumQueue(settings: settings, limits: limits)
    perform(.open(Self.alice), .open(Self.bob))
  }

  /// The effects of some commands at the present time.
  @discardableResult
  mutating func perform(_ commands: QuorumCommand...) -> [QueueEffect] {
    var effects: [QueueEffect] = []
    for command in commands {
      var twin = queue.restored()
      var (own, others) = ([QueueEffect](), [QueueEffect]())
      queue.apply(command, at: now, into: &own)
      twin.apply(command, at: now, into: &others)
      #expect(own == others, "\(command)")
      #expect(queue.digest() == twin.digest(), "\(command)")
      #expect(queue.snapshot() == twin.snapshot(), "\(command)")
      effects += own
    }
    return effects
  }

  /// The effects of publishing messages with these bytes.
  @discardableResult
  mutating func publish(
    _ bytes: UInt8..., by session: SessionID = alice, timeToLive: Duration? = nil
  ) -> [QueueEffect] {
    var effects: [QueueEffect] = []
    for byte in bytes {
      published[session, default: 0] += 1
      let sequence = published[session, default: 0]
      effects += perform(
        .enqueue(session, sequence: sequence, payload: [byte], timeToLive: timeToLive))
    }
    return effects
  }

  /// The effects of a new consumer.
  @discardableResult
  mutating func consume(
    _ id: ConsumerID, prefetch: UInt32 = 0, priority: Int32 = 0
  ) -> [QueueEffect] {
    perform(.consume(id, prefetch: prefetch, priority: priority))
  }

  /// What a fresh getter of a fresh session finds until the queue is empty.
  mutating func drain() -> [Delivery] {
    let session = SessionID(node: 9, number: 9)
    var found: [Delivery] = []
    perform(.open(session))
    for number in 1...UInt32.max {
      let id = ConsumerID(session: session, number: number)
      guard case .got(_, let delivery?, _) = perform(.get(id)).last else { break }
      found.append(delivery)
      perform(.settle(id, 1...1))
    }
    perform(.close(session))
    return found
  }
}

extension SessionID {
  /// The consumer or getter `number` of the session.
  func consumer(_ number: UInt32) -> ConsumerID { ConsumerID(session: self, number: number) }
}

extension [QueueEffect] {
  /// What was delivered: to whom, under which number, the byte, how often it had come back.
  var deliveries: [Handed] {
    compactMap { effect in
      guard case .deliver(let id, let delivery) = effect else { return nil }
      return Handed(id, delivery)
    }
  }
}

extension [Delivery] {
  /// The payloads' bytes.
  var bytes: [UInt8] { flatMap(\.message.payload) }
}

/// A delivery in few words.
struct Handed: Hashable, CustomStringConvertible {
  var consumer: ConsumerID
  var number: UInt64
  var byte: UInt8
  var returns: UInt32

  init(_ consumer: ConsumerID, _ number: UInt64, _ byte: UInt8, returns: UInt32 = 0) {
    self.consumer = consumer
    self.number = number
    self.byte = byte
    self.returns = returns
  }

  init(_ consumer: ConsumerID, _ delivery: Delivery) {
    self.init(
      consumer, delivery.number, delivery.message.payload.first ?? 0,
      returns: delivery.message.returns)
  }

  var description: String {
    "\(consumer.session.node).\(consumer.number) #\(number) \(byte) returns \(returns)"
  }
}

extension QuorumQueue {
  /// The queue that its snapshot decodes to.
  func restored() -> QuorumQueue {
    let decoded = QuorumQueue(snapshot: snapshot())
    #expect(decoded != nil)
    return decoded ?? self
  }
}

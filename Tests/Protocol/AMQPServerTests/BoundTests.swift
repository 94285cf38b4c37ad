import AMQP
import AMQPServer
import Environment
import Testing

/// What a client sends, or does not take, costs the broker no more than it has allowed.
@Suite struct BoundTests {
  private static let declare = Method.queue(.declare(QueueDeclaration(queue: "q")))
  private static let consume = Method.basic(
    .consume(ConsumeRequest(queue: "q", consumerTag: "", noAck: true)))

  private func code(_ bench: inout ServerBench) throws -> UInt16? {
    for case .connection(.close(let notice)) in try bench.methods() { return notice.replyCode }
    return nil
  }

  @Test func aClientThatTakesNothing() throws {
    var configuration = ServerConfiguration()
    configuration.maximumOutgoingBytes = 10_000
    var bench = try ServerBench.opened(configuration)
    try bench.send(Self.declare, Self.consume)
    bench.isTaking = false
    var count = 0
    while !bench.isPaused, count < 100 {
      try bench.publish(Array(repeating: 1, count: 1000))
      count += 1
    }
    #expect(count == 10)
    guard case .deliveries(isActive: false)? = bench.requests.last?.command else {
      Issue.record("deliveries go on")
      return
    }
    // What was read already is taken, and waits.
    try bench.send(.basic(.qos(prefetchCount: 1)))
    let size = bench.takeOutput().count
    #expect(size < 12_000)
    bench.take(size / 2 - 200)
    #expect(bench.isPaused)
    bench.take(size / 2 + 200)
    #expect(!bench.isPaused)
    #expect(try bench.methods() == [.basic(.qosOk)])
    bench.wait(.seconds(29))
    #expect(bench.closes == 0)
    bench.wait(.seconds(1))
    #expect(bench.closes == 1)
  }

  @Test func aLongQueueForAClientThatTakesNothing() throws {
    var configuration = ServerConfiguration()
    configuration.maximumOutgoingBytes = 50_000
    var bench = try ServerBench.opened(configuration)
    try bench.send(Self.declare)
    for _ in 0..<1000 { try bench.publish(Array(repeating: 1, count: 1000)) }
    _ = bench.takeOutput()
    bench.isTaking = false
    try bench.send(Self.consume)
    var total = 0
    for _ in 0..<100 {
      let size = bench.takeOutput().count
      #expect(size < 50_000 + ModelBroker.batch * 1100)
      total += size
      bench.take(size)
    }
    #expect(total > 1_000_000)
    #expect(bench.broker.bodies(in: "q").isEmpty)
  }

  @Test func framesThatWait() throws {
    var configuration = ServerConfiguration()
    configuration.maximumWaitingBytes = 5000
    var bench = try ServerBench.opened(configuration)
    bench.timing = .never
    try bench.send(Self.declare)
    for _ in 0..<3 { try bench.publish(Array(repeating: 1, count: 2000)) }
    #expect(bench.isPaused)
    let asked = bench.requests[0]
    let answer = BrokerAnswer.queue(name: "q", messages: 0, consumers: 0)
    bench.tell(.answered(asked.channel, number: asked.number, answer))
    #expect(!bench.isPaused)
    #expect(bench.requests.count == 4)
  }

  @Test func publishesThatNobodyConfirms() throws {
    var configuration = ServerConfiguration()
    configuration.maximumUnconfirmed = 10
    var bench = try ServerBench.opened(configuration)
    bench.timing = .never
    try bench.send(.confirm(.select()))
    for _ in 0..<11 { try bench.publish([]) }
    #expect(bench.isPaused)
    bench.tell(.settled(bench.requests[0].channel, 1...5, isAccepted: true))
    #expect(bench.isPaused)
    bench.tell(.settled(bench.requests[0].channel, 6...6, isAccepted: true))
    #expect(!bench.isPaused)
  }

  @Test func messagesThatNobodyAcknowledges() throws {
    var configuration = ServerConfiguration()
    configuration.maximumUnacknowledged = 10
    var bench = try ServerBench.opened(configuration)
    try bench.send(Self.declare)
    try bench.send(.basic(.consume(ConsumeRequest(queue: "q", consumerTag: "c"))))
    for _ in 0..<20 { try bench.publish([]) }
    #expect(bench.broker.heldCount == 10)
    try bench.send(.basic(.ack(deliveryTag: 5, multiple: true)))
    #expect(bench.broker.heldCount == 5)
    try bench.send(.basic(.ack(deliveryTag: 6, multiple: true)))
    #expect(bench.broker.heldCount == 14)
    _ = try bench.frames()
    try bench.send(.basic(.get(queue: "q", noAck: false)))
    #expect(try code(&bench) == ReplyCode.resourceError)
  }

  @Test func messagesThatNeverEnd() throws {
    var configuration = ServerConfiguration()
    configuration.maximumUnfinishedBytes = 100_000
    var bench = try ServerBench.opened(configuration)
    var channel: UInt16 = 1
    while bench.broker.closings == 0, channel < 1000 {
      channel += 1
      try bench.send(.channel(.open), on: channel)
      var writer = WireWriter()
      let publish = BasicMethod.publish(exchange: "", routingKey: "", mandatory: false)
      try writer.method(.basic(publish), channel: channel, frameMax: 4096)
      let header = ContentHeader(bodySize: 1 << 27, properties: BasicProperties())
      try writer.header(header, channel: channel, frameMax: 4096)
      try writer.frame(.body(channel: channel, Array(repeating: 0, count: 4000)), frameMax: 4096)
      bench.feed(writer.take())
    }
    #expect(channel > 15 && channel < 30)
    #expect(try code(&bench) == ReplyCode.resourceError)
  }

  @Test func transactionsThatNeverEnd() throws {
    var configuration = ServerConfiguration()
    configuration.maximumUnfinishedBytes = 100_000
    var bench = try ServerBench.opened(configuration)
    try bench.send(.tx(.select))
    for _ in 0..<30 { try bench.publish(Array(repeating: 0, count: 1000)) }
    try bench.send(.tx(.rollback))
    for _ in 0..<30 { try bench.publish(Array(repeating: 0, count: 1000)) }
    #expect(try code(&bench) == nil)
    for _ in 0..<100 { try bench.publish(Array(repeating: 0, count: 1000)) }
    #expect(try code(&bench) == ReplyCode.resourceError)
  }

  @Test func consumersWithoutNumber() throws {
    var configuration = ServerConfiguration()
    configuration.maximumConsumers = 5
    var bench = try ServerBench.opened(configuration)
    try bench.send(Self.declare)
    for _ in 0..<5 { try bench.send(Self.consume) }
    try bench.send(.basic(.cancel(consumerTag: "amq.ctag-2")), Self.consume)
    #expect(try code(&bench) == nil)
    try bench.send(Self.consume)
    #expect(try code(&bench) == ReplyCode.notAllowed)
  }

  @Test func aBrokerThatIsShortOfMemory() throws {
    var bench = try ServerBench.opened(heartbeat: 10)
    try bench.send(Self.declare)
    _ = try bench.methods()
    bench.tell(.blocked(reason: "low on memory"))
    try bench.send(.basic(.get(queue: "q", noAck: true)))
    // Only who publishes has to wait.
    #expect(try bench.methods() == [.basic(.getEmpty)])
    #expect(!bench.isPaused)
    try bench.publish([1])
    #expect(try bench.methods() == [.connection(.blocked(reason: "low on memory"))])
    #expect(bench.isPaused)
    // Whom nobody listens to cannot be found dead.
    for _ in 0..<10 { bench.wait(.seconds(10)) }
    #expect(bench.closes == 0)
    bench.tell(.unblocked)
    #expect(!bench.isPaused)
    #expect(try bench.methods().last == .connection(.unblocked))
    bench.wait(.seconds(19))
    #expect(bench.closes == 0)
    bench.wait(.seconds(1))
    #expect(bench.closes == 1)
  }

  @Test func messagesThatAreHeldTooLong() throws {
    var bench = try ServerBench.opened()
    try bench.send(Self.declare)
    try bench.publish([1])
    bench.wait(.seconds(100))
    try bench.send(.basic(.get(queue: "q", noAck: false)))
    _ = try bench.frames()
    bench.wait(.seconds(1799))
    #expect(try bench.methods().isEmpty)
    bench.wait(.seconds(61))
    guard case .channel(.close(let notice))? = try bench.methods().first else {
      Issue.record("the channel goes on")
      return
    }
    #expect(notice.replyCode == 406)
    #expect(notice.replyText.contains("channel 1 timed out. Timeout value used: 1800000 ms"))
    #expect(bench.broker.bodies(in: "q") == [[1]])
  }

  @Test func largeBodiesAreNotCopied() throws {
    var bench = try ServerBench.opened(frameMax: 131_072)
    try bench.send(Self.declare, Self.consume)
    let body = Array(repeating: 7 as UInt8, count: 300_000)
    try bench.publish(body)
    var published: BrokerMessage?
    for request in bench.requests {
      if case .publish(let publish) = request.command { published = publish.message }
    }
    let message = try #require(published)
    let channel = try #require(bench.requests.last).channel
    let handle = DeliveryHandle(queue: 1, consumer: 1, number: 1)
    let delivery = BrokerDelivery(handle: handle, message: message)
    var actions: [ServerAction] = []
    bench.server.receive(
      .delivered(channel, consumer: 1, delivery), at: bench.now, into: &actions)
    let own = message.body.withUnsafeBufferPointer { $0.baseAddress.map { UInt(bitPattern: $0) } }
    let start = try #require(own)
    var shared = 0
    for case .send(let bytes) in actions {
      bytes.withUnsafeBufferPointer { piece in
        let address = piece.baseAddress.map { UInt(bitPattern: $0) } ?? 0
        if (start..<start + 300_000).contains(address) { shared += piece.count }
      }
    }
    #expect(shared == 300_000)
  }
}

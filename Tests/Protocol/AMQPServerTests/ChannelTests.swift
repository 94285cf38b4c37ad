import AMQP
import AMQPServer
import Environment
import TestNeeds
import Testing

/// Channels between their client and the broker: order, confirms, deliveries, transactions.
@Suite struct ChannelTests {
  private static let declare = Method.queue(.declare(QueueDeclaration(queue: "q")))

  /// The names of the commands that the broker was sent, without their arguments.
  private static func names(_ requests: [BrokerRequest]) -> [String] {
    requests.map { String("\($0.command)".prefix { $0.isLetter }) }
  }

  @Test func aQuestionHoldsItsChannelAndNoOther() throws {
    var bench = try ServerBench.opened()
    try bench.send(.channel(.open), on: 2)
    bench.forgetRequests()
    bench.timing = .never
    try bench.send(Self.declare)
    try bench.publish([1])
    try bench.send(.basic(.get(queue: "q", noAck: true)))
    try bench.publish([2], on: 2)
    #expect(Self.names(bench.requests) == ["declareQueue", "publish"])
    #expect(bench.requests.map(\.channel.number) == [1, 2])
    let asked = try #require(bench.requests.first)
    let answer = BrokerAnswer.queue(name: "q", messages: 0, consumers: 0)
    bench.tell(.answered(asked.channel, number: asked.number, answer))
    #expect(Self.names(bench.requests) == ["declareQueue", "publish", "publish", "get"])
  }

  @Test func aRefusedPublishEndsWhatWasSentBehindIt() throws {
    var bench = try ServerBench.opened()
    bench.timing = .never
    try bench.publish([1], exchange: "none")
    try bench.send(Self.declare)
    let publish = bench.requests[0]
    let refusal = Refusal.missing(.exchange("none", in: "/"))
    bench.tell(.refused(publish.channel, number: publish.number, refusal))
    let notice = CloseNotice(
      replyCode: 404, replyText: "NOT_FOUND - no exchange 'none' in vhost '/'", classID: 60,
      methodID: 40)
    #expect(try bench.methods() == [.channel(.close(notice))])
    #expect(Self.names(bench.requests) == ["publish", "declareQueue", "closeChannel"])
    // What still comes for the channel that was means nothing to the one that takes its number.
    try bench.send(.channel(.closeOk), .channel(.open), .confirm(.select()))
    let old = bench.requests[1]
    bench.tell(
      .answered(old.channel, number: old.number, .queue(name: "q", messages: 0, consumers: 0)),
      .settled(old.channel, 1...1, isAccepted: true))
    #expect(try bench.methods() == [.channel(.openOk), .confirm(.selectOk)])
  }

  /// A client that closes its channel before it hears of a refusal gets both answers.
  @Test(arguments: [false, true]) func aRefusalCrossesTheClose(waits: Bool) throws {
    var bench = try ServerBench.opened()
    bench.timing = .never
    try bench.publish([1], exchange: "none")
    if waits { try bench.send(Self.declare) }
    try bench.send(.channel(.close(CloseNotice(replyCode: 200, replyText: "bye"))))
    let publish = bench.requests[0]
    let refusal = Refusal.missing(.exchange("none", in: "/"))
    bench.tell(.refused(publish.channel, number: publish.number, refusal))
    let methods = try bench.methods()
    #expect(methods.map(\.methodID) == [40, 41])
    #expect(Self.names(bench.requests).count { $0 == "closeChannel" } == 1)
    try bench.send(.channel(.closeOk), .channel(.open))
    #expect(try bench.methods() == [.channel(.openOk)])
  }

  /// One publish that is never settled does not make the others cost anything.
  @Test func aConfirmThatNeverComes() throws {
    var configuration = ServerConfiguration()
    configuration.maximumUnconfirmed = 300
    var bench = try ServerBench.opened(configuration)
    bench.timing = .never
    try bench.send(.confirm(.select()))
    try bench.publish([])
    let channel = try #require(bench.requests.first).channel
    for tag in 2...2000 as ClosedRange<UInt64> {
      try bench.publish([])
      _ = try bench.methods()
      bench.tell(.settled(channel, tag...tag, isAccepted: true))
      #expect(try bench.methods() == [.basic(.ack(deliveryTag: tag, multiple: false))])
    }
    #expect(!bench.isPaused)
    bench.tell(.settled(channel, 1...1, isAccepted: true))
    #expect(try bench.methods() == [.basic(.ack(deliveryTag: 1, multiple: false))])
  }

  @Test(.needs(.time, gate: .extended)) func confirmsInAnyOrder() throws {
    for seed in 0..<200 as Range<UInt64> {
      var generator = SeededGenerator(seed: seed)
      var bench = try ServerBench.opened()
      bench.timing = .never
      try bench.send(.confirm(.select()))
      for _ in 0..<60 { try bench.publish([]) }
      _ = try bench.methods()
      let channel = try #require(bench.requests.first).channel
      var pending = Array(1...60 as ClosedRange<UInt64>)
      var expected: [UInt64: Bool] = [:]
      var heard: [UInt64: Bool] = [:]
      while !pending.isEmpty {
        var replies: [BrokerReply] = []
        for _ in 0...generator.index(of: 8) where !pending.isEmpty {
          // Mostly the oldest, as brokers do.
          let place = generator.index(of: 3) == 0 ? generator.index(of: pending.count) : 0
          let tag = pending.remove(at: place)
          let isAccepted = generator.index(of: 10) > 0
          expected[tag] = isAccepted
          replies.append(.settled(channel, tag...tag, isAccepted: isAccepted))
        }
        bench.tellAll(replies)
        for method in try bench.methods() { Self.hear(method, &heard) }
        #expect(heard == expected)
      }
    }
  }

  /// What a client makes of a confirm: `multiple` is for all that is unanswered up to the tag.
  private static func hear(_ method: Method, _ heard: inout [UInt64: Bool]) {
    switch method {
    case .basic(.ack(let tag, let multiple)): note(tag, multiple, true, &heard)
    case .basic(.nack(let tag, let multiple, _)): note(tag, multiple, false, &heard)
    default: Issue.record("\(method)")
    }
  }

  private static func note(
    _ tag: UInt64, _ multiple: Bool, _ isAccepted: Bool, _ heard: inout [UInt64: Bool]
  ) {
    #expect(heard[tag] == nil)
    for earlier in (multiple ? 1 : tag)...tag where heard[earlier] == nil {
      heard[earlier] = isAccepted
    }
  }

  @Test func confirmsShareAnAnswer() throws {
    var bench = try ServerBench.opened()
    bench.timing = .never
    try bench.send(.confirm(.select()))
    for _ in 0..<9 { try bench.publish([]) }
    _ = try bench.methods()
    let channel = bench.requests[0].channel
    bench.tell(
      .settled(channel, 1...3, isAccepted: true), .settled(channel, 5...5, isAccepted: true))
    #expect(
      try bench.methods() == [
        .basic(.ack(deliveryTag: 3, multiple: true)), .basic(.ack(deliveryTag: 5, multiple: false)),
      ])
    bench.tell(.settled(channel, 0...UInt64.max, isAccepted: false))
    #expect(try bench.methods() == [.basic(.nack(deliveryTag: 9, multiple: true, requeue: false))])
  }

  @Test func acknowledgementsInTheBrokersTerms() throws {
    var bench = try ServerBench.opened()
    try bench.send(Self.declare)
    for body in 1...6 as ClosedRange<UInt8> { try bench.publish([body]) }
    try bench.send(.basic(.qos(prefetchCount: 5)))
    try bench.send(.basic(.consume(ConsumeRequest(queue: "", consumerTag: "c"))))
    #expect(bench.broker.heldCount == 5)
    try bench.send(.basic(.ack(deliveryTag: 2, multiple: false)))
    #expect(bench.broker.heldCount == 5)
    bench.forgetRequests()
    try bench.send(.basic(.ack(deliveryTag: 3, multiple: true)))
    guard case .settle(let handles, .accept)? = bench.requests.first?.command else {
      Issue.record("\(bench.requests)")
      return
    }
    #expect(handles.map(\.number) == [1, 3])
    try bench.send(.basic(.cancel(consumerTag: "c")))
    try bench.send(.basic(.reject(deliveryTag: 4, requeue: false)))
    try bench.send(.basic(.recover(requeue: true)))
    #expect(try bench.methods().last == .basic(.recoverOk))
    #expect(bench.broker.bodies(in: "q") == [[5], [6]])
    try bench.send(.basic(.ack(deliveryTag: 0, multiple: true)))
    #expect(try bench.methods().isEmpty)
    try bench.send(.basic(.ack(deliveryTag: 5, multiple: false)))
    guard case .channel(.close)? = try bench.methods().first else {
      Issue.record("a tag was acknowledged twice")
      return
    }
  }

  @Test func consumersAreToldOfTheirEnd() throws {
    var bench = try ServerBench.opened()
    try bench.send(Self.declare)
    try bench.send(.basic(.consume(ConsumeRequest(queue: "q", consumerTag: "c"))))
    _ = try bench.methods()
    try bench.send(.queue(.delete(queue: "q")))
    #expect(
      try bench.methods() == [
        .queue(.deleteOk(messageCount: 0)), .basic(.cancel(consumerTag: "c", noWait: true)),
      ])
    // Its end is known, whoever asks.
    try bench.send(.basic(.cancel(consumerTag: "c")))
    #expect(try bench.methods() == [.basic(.cancelOk(consumerTag: "c"))])
  }

  @Test func transactions() throws {
    var bench = try ServerBench.opened()
    try bench.send(Self.declare)
    try bench.publish([1])
    try bench.send(.basic(.get(queue: "q", noAck: false)), .tx(.select))
    _ = try bench.methods()
    for ending in [TransactionMethod.rollback, .commit] {
      try bench.publish([2])
      try bench.send(.basic(.ack(deliveryTag: 1, multiple: false)))
      #expect(bench.broker.bodies(in: "q").isEmpty)
      #expect(bench.broker.heldCount == 1)
      try bench.send(.tx(ending))
      #expect(try bench.methods() == [.tx(ending == .commit ? .commitOk : .rollbackOk)])
    }
    #expect(bench.broker.bodies(in: "q") == [[2]])
    #expect(bench.broker.heldCount == 0)
  }

  @Test func requestsWithoutAnAnswer() throws {
    var bench = try ServerBench.opened()
    try bench.send(
      .queue(.declare(QueueDeclaration(queue: "q", noWait: true))),
      .exchange(.declare(ExchangeDeclaration(exchange: "x", noWait: true))),
      .queue(.bind(QueueBinding(queue: "", exchange: "x", routingKey: "", noWait: true))),
      .basic(.consume(ConsumeRequest(queue: "q", consumerTag: "c", noWait: true))),
      .basic(.cancel(consumerTag: "c", noWait: true)), .confirm(.select(noWait: true)),
      .queue(.purge(queue: "q", noWait: true)), .queue(.delete(queue: "q", noWait: true)),
      .exchange(.delete(exchange: "x", noWait: true)))
    #expect(try bench.methods().isEmpty)
    let bindings = bench.requests.compactMap { request -> QueueBinding? in
      if case .bindQueue(let binding) = request.command { return binding }
      return nil
    }
    // With neither queue nor key, the last queue stands for both.
    #expect(bindings.map(\.queue) == ["q"] && bindings.map(\.routingKey) == ["q"])
    #expect(bench.requests.count == 8)
  }

  @Test func theOldAnswers() throws {
    var bench = try ServerBench.opened()
    try bench.send(.access(.request(realm: "/data")), .channel(.flow(active: true)))
    #expect(
      try bench.methods() == [.access(.requestOk(ticket: 1)), .channel(.flowOk(active: true))])
    try bench.send(.connection(.updateSecret("new", reason: "old")), on: 0)
    #expect(try bench.methods() == [.connection(.updateSecretOk)])
  }

  @Test func anAnswerToNobodyIsTheBrokersFault() throws {
    var bench = try ServerBench.opened()
    try bench.publish([1])
    let publish = try #require(bench.requests.first)
    bench.tell(.answered(publish.channel, number: publish.number, .done))
    guard case .connection(.close(let notice))? = try bench.methods().first else {
      Issue.record("the connection goes on")
      return
    }
    #expect(notice.replyCode == ReplyCode.internalError)
  }
}

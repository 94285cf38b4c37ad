import AMQP
import AMQPServer
import Environment
import Testing

/// Every way to be refused, with code, words and the method that is blamed.
@Suite struct RefusalTests {
  /// Something a client does, and how the broker ends the channel or the connection for it.
  struct Case: CustomTestStringConvertible {
    var methods: [Method]
    var code: UInt16
    var words: String
    var blamed: (UInt16, UInt16)
    var endsConnection = false

    var testDescription: String { "\(code) \(words)" }

    init(
      _ methods: Method..., code: UInt16, _ words: String, endsConnection: Bool = false,
      blamed: (UInt16, UInt16)? = nil
    ) {
      self.methods = methods
      self.code = code
      self.words = words
      self.endsConnection = endsConnection
      self.blamed = blamed ?? methods.last.map { ($0.classID, $0.methodID) } ?? (0, 0)
    }
  }

  private static let consume = Method.basic(
    .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
  private static let declare = Method.queue(.declare(QueueDeclaration(queue: "q")))

  private static func quorum(
    _ queue: String = "q", durable: Bool = true, exclusive: Bool = false, autoDelete: Bool = false,
    arguments: FieldTable = [:]
  ) -> Method {
    var arguments = arguments
    arguments["x-queue-type"] = "quorum"
    return .queue(
      .declare(
        QueueDeclaration(
          queue: queue, durable: durable, exclusive: exclusive, autoDelete: autoDelete,
          arguments: arguments)))
  }

  static let channelCases = [
    Case(
      .queue(.purge(queue: "none")), code: 404,
      "NOT_FOUND - no queue 'none' in vhost '/'"),
    Case(
      .queue(.purge(queue: "")), code: 404, "NOT_FOUND - no previously declared queue"),
    Case(
      declare, .queue(.declare(QueueDeclaration(queue: "q", durable: true))), code: 406,
      "PRECONDITION_FAILED - inequivalent arg 'durable' for queue 'q' in vhost '/': received "
        + "'true' but current is 'false'"),
    Case(
      .basic(.ack(deliveryTag: 7, multiple: false)), code: 406,
      "PRECONDITION_FAILED - unknown delivery tag 7"),
    Case(
      .basic(.ack(deliveryTag: 0, multiple: false)), code: 406,
      "PRECONDITION_FAILED - unknown delivery tag 0"),
    Case(
      .basic(.nack(deliveryTag: 7, multiple: true, requeue: true)), code: 406,
      "PRECONDITION_FAILED - unknown delivery tag 7"),
    Case(
      .tx(.select), .confirm(.select()), code: 406,
      "PRECONDITION_FAILED - cannot switch from tx to confirm mode"),
    Case(
      .confirm(.select()), .tx(.select), code: 406,
      "PRECONDITION_FAILED - cannot switch from confirm to tx mode"),
    Case(
      .tx(.commit), code: 406, "PRECONDITION_FAILED - channel is not transactional"),
    Case(
      .exchange(.declare(ExchangeDeclaration(exchange: ""))), code: 403,
      "ACCESS_REFUSED - operation not permitted on the default exchange"),
    Case(
      .queue(.bind(QueueBinding(queue: "q", exchange: "", routingKey: ""))), code: 403,
      "ACCESS_REFUSED - operation not permitted on the default exchange"),
    Case(
      .exchange(.delete(exchange: "amq.topic")), code: 403,
      "ACCESS_REFUSED - deletion of system exchange 'amq.topic' in vhost '/' not allowed"),
    Case(
      quorum(durable: false), code: 406,
      "PRECONDITION_FAILED - invalid property 'non-durable' for queue 'q' in vhost '/'"),
    Case(
      quorum(exclusive: true), code: 406,
      "PRECONDITION_FAILED - invalid property 'exclusive-owner' for queue 'q' in vhost '/'"),
    Case(
      quorum(autoDelete: true), code: 406,
      "PRECONDITION_FAILED - invalid property 'auto-delete' for queue 'q' in vhost '/'"),
    Case(
      quorum(""), code: 406,
      "PRECONDITION_FAILED - Cannot declare a server-named queue for type rabbit_quorum_queue"),
    Case(
      quorum(arguments: ["x-max-priority": 3]), code: 406,
      "PRECONDITION_FAILED - invalid arg 'x-max-priority' for queue 'q' in vhost '/' of queue "
        + "type rabbit_quorum_queue"),
  ]

  static let connectionCases = [
    Case(
      .channel(.open), code: 504, "CHANNEL_ERROR - second 'channel.open' seen",
      endsConnection: true),
    Case(
      declare, consume, consume, code: 530,
      "NOT_ALLOWED - attempt to reuse consumer tag 'c'", endsConnection: true),
    Case(
      .basic(.publish(exchange: "", routingKey: "", mandatory: false, immediate: true)), code: 540,
      "NOT_IMPLEMENTED - immediate=true", endsConnection: true),
    Case(
      .basic(.qos(prefetchSize: 1, prefetchCount: 1)), code: 540,
      "NOT_IMPLEMENTED - prefetch_size!=0 (1)", endsConnection: true),
    Case(
      .basic(.recover(requeue: false)), code: 540, "NOT_IMPLEMENTED - requeue=false",
      endsConnection: true),
    Case(
      .channel(.flow(active: false)), code: 540, "NOT_IMPLEMENTED - active=false",
      endsConnection: true),
    Case(
      .exchange(.declare(ExchangeDeclaration(exchange: "x", type: "odd"))), code: 503,
      "COMMAND_INVALID - unknown exchange type 'odd'", endsConnection: true),
    Case(
      .basic(.getEmpty), code: 503, "COMMAND_INVALID - unimplemented method",
      endsConnection: true),
    Case(
      .basic(.publish(exchange: "", routingKey: "", mandatory: false)), declare, code: 505,
      "UNEXPECTED_FRAME - expected content header for class 60, got non content header frame "
        + "instead", endsConnection: true),
  ]

  @Test(arguments: channelCases) func endsTheChannel(example: Case) throws {
    var bench = try ServerBench.opened()
    for method in example.methods { try bench.send(method) }
    #expect(try bench.methods().last == .channel(.close(Self.notice(example))))
    // Everything is ignored until the client has answered; then the number is free again.
    try bench.send(.basic(.ack(deliveryTag: 9, multiple: false)), Self.declare)
    try bench.publish([1])
    #expect(try bench.methods() == [])
    try bench.send(.channel(.closeOk), .channel(.open), Self.declare)
    #expect(try bench.methods().first == .channel(.openOk))
    #expect(!bench.server.isClosed)
  }

  @Test(arguments: connectionCases) func endsTheConnection(example: Case) throws {
    var bench = try ServerBench.opened()
    for method in example.methods { try bench.send(method) }
    #expect(try bench.methods().last == .connection(.close(Self.notice(example))))
    #expect(bench.broker.closings == 1)
    try bench.send(Self.declare)
    #expect(bench.closes == 0)
    try bench.send(.connection(.closeOk), on: 0)
    #expect(bench.closes == 1)
    #expect(bench.server.isClosed)
    #expect(bench.broker.closings == 1)
  }

  private static func notice(_ example: Case) -> CloseNotice {
    CloseNotice(
      replyCode: example.code, replyText: example.words, classID: example.blamed.0,
      methodID: example.blamed.1)
  }

  @Test func messagesThatAreRefused() throws {
    var user = BasicProperties()
    user.userID = "somebody"
    var cases: [(BasicProperties, String, String, UInt16)] = [
      (
        user, "",
        "PRECONDITION_FAILED - user_id property set to 'somebody' but authenticated user was "
          + "'guest'", 406
      ),
      (.persistent, "none", "NOT_FOUND - no exchange 'none' in vhost '/'", 404),
    ]
    for (text, problem) in [
      ("12s", "{leftover_string,\"s\"}"), ("", "no_integer"), ("-", "no_integer"),
      ("-5", "{value_negative,-5}"), ("315360000001", "{value_too_large,315360000001}"),
    ] {
      var properties = BasicProperties()
      properties.expiration = text
      let words = "PRECONDITION_FAILED - invalid expiration '\(text)': \(problem)"
      cases.append((properties, "", words, 406))
    }
    for (properties, exchange, words, code) in cases {
      var bench = try ServerBench.opened()
      try bench.publish([1], exchange: exchange, properties: properties)
      let notice = CloseNotice(replyCode: code, replyText: words, classID: 60, methodID: 40)
      #expect(try bench.methods() == [.channel(.close(notice))])
    }
    var bench = try ServerBench.opened()
    for text in ["0", "+1", "315360000000"] {
      var properties = BasicProperties()
      properties.expiration = text
      try bench.publish([1], properties: properties)
    }
    #expect(try bench.methods().isEmpty)
  }

  @Test func messagesThatAreTooLarge() throws {
    var bench = try ServerBench.opened()
    let size = UInt64(128 << 20) + 1
    var writer = WireWriter()
    let publish = BasicMethod.publish(exchange: "", routingKey: "q", mandatory: false)
    try writer.method(.basic(publish), channel: 1, frameMax: 4096)
    let header = ContentHeader(bodySize: size, properties: BasicProperties())
    try writer.header(header, channel: 1, frameMax: 4096)
    try writer.frame(.body(channel: 1, [1, 2, 3]), frameMax: 4096)
    bench.feed(writer.take())
    let words =
      "PRECONDITION_FAILED - message size 134217729 is larger than configured max size 134217728"
    let notice = CloseNotice(replyCode: 406, replyText: words, classID: 60, methodID: 40)
    #expect(try bench.methods() == [.channel(.close(notice))])
  }

  @Test func framesThatAreWrong() throws {
    let good = try ServerBench.bytes([Self.declare])
    var wrongEnd = good
    wrongEnd[wrongEnd.count - 1] = 0
    let cases: [([UInt8], UInt16)] = [
      (wrongEnd, 501), ([1, 0, 1, 0, 1, 0, 0], 501), ([9], 501),
      ([8, 0, 1, 0, 0, 0, 0, 0xCE], 501),
      ([3, 0, 1, 0, 0, 0, 1, 0, 0xCE], 505), ([3, 0, 0, 0, 0, 0, 1, 0, 0xCE], 505),
      ([1, 0, 1, 0, 0, 0, 4, 0, 50, 0, 10, 0xCE], 502),
      ([1, 0, 1, 0, 0, 0, 4, 0, 7, 0, 7, 0xCE], 503),
      (try ServerBench.bytes([Self.declare], on: 2), 504),
      ([3, 0, 2, 0, 0, 0, 1, 0, 0xCE], 505), ([3, 0, 1, 0, 0, 0x10, 1], 501),
      (try ServerBench.bytes([.connection(.open(virtualHost: "/"))], on: 0), 504),
    ]
    for (bytes, code) in cases {
      var bench = try ServerBench.opened()
      bench.feed(bytes)
      let methods = try bench.methods()
      guard case .connection(.close(let notice))? = methods.last else {
        Issue.record("\(methods) for \(bytes)")
        continue
      }
      #expect(notice.replyCode == code, "\(bytes)")
      // The answer is found even in a stream that is out of step.
      for octet in try ServerBench.bytes([.connection(.closeOk)], on: 0) { bench.feed([octet]) }
      #expect(bench.closes == 1)
    }
  }

  @Test func wordsOfTheBroker() {
    let queue = ResourceName.queue("q", in: "/")
    #expect(
      Refusal.inequivalent(
        "x-queue-type", of: queue, received: Refusal.written(nil),
        current: Refusal.written("quorum")
      ).text
        == "PRECONDITION_FAILED - inequivalent arg 'x-queue-type' for queue 'q' in vhost '/': "
        + "received none but current is the value 'quorum' of type 'longstr'")
    #expect(
      Refusal.homeIsDown(queue, node: "s1@vm").text
        == "NOT_FOUND - home node 's1@vm' of durable queue 'q' in vhost '/' is down or "
        + "inaccessible")
    let codes: [(Refusal, UInt16, Bool)] = [
      (.locked(queue), 405, false), (.inUse(queue), 406, false), (.notEmpty(queue), 406, false),
      (.exclusiveConsumer(queue), 403, false),
      (.reservedName("amq.x", kind: "queue"), 403, false),
      (.internalExchange(.exchange("x", in: "/")), 403, false),
      (.missingVirtualHost("v"), 530, true), (.deletesQuorumQueueIfUnused(queue), 540, true),
      (.globalPrefetch(queue), 540, true), (.forced("shutdown"), 320, true),
      (.internalError("cluster_not_formed"), 541, true),
    ]
    for (refusal, code, endsConnection) in codes {
      #expect(refusal.replyCode == code)
      #expect(refusal.endsConnection == endsConnection)
    }
  }
}

import AMQP
import Applications
import Environment
import Operations
@testable import RecordingProxy
import Testing

@Suite struct TapTests {
  @Test(arguments: [nil, [:], ["a": "b", "c": .table(["d": true])]] as [FieldTable?])
  func theProgramGetsBackTheBytesThatItSent(headers: FieldTable?) throws {
    var properties = BasicProperties.persistent
    (properties.contentType, properties.headers, properties.expiration) = ("text", headers, "90000")
    let (talk, original) = try (Conversation(), Conversation.content("a", properties))
    try talk.subscribe()
    let stored = try talk.publish("a", properties)
    #expect(String(decoding: stored, as: UTF8.self).contains("stoat-id"))
    #expect(try talk.deliver(stored) == original)
  }

  @Test func onlyLastingQueuesBecomeQuorumQueues() throws {
    func isRewritten(_ queue: QueueDeclaration, _ kind: QueueKind = .quorum) throws -> Bool {
      try String(decoding: Conversation(kind).client(.queue(.declare(queue))), as: UTF8.self)
        .contains("quorum")
    }
    #expect(try isRewritten(QueueDeclaration(queue: "a", durable: true)))
    #expect(try !isRewritten(QueueDeclaration(queue: "a", durable: true), .mirrored))
    for queue in [
      QueueDeclaration(queue: "a"), QueueDeclaration(queue: "", durable: true),
      QueueDeclaration(queue: "a", durable: true, exclusive: true),
      QueueDeclaration(queue: "a", durable: true, arguments: ["x-queue-type": "stream"]),
    ] {
      #expect(try !isRewritten(queue))
    }
  }

  @Test(arguments: [
    ("topic", "a.b", ["broker": 2]), ("topic", "a.c", ["broker": 1]),
    ("topic", "c", ["unroutable": 1]), ("x-consistent-hash", "a.b", ["unknown-outcome": 1]),
  ])
  func eachBoundQueueOwesACopy(type: String, key: String, expected: [String: Int]) throws {
    let talk = try Conversation()
    try talk.change(
      .exchange(.declare(ExchangeDeclaration(exchange: "x", type: type, durable: true))))
    try talk.change(.queue(.declare(QueueDeclaration(queue: "r", durable: true))))
    try talk.change(.queue(.bind(QueueBinding(queue: "q", exchange: "x", routingKey: "a.*"))))
    try talk.change(.queue(.bind(QueueBinding(queue: "", exchange: "x", routingKey: "#.b"))))
    try talk.publish("a", to: "x", key: key)
    try talk.confirmAll()
    #expect(try talk.findings() == expected)
  }

  /// Celery's workers greet each other in this way, before any has subscribed.
  @Test(arguments: [
    ("fanout", "", "not-followed"), ("direct", "amq.gen-1", "not-followed"),
    ("fanout", "q", "unroutable"), ("direct", "", "unroutable"),
  ])
  func laterBindingsTellWhatAnEarlyPublishWasFor(type: String, queue: String, expected: String)
    throws
  {
    let talk = try Conversation()
    try talk.change(.exchange(.declare(ExchangeDeclaration(exchange: "x", type: type))))
    for body in ["a", "b"] { try talk.publish(body, to: "x") }
    if !queue.isEmpty {
      try talk.change(.queue(.bind(QueueBinding(queue: queue, exchange: "x", routingKey: "q"))))
    }
    #expect(try talk.findings() == [expected: 2])
  }

  @Test func aSurvivingConsumerDoesNotHideACancelledOne() throws {
    let talk = try Conversation()
    try talk.subscribe()
    try talk.client(.basic(.consume(ConsumeRequest(queue: "q", consumerTag: "d", noWait: true))))
    try talk.broker(.basic(.cancel(consumerTag: "d")))
    try talk.deliver(talk.publish("a"))
    #expect(talk.run.trouble(of: 0)?.kind == .unknownRecovery)
  }

  @Test(
    arguments: [
      (["x-match": "all-with-x", "x-tenant": "a"], ["x-tenant": "a"], "broker"),
      (["x-match": "all-with-x", "x-tenant": "a"], ["x-tenant": "b"], "unroutable"),
      (["x-match": "any-with-x", "x-tenant": "a"], ["x-match": "any-with-x"], "unroutable"),
      (["shard": .int32(7)], ["shard": .int64(7)], "broker"),
      (["shard": .int32(7)], ["shard": .int64(8)], "unroutable"),
      (["shard": .int32(7)], ["shard": "7"], "unroutable"),
      (["name": "a"], ["name": .bytes([97])], "broker"),
    ] as [(FieldTable, FieldTable, String)])
  func headersMatchByValue(wanted: FieldTable, headers: FieldTable, expected: String) throws {
    let talk = try Conversation()
    try talk.change(
      .queue(
        .bind(QueueBinding(queue: "q", exchange: "amq.match", routingKey: "", arguments: wanted))))
    var properties = BasicProperties.persistent
    properties.headers = headers
    try talk.publish("a", to: "amq.match", properties)
    try talk.confirmAll()
    #expect(try talk.findings() == [expected: 1])
  }

  @Test(
    arguments: [("classic", [.declaresClassic]), ("quorum", [])]
      as [(FieldValue, [ApplicationFinding.Kind])])
  func anExplicitClassicTypeIsReported(type: FieldValue, expected: [ApplicationFinding.Kind]) throws
  {
    #expect(
      try Conversation(arguments: ["x-queue-type": type]).run.findings.map(\.kind) == expected)
  }

  @Test(arguments: [
    ("PLAIN", "\0shop\0secret", true), ("PLAIN", "\0other\0secret", false),
    ("AMQPLAIN", "\u{5}LOGINS\0\0\0\u{4}shop", true), ("AMQPLAIN", "shop", false),
  ])
  func onlyUsersOfTheDefinitionsAreLoggedIn(mechanism: String, response: String, isKnown: Bool) {
    let login = Logins(users: ["shop"], password: "drawn").rewritten(
      ClientGreeting(clientProperties: [:], mechanism: mechanism, response: LongString(response)))
    #expect(login?.response == (isKnown ? "\0shop\0drawn" : nil))
  }

  @Test func aRefusalKeepsTheBrokersError() throws {
    let talk = try Conversation()
    try talk.broker(.connection(.close(CloseNotice(replyCode: 540, replyText: "no global qos"))))
    #expect(talk.run.findings.map(\.kind) == [.refused])
    #expect(talk.run.findings.first?.example.hasSuffix("540 no global qos") == true)
  }

  @Test func aConsumerWithoutMessagesHasRecoveredOnceItSubscribesAgain() throws {
    let talk = try Conversation()
    var trouble: ApplicationFinding.Kind? { talk.run.trouble(of: 0)?.kind }
    try talk.subscribe()
    talk.loseConnection()
    #expect(trouble == .neverReconnected)
    try talk.connect()
    #expect(trouble == .neverConsumedAgain)
    talk.wait(2)
    try talk.subscribe()
    #expect(trouble == nil && talk.run.programs[0].summary.longestRecovery == .seconds(3))
    try talk.publish("never confirmed")
    talk.wait(60)
    #expect(trouble == .stalled)
  }

  @Test func noCorruptedByteCrashesTheTapOrIsWithheld() throws {
    var properties = BasicProperties.persistent
    (properties.headers, properties.expiration) = (["CC": .array(["q"])], "5")
    let valid =
      try Conversation.frame(.basic(.publish(exchange: "", routingKey: "q", mandatory: false)))
      + Conversation.content("a", properties)
    let filler = [UInt8](repeating: 0, count: 140_000)
    for index in valid.indices {
      for value in [0, 1, 255] as [UInt8] {
        var bytes = valid
        bytes[index] = value
        let talk = try Conversation()
        let passed = talk.tap.pass(bytes + filler, isFromClient: true, &talk.run).count
        #expect(passed >= bytes.count + filler.count)
        #expect(talk.run.findings.contains { $0.kind == .malformedFrames })
      }
    }
  }
}

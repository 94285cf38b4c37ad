import AMQP
import Applications
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import RecordingProxy

/// Where messages end. Each explanation has a case beside it that it must not cover.
@Suite struct MessageEndTests {
  private static func deadLettering(to queue: FieldValue, atLeastOnce: Bool = false) -> FieldTable {
    var arguments: FieldTable = ["x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue]
    if atLeastOnce {
      arguments["x-dead-letter-strategy"] = "at-least-once"
      arguments["x-overflow"] = "reject-publish"
    }
    return arguments
  }

  /// A confirmed message that the consumer has rejected into a retry queue.
  private func retried(back: FieldValue = "q", atLeastOnce: Bool = false, kind: QueueKind = .quorum)
    throws
    -> (Conversation, [UInt8])
  {
    let talk = try Conversation(
      kind, arguments: Self.deadLettering(to: "wait", atLeastOnce: atLeastOnce))
    var arguments = Self.deadLettering(to: back, atLeastOnce: atLeastOnce)
    arguments["x-message-ttl"] = 100
    try talk.declare("wait", arguments)
    try talk.subscribe()
    let message = try talk.publish("a")
    try talk.confirmAll()
    try talk.deliver(message, acks: false)
    try talk.reject()
    talk.wait(1)
    return (talk, message)
  }

  @Test func aRetryIsNeitherADuplicateNorADrop() throws {
    let (talk, message) = try retried()
    try talk.deliver(Conversation.deadLetter(message))
    #expect(try talk.findings() == [:])
    #expect([MeasureName.delivered, .repeats, .droppedByPolicy].map(talk.total) == [1, 0, 0])
    #expect(talk.result?.application?.summary?.retried == 1)
  }

  @Test(arguments: [
    (false, true, "lost-in-dead-lettering"), (false, false, "broker"), (true, true, "broker"),
  ])
  func onlyAFailureExplainsALostRetry(atLeastOnce: Bool, fails: Bool, expected: String) throws {
    let (talk, _) = try retried(atLeastOnce: atLeastOnce)
    if fails { talk.failNode() }
    #expect(try talk.findings() == [expected: 1])
  }

  private func inject(_ fault: FaultKind, _ stage: FaultStage = .began, into talk: Conversation) {
    let event = FaultEvent(
      fault: FaultID(0), name: fault.rawValue, stage: stage, nodes: [NodeID(1)], detail: "")
    talk.run.emit(.fault(event))
  }

  @Test(arguments: [
    (FaultKind.crashLogWriter, QueueKind.quorum, "lost-in-dead-lettering"),
    (.crashLogWriter, .plain, "broker"), (.crashStreamWriter, .quorum, "broker"),
    (.crashChannel, .quorum, "broker"),
  ])
  func aKilledProcessExplainsOnlyLossesOfItsQueueType(
    fault: FaultKind, kind: QueueKind, expected: String
  ) throws {
    let (talk, _) = try retried(kind: kind)
    inject(fault, into: talk)
    #expect(try talk.findings() == [expected: 1])
  }

  @Test func aLateKillDoesNotProlongAnEarlyFailure() throws {
    let talk = try Conversation(arguments: Self.deadLettering(to: "dead"))
    try talk.declare("dead")
    inject(.kill, into: talk)
    inject(.start, .proved, into: talk)
    talk.wait(300)
    for queue in ["q", "dead"] { try talk.subscribe(to: queue) }
    let message = try talk.publish("a")
    try talk.confirmAll()
    try talk.deliver(message, acks: false)
    try talk.reject()
    talk.wait(300)
    inject(.crashLogWriter, into: talk)
    #expect(try talk.findings() == ["broker": 1])
  }

  @Test func aLaterFailureExplainsNoLostRetry() throws {
    let (talk, _) = try retried()
    talk.wait(60)
    talk.failNode()
    #expect(try talk.findings() == ["broker": 1])
  }

  @Test func aRetryIsNotLostBeforeItsQueuesAreEmpty() throws {
    #expect(try retried().0.findings(isDrained: false) == ["unknown-outcome": 1])
  }

  @Test func aCycleWithoutARejectionEnds() throws {
    var arguments = Self.deadLettering(to: "wait")
    arguments["x-delivery-limit"] = 0
    let talk = try Conversation(arguments: arguments)
    arguments = Self.deadLettering(to: "q")
    arguments["x-message-ttl"] = 100
    try talk.declare("wait", arguments)
    try talk.subscribe()
    try talk.deliver(talk.publish("poison"), acks: false)
    try talk.confirmAll()
    try talk.reject(requeue: true)
    #expect(try talk.findings() == ["dead-letter-unroutable": 1])
  }

  @Test func anUntouchedDeliveryExcusesNoLostPublish() throws {
    let talk = try Conversation(confirms: false)
    try talk.declare("results")
    try talk.subscribe()
    let jobs = try ["handled", "prefetched"].map { try talk.publish($0) }
    for job in jobs { try talk.deliver(job, acks: false) }
    try talk.publish("result", key: "results")
    try talk.client(.basic(.ack(deliveryTag: 1, multiple: false)))
    talk.loseConnection()
    try talk.connect(confirms: false)
    try talk.subscribe()
    try talk.deliver(jobs[1])
    #expect(try talk.findings() == ["lost-without-confirms": 1, "delivered-twice": 1])
  }

  @Test func aQueueThatKeptAnEarlierMessageHasNotExpired() throws {
    let talk = try Conversation(arguments: ["x-expires": 2_000])
    let earlier = try talk.publish("earlier")
    try talk.publish("missing")
    try talk.confirmAll()
    talk.wait(3)
    try talk.subscribe()
    try talk.deliver(earlier)
    #expect(try talk.findings() == ["unknown-outcome": 1])
  }

  @Test func expiryHidesNoConsumerThatHasLeft() throws {
    let talk = try Conversation(arguments: ["x-message-ttl": 100], accepting: ["expired"])
    try talk.subscribe()
    try talk.deliver(talk.publish("handled"))
    try talk.client(.basic(.cancel(consumerTag: "q")))
    talk.wait(1)
    try talk.publish("expired")
    try talk.confirmAll()
    talk.wait(40)
    #expect(try talk.findings() == ["expired": 1, "never-consumed-again": 1])
  }

  @Test func aMistypedKeyLeadsToNoQueue() throws {
    #expect(try retried(back: "typo").0.findings() == ["dead-letter-unroutable": 1])
  }

  @Test(arguments: [(["a", "b"], [:]), (["a"], ["broker": 1])] as [([String], [String: Int])])
  func eachDeadLetterQueueOwesACopy(reached: [String], expected: [String: Int]) throws {
    let talk = try Conversation(arguments: ["x-dead-letter-exchange": "amq.fanout"])
    for queue in ["a", "b"] {
      try talk.declare(queue)
      try talk.change(
        .queue(.bind(QueueBinding(queue: queue, exchange: "amq.fanout", routingKey: ""))))
    }
    for queue in ["q", "a", "b"] { try talk.subscribe(to: queue) }
    let message = try talk.publish("a")
    try talk.confirmAll()
    try talk.deliver(message, acks: false)
    try talk.reject()
    talk.wait(1)
    for queue in reached { try talk.deliver(Conversation.deadLetter(message), from: queue) }
    #expect(try talk.findings() == expected)
  }

  @Test(arguments: [[], ["discarded"]])
  func aDiscardHidesNoOtherLoss(accepted: [String]) throws {
    let talk = try Conversation(accepting: accepted)
    try talk.subscribe()
    var properties = BasicProperties.persistent
    properties.messageID = "order 7"
    try talk.deliver(talk.publish("discarded", properties), acks: false)
    try talk.reject()
    try talk.publish("lost")
    try talk.confirmAll()
    #expect(try talk.findings() == ["discarded": 1, "broker": 1])
    #expect(talk.result?.application?.findings.first?.messageIDs == ["order 7"])
    #expect(talk.result?.application?.verdict == (accepted.isEmpty ? .invalid : .valid))
  }

  @Test(arguments: [(0, "unknown-outcome"), (3, "expired")])
  func aMessageThatWasOvertakenDidNotJustExpire(delay: Int, expected: String) throws {
    let talk = try Conversation(arguments: ["x-message-ttl": 3_000])
    try talk.subscribe()
    try talk.publish("missing")
    try talk.confirmAll()
    talk.wait(1)
    let later = try talk.publish("later")
    talk.wait(delay)
    try talk.deliver(later)
    #expect(try talk.findings() == [expected: 1])
  }

  @Test(arguments: [(3, "delivery-limit"), (2, "broker")])
  func theDeliveryLimitMustHaveBeenPassed(deliveries: Int, expected: String) throws {
    let talk = try Conversation(arguments: ["x-delivery-limit": 2])
    try talk.subscribe()
    let message = try talk.publish("a")
    try talk.confirmAll()
    for _ in 0..<deliveries {
      try talk.deliver(message, acks: false)
      try talk.reject(requeue: true)
    }
    _ = try talk.findings()
    let found = talk.result?.application?.findings.first?.kind.rawValue
    #expect(found ?? "broker" == expected)
    #expect(talk.result?.queues.first?.losses?.total == (found == nil ? 1 : 0))
  }

  @Test(
    arguments: [
      (["a", "b"], [:]), (["b"], ["returned-never-resent": 1]),
      (["a", "a", "b"], ["unknown-outcome": 1]), (["a"], ["unknown-outcome": 1]),
    ] as [([String], [String: Int])])
  func aReturnMustBeResent(later: [String], expected: [String: Int]) throws {
    let talk = try Conversation()
    try talk.subscribe()
    try talk.publish("a", key: "typo", mandatory: true)
    talk.wait(1)
    for body in later { try talk.deliver(talk.publish(body)) }
    try talk.confirmAll()
    #expect(try talk.findings() == expected)
  }

  @Test(arguments: [("x", [:]), ("", ["returned-never-resent": 1])] as [(String, [String: Int])])
  func aMissingExchangeMustGetItsMessageLater(exchange: String, expected: [String: Int]) throws {
    let talk = try Conversation()
    try talk.publish("a", to: "x", mandatory: true)
    try talk.connect()
    try talk.change(.exchange(.declare(ExchangeDeclaration(exchange: "x", durable: true))))
    try talk.change(.queue(.bind(QueueBinding(queue: "q", exchange: "x", routingKey: "q"))))
    try talk.subscribe()
    for body in ["a", "b"] { try talk.deliver(talk.publish(body, to: exchange)) }
    try talk.confirmAll()
    #expect(try talk.findings() == expected)
  }

  @Test(arguments: [true, false], [true, false])
  func aResendIsKnownByItsID(isMessageID: Bool, isShared: Bool) throws {
    let talk = try Conversation()
    func publish(_ body: String, id: String) throws -> [UInt8] {
      var properties = BasicProperties.persistent
      let value = isShared ? "the same" : id
      if isMessageID { properties.messageID = value } else { properties.correlationID = value }
      return try talk.publish(body, properties)
    }
    _ = try publish("first attempt", id: "1")
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    for id in ["1", "2", "3"] { try talk.deliver(publish("attempt \(id)", id: id)) }
    try talk.confirmAll()
    #expect(try talk.findings() == (isShared ? ["never-resent": 1] : [:]))
  }

  @Test(arguments: [(true, "not-followed"), (false, "never-resent")])
  func aRedeliveryRepeatsWhatAWorkerPublishes(isHandling: Bool, expected: String) throws {
    let talk = try Conversation()
    try talk.declare("results")
    try talk.subscribe()
    let job = try talk.publish("job")
    try talk.confirmAll()
    if isHandling { try talk.deliver(job, acks: false) }
    try talk.publish("result at 1", key: "results")
    if !isHandling { try talk.deliver(job, acks: false) }
    talk.loseConnection()
    try talk.connect()
    for queue in ["q", "results"] { try talk.subscribe(to: queue) }
    try talk.deliver(job, acks: false)
    try talk.deliver(talk.publish("result at 2", key: "results"), from: "results")
    try talk.confirmAll()
    try talk.client(.basic(.ack(deliveryTag: 1, multiple: false)))
    #expect(try talk.findings() == [expected: 1, "delivered-twice": 1])
  }
}

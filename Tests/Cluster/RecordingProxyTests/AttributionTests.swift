import AMQP
import Operations
@testable import RecordingProxy
import Testing

/// Who answers for a missing message. Each explanation has a case beside it that it must not cover.
@Suite struct AttributionTests {
  @Test(arguments: [(true, "broker"), (false, "lost-without-confirms")])
  func aConfirmMakesTheBrokerResponsible(confirms: Bool, expected: String) throws {
    let talk = try Conversation(confirms: confirms)
    try talk.subscribe()
    try talk.deliver(talk.publish("a"))
    try talk.publish("b")
    if confirms { try talk.confirmAll() }
    #expect(try talk.findings() == [expected: 1])
  }

  @Test func nothingIsLostBeforeTheQueueIsEmpty() throws {
    let talk = try Conversation(confirms: false)
    try talk.publish("a")
    #expect(try talk.findings(isDrained: false) == ["unknown-outcome": 1])
  }

  @Test(arguments: [true, false])
  func aResendIsKnownByItsBody(isNacked: Bool) throws {
    let talk = try Conversation()
    let arrived = try talk.publish("arrived")
    for body in ["resent", "forgotten"] { try talk.publish(body) }
    if isNacked { try talk.broker(.basic(.nack(deliveryTag: 3, multiple: true, requeue: false))) }
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    try talk.deliver(arrived)
    for body in ["arrived", "resent"] { try talk.deliver(talk.publish(body)) }
    try talk.confirmAll()
    #expect(try talk.findings() == ["never-resent": 1, "delivered-twice": 1])
  }

  @Test(arguments: [(true, "unknown-outcome"), (false, "lost-without-confirms")])
  func equalBodiesHideNoLoss(confirms: Bool, expected: String) throws {
    let talk = try Conversation(confirms: confirms)
    try talk.publish("tick")
    talk.loseConnection()
    try talk.connect(confirms: confirms)
    try talk.subscribe()
    for _ in 0..<5 { try talk.deliver(talk.publish("tick")) }
    try talk.confirmAll()
    #expect(try talk.findings() == [expected: 1])
  }

  @Test(arguments: [[], ["discarded"]])
  func aMessageThatAHelperDiscardsIsNotAPass(accepted: [String]) throws {
    let talk = try Conversation(accepting: accepted)
    let message = try talk.publish("a")
    try talk.confirmAll()
    try talk.connect(asHelper: true)
    try talk.subscribe()
    try talk.deliver(message, acks: false)
    try talk.reject()
    #expect(try talk.findings() == (accepted.isEmpty ? ["unknown-outcome": 1] : [:]))
  }

  /// A check decides what a program did with its deliveries, and explains no loss.
  @Test(arguments: [[], ["true"]])
  func automaticAcksExplainOnlyWhatWasInFlight(checks: [String]) throws {
    let talk = try Conversation(checks: checks)
    try talk.subscribe(noAck: true)
    try talk.publish("skipped")
    try talk.confirmAll()
    talk.wait(3)
    try talk.deliver(talk.publish("delivered"), acks: false)
    try talk.publish("in flight")
    try talk.confirmAll()
    talk.loseConnection()
    talk.wait(30)
    try talk.connect()
    try talk.publish("long after")
    try talk.confirmAll()
    var expected = ["lost-in-flight": 1, "unknown-handling": 1, "broker": 2]
    if !checks.isEmpty { expected["unknown-handling"] = nil }
    #expect(try talk.findings() == expected)
  }

  @Test(arguments: [(QueueKind.plain, true, 1), (.plain, false, 0), (.quorum, true, 0)])
  func aTransientMessageNeedsAFailureAndAClassicQueue(kind: QueueKind, fails: Bool, explained: Int)
    throws
  {
    let talk = try Conversation(kind)
    try talk.publish("transient", BasicProperties())
    try talk.publish("persistent")
    try talk.confirmAll()
    if fails { talk.run.emit(.broker(BrokerEvent(kind: .nodeDown, node: NodeID(1)))) }
    let found = try talk.findings()
    #expect(found["lost-transient", default: 0] == explained && found["broker"] == 2 - explained)
  }

  @Test(arguments: [
    ("x-message-ttl", 100, "expired"), ("x-message-ttl", 60_000, "broker"),
    ("x-max-length", 0, "unknown-outcome"), ("x-max-length", 100, "broker"),
  ])
  func onlyALimitThatWasReachedExplainsALoss(key: String, limit: Int32, expected: String) throws {
    let talk = try Conversation(arguments: [key: .int32(limit)])
    try talk.publish("a")
    try talk.confirmAll()
    #expect(try talk.findings() == [expected: 1])
  }

  @Test(arguments: [
    (2_000, false, "expired"), (2_000, true, "broker"), (60_000, false, "broker"),
  ])
  func aQueueExpiresOnlyWhileNobodyConsumes(expiry: Int32, hasConsumer: Bool, expected: String)
    throws
  {
    let talk = try Conversation(arguments: ["x-expires": .int32(expiry)])
    // An idle period before the publish explains nothing.
    talk.wait(3)
    if hasConsumer { try talk.subscribe() }
    talk.wait(1)
    try talk.publish("a")
    try talk.confirmAll()
    #expect(try talk.findings() == [expected: 1])
  }

  @Test func aRedeliveryCountsUnlessTheProgramRequeued() throws {
    let talk = try Conversation()
    let messages = try ["requeued", "held"].map { try talk.publish($0) }
    try talk.confirmAll()
    try talk.subscribe()
    for message in messages { try talk.deliver(message, acks: false) }
    try talk.client(.basic(.reject(deliveryTag: 1, requeue: true)))
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    for message in messages { try talk.deliver(message) }
    #expect(try talk.findings() == ["delivered-twice": 1])
  }

  @Test func aLossBesideAConnectedConsumerHasNoCertainOwner() throws {
    let talk = try Conversation()
    try talk.subscribe(noAck: true)
    talk.run.emit(
      .fault(
        FaultEvent(
          fault: FaultID(0), name: "isolate", stage: .began, nodes: [NodeID(2)], detail: "")))
    try talk.publish("a")
    try talk.confirmAll()
    #expect(try talk.findings() == ["lost-by-either": 1])
  }

  @Test func aPublisherThatBacksOffMayStillResend() throws {
    let talk = try Conversation()
    try talk.publish("a")
    talk.loseConnection()
    #expect(try talk.findings() == ["unknown-outcome": 1])
  }

  @Test func aMessageOfADeletedQueueIsNotTheBrokersLoss() throws {
    let talk = try Conversation()
    try talk.publish("a")
    try talk.confirmAll()
    talk.wait(1)
    try talk.change(.queue(.delete(queue: "q")))
    #expect(try talk.findings() == ["unknown-outcome": 1])
  }

  @Test func aDeliveryThatWasCutOffIsNoDuplicate() throws {
    let talk = try Conversation()
    let message = try talk.publish("a long body")
    try talk.confirmAll()
    try talk.subscribe()
    try talk.deliver(Array(message.dropLast(5)), acks: false)
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    try talk.deliver(message)
    #expect(try talk.findings() == [:])
  }

  @Test func aCommitConfirmsAndARollbackWithdraws() throws {
    let talk = try Conversation(confirms: false)
    try talk.client(.tx(.select))
    try talk.publish("withdrawn")
    try talk.client(.tx(.rollback))
    try talk.publish("committed")
    try talk.client(.tx(.commit))
    try talk.broker(.tx(.commitOk))
    #expect(try talk.findings() == ["broker": 1])
  }
}

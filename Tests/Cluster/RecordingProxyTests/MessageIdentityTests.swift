import AMQP
import Applications
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import RecordingProxy

/// Which later publish stands for an earlier message, and which does not.
@Suite struct MessageIdentityTests {
  @Test(arguments: [("same", [:]), ("other", ["discarded": 1])] as [(String, [String: Int])])
  func aConfirmedCopyReplacesARejectedMessage(body: String, expected: [String: Int]) throws {
    let talk = try Conversation()
    let original = try talk.publish("same")
    try talk.subscribe()
    try talk.deliver(original, acks: false)
    talk.wait(1)
    let copy = try talk.publish(body)
    try talk.confirmAll()
    try talk.reject()
    try talk.deliver(copy)
    #expect(try talk.findings() == expected)
  }

  /// The copy has another body. It counts only with the same ID, and is followed like any message.
  @Test(
    arguments: [("7", true, [:]), ("8", true, ["discarded": 1]), ("7", false, ["broker": 1])]
      as [(String, Bool, [String: Int])])
  func aWrappedCopyIsRecognisedByItsID(id: String, arrives: Bool, expected: [String: Int]) throws {
    let talk = try Conversation()
    var properties = BasicProperties.persistent
    properties.messageID = "7"
    let original = try talk.publish("job", properties)
    try talk.subscribe()
    try talk.deliver(original, acks: false)
    talk.wait(1)
    properties.messageID = id
    let copy = try talk.publish("attempt 2 of job", properties)
    try talk.confirmAll()
    try talk.reject()
    if arrives { try talk.deliver(copy) }
    #expect(try talk.findings() == expected)
  }

  @Test(arguments: [("q", nil), ("other", 1)] as [(String, Int?)])
  func aStrayAckExplainsOnlyLossesFromItsChannelsQueues(queue: String, lost: Int?) throws {
    let talk = try Conversation()
    try talk.declare("other")
    try talk.publish("a", key: queue)
    try talk.confirmAll()
    try talk.subscribe()
    try talk.client(.basic(.ack(deliveryTag: 1, multiple: false)))
    #expect(try talk.findings()["broker"] == lost)
  }

  /// A worker's result is not confirmed, and it then sends that body twice.
  @Test(arguments: [true, false]) func onlyARedeliveryExplainsARepeatedResult(isRedelivered: Bool)
    throws
  {
    let talk = try Conversation()
    try talk.declare("out")
    let job = try talk.publish("job")
    try talk.confirmAll()
    try talk.subscribe(to: "out")
    try talk.deliver(talk.publish("started", key: "out"), from: "out")
    try talk.confirmAll()
    try talk.subscribe()
    if isRedelivered { try talk.deliver(job, acks: false) }
    talk.wait(1)
    try talk.publish("result", key: "out")
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    try talk.subscribe(to: "out")
    try talk.deliver(job, acks: false, isRedelivered: isRedelivered)
    for _ in 0..<2 {
      let result = try talk.publish("result", key: "out")
      try talk.confirmAll()
      try talk.deliver(result, from: "out")
    }
    try talk.client(.basic(.ack(deliveryTag: 1, multiple: false)))
    talk.wait(60)
    #expect(try talk.findings()["unknown-outcome"] == (isRedelivered ? nil : 1))
  }

  @Test func anUnackedTransientMessageThatVanishesIsLost() throws {
    let talk = try Conversation(.plain)
    let message = try talk.publish("a", BasicProperties())
    try talk.confirmAll()
    try talk.subscribe()
    try talk.deliver(message, acks: false)
    talk.failNode()
    talk.loseConnection()
    #expect(try talk.findings() == ["lost-transient": 1])
  }

  @Test func aReusedIDIdentifiesNoResend() throws {
    let talk = try Conversation(confirms: false)
    for (round, delivered) in [("first", 2), ("second", 3)] {
      try talk.subscribe()
      for number in 0..<3 {
        var properties = BasicProperties.persistent
        properties.messageID = "\(number)"
        let content = try talk.publish("\(round) \(number)", properties)
        if number < delivered { try talk.deliver(content) }
        talk.wait(1)
      }
      talk.loseConnection()
      try talk.connect(confirms: false)
    }
    #expect(try talk.findings() == ["lost-without-confirms": 1])
  }

  private func properties(id: String, correlation: String = "") -> BasicProperties {
    var properties = BasicProperties.persistent
    properties.messageID = id
    properties.correlationID = correlation.isEmpty ? nil : correlation
    return properties
  }

  /// Twenty different messages, so that one repeat is rare.
  private func busyConversation() throws -> Conversation {
    let talk = try Conversation()
    try talk.subscribe()
    for number in 0..<20 {
      try talk.deliver(talk.publish("other \(number)", properties(id: "o\(number)")))
    }
    try talk.confirmAll()
    return talk
  }

  @Test(
    arguments: [("2", "order", [:]), ("1", "cancel", [:]), ("2", "cancel", ["unknown-outcome": 1])]
      as [(String, String, [String: Int])])
  func aCorrelationIDAloneMayBelongToAnotherMessage(
    id: String, body: String, expected: [String: Int]
  ) throws {
    let talk = try busyConversation()
    try talk.publish("order", properties(id: "1", correlation: "c"))
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    let next = try talk.publish(body, properties(id: id, correlation: "c"))
    try talk.confirmAll()
    try talk.deliver(next)
    talk.wait(60)
    #expect(try talk.findings() == expected)
  }

  /// The first request arrives, the second is cut off, and the third arrives.
  @Test(arguments: [true, false]) func aRepeatedRequestKeepsItsIdentity(isSame: Bool) throws {
    let talk = try busyConversation()
    for attempt in 1...3 {
      let request = try talk.publish(isSame ? "call" : "call \(attempt)", properties(id: "r"))
      if attempt == 2 {
        talk.loseConnection()
        try talk.connect()
        try talk.subscribe()
      } else {
        try talk.confirmAll()
        try talk.deliver(request)
      }
      talk.wait(1)
    }
    talk.wait(60)
    #expect(try (talk.findings().keys.contains { $0 != "delivered-twice" }) == !isSame)
  }

  /// A task publishes its successor under a new ID, and is redelivered when that fails.
  @Test(arguments: [true, false]) func aWorkerMayPublishItsFirstTask(holdsLater: Bool) throws {
    let talk = try Conversation()
    let first = try talk.publish("task 1")
    try talk.confirmAll()
    try talk.subscribe()
    try talk.deliver(first, acks: false)
    try talk.publish("task 2")
    talk.wait(1)
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    try talk.deliver(first, acks: !holdsLater, isRedelivered: true)
    let next = try talk.publish("task 3")
    try talk.confirmAll()
    if holdsLater { try talk.client(.basic(.ack(deliveryTag: 1, multiple: false))) }
    try talk.deliver(next)
    talk.wait(60)
    #expect(try talk.findings()["never-resent"] == (holdsLater ? nil : 1))
  }

  /// The message fails on `q`, and one with its ID then arrives in `other`.
  @Test(
    arguments: [("order", false, nil), ("notice", false, 1), ("order", true, 1)]
      as [(String, Bool, Int?)])
  func aResendMayGoToAnotherQueue(body: String, alwaysSendsBoth: Bool, lost: Int?) throws {
    let talk = try busyConversation()
    try talk.declare("other")
    try talk.subscribe(to: "other")
    talk.wait(1)
    for number in 0..<(alwaysSendsBoth ? 20 : 0) {
      let twin = try talk.publish("other \(number)", key: "other", properties(id: "o\(number)"))
      try talk.deliver(twin, from: "other")
    }
    try talk.confirmAll()
    try talk.publish("order", properties(id: "1"))
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe(to: "other")
    let next = try talk.publish(body, key: "other", properties(id: "1"))
    try talk.confirmAll()
    try talk.deliver(next, from: "other")
    talk.wait(60)
    #expect(try talk.findings()["never-resent"] == lost)
  }

  @Test(arguments: [true, false]) func aSkippedRedeliveryRepeatsNoResult(isSkipped: Bool) throws {
    let talk = try Conversation()
    try talk.declare("out")
    let job = try talk.publish("job")
    try talk.confirmAll()
    try talk.subscribe()
    try talk.deliver(job, acks: false)
    try talk.publish("result 1", key: "out")
    talk.loseConnection()
    try talk.connect()
    for queue in ["q", "out"] { try talk.subscribe(to: queue) }
    try talk.deliver(job, acks: false, isRedelivered: true)
    if !isSkipped { try talk.deliver(talk.publish("result 2", key: "out"), from: "out") }
    try talk.confirmAll()
    try talk.client(.basic(.ack(deliveryTag: 1, multiple: false)))
    #expect(try talk.findings()["unknown-outcome"] == (isSkipped ? 1 : nil))
  }
}

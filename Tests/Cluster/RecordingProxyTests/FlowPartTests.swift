import AMQP
import Applications
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import RecordingProxy

/// A part of a program's work may stop or slow down while the rest goes on.
@Suite struct FlowPartTests {
  private func binding(_ queue: String, _ topic: String, in exchange: String) -> QueueBinding {
    var binding = QueueBinding(queue: queue, exchange: exchange, routingKey: topic)
    if exchange == "amq.topic" { binding.routingKey += ".*" }
    if exchange == "amq.headers" { binding.arguments = ["topic": .longString(LongString(topic))] }
    return binding
  }

  /// A subscriber binds two topics to a temporary queue.
  @Test(
    arguments: ["amq.direct", "amq.topic", "amq.headers"],
    [
      ("binds both", []), ("unbinds one", []), ("binds one", ["never-consumed-again"]),
      ("stops acking", ["never-consumed-again"]),
    ] as [(String, [String])])
  func aSubscriberMustGetEachTopicAgain(exchange: String, case: (String, [String])) throws {
    let (behaviour, expected) = `case`
    let talk = try Conversation()
    for round in 0..<45 {
      let isAfter = round >= 5
      let queue = isAfter ? "amq.gen-2" : "amq.gen-1"
      let isMissing = behaviour == "binds one" && isAfter || behaviour == "unbinds one" && round > 9
      if round == 5 { try talk.reset() }
      if round == 0 || round == 5 {
        try talk.change(.queue(.declare(QueueDeclaration(queue: queue, exclusive: true))))
        for topic in isMissing ? ["user"] : ["order", "user"] {
          try talk.change(.queue(.bind(binding(queue, topic, in: exchange))))
        }
        try talk.subscribe(to: queue)
      }
      if round == 10, behaviour == "unbinds one" {
        try talk.change(.queue(.unbind(binding(queue, "order", in: exchange))))
      }
      for topic in ["order", "user"] {
        var properties = BasicProperties.persistent
        properties.headers = ["topic": .longString(LongString(topic))]
        let key = ["amq.direct": topic, "amq.topic": "\(topic).\(round)"][exchange] ?? ""
        let event = try talk.publish("event", to: exchange, key: key, properties)
        if isMissing, topic == "order" { continue }
        let acks = !isAfter || behaviour != "stops acking"
        try talk.deliver(event, from: queue, acks: acks, exchange: exchange, key: key)
      }
      try talk.publishOrder()
    }
    #expect(talk.recoveryFindings() == expected)
  }

  /// Two routing keys lead to one queue. After the fault, this one replaces `refund`.
  @Test(
    arguments: [("refund", []), ("order", ["unknown-recovery"]), ("return", [])]
      as [(String, [String])])
  func aFixedRoutingKeyMustBeUsedAgain(later: String, expected: [String]) throws {
    let talk = try Conversation()
    try talk.change(.queue(.bind(QueueBinding(queue: "q", exchange: "amq.topic", routingKey: "#"))))
    for second in 0..<52 {
      if second == 12 { try talk.reset() }
      for key in ["order", second < 12 ? "refund" : later] {
        try talk.publish("event", to: "amq.topic", key: key)
      }
      try talk.confirmAll()
      talk.wait(1)
    }
    #expect(talk.recoveryFindings() == expected)
  }

  /// Beside its orders, a program consumes from the last of these queues and publishes to each.
  @Test(
    arguments: [(["poll"], ["stalled"]), (["ask", "answer"], ["unknown-recovery"])]
      as [([String], [String])])
  func aCycleCannotExcuseItself(queues: [String], expected: [String]) throws {
    let talk = try Conversation()
    for second in 0..<45 {
      if second == 5 { try talk.reset() }
      for queue in second == 0 || second == 5 ? ["q"] + queues : [] {
        try talk.declare(queue)
        try talk.subscribe(to: queue)
      }
      for queue in second < 5 ? queues : [] {
        try talk.deliver(talk.publish("task \(second)", key: queue), from: queue)
      }
      try talk.deliver(talk.publishOrder())
    }
    #expect(talk.recoveryFindings() == expected)
  }

  /// Each second, it publishes and acks so many of what were 20 messages before the fault.
  @Test(
    arguments: [(20, 20, []), (20, 1, ["unknown-recovery"]), (10, 10, [])] as [(Int, Int, [String])]
  )
  func aConsumerMustKeepUpWithItsInput(published: Int, acked: Int, expected: [String]) throws {
    let talk = try Conversation()
    for second in 0..<45 {
      if second == 5 { try talk.reset() }
      if second == 0 || second == 5 { try talk.subscribe() }
      for number in 0..<(second < 5 ? 20 : published) {
        let content = try talk.publish("\(second) \(number)")
        if second < 5 || number < acked { try talk.deliver(content) }
      }
      try talk.confirmAll()
      talk.wait(1)
    }
    #expect(talk.recoveryFindings() == expected)
  }

  /// Beside its orders, it publishes to `side`: 20 per second before the fault, and then so many.
  @Test(
    arguments: [
      (false, 20, []), (false, 1, ["unknown-recovery"]), (false, 0, ["stalled"]),
      (true, 0, ["unknown-recovery"]),
    ] as [(Bool, Int, [String])])
  func aConsumerMustAlsoKeepPublishing(isRetryQueue: Bool, later: Int, expected: [String]) throws {
    let talk = try Conversation()
    try talk.declare("side", isRetryQueue ? ["x-dead-letter-exchange": .longString("")] : [:])
    for second in 0..<45 {
      if second == 5 { try talk.reset() }
      if second == 0 || second == 5 { try talk.subscribe() }
      for _ in 0..<(second < 5 ? 20 : later) { try talk.publish("row", key: "side") }
      try talk.deliver(talk.publishOrder())
    }
    #expect(talk.recoveryFindings() == expected)
  }

  @Test(arguments: [(405, "unknown-recovery"), (404, "stalled")] as [(UInt16, String)])
  func aProgramThatWaitsForALockMayBeAStandby(code: UInt16, expected: String) throws {
    let talk = try Conversation()
    for _ in 0..<5 { try talk.publishOrder() }
    try talk.reset()
    for _ in 0..<40 {
      let notice = CloseNotice(replyCode: code, replyText: "no", classID: 50, methodID: 10)
      try talk.broker(.channel(.close(notice)))
      try talk.client(.channel(.closeOk))
      try talk.client(.channel(.open))
      talk.wait(1)
    }
    #expect(talk.recoveryFindings() == [expected])
  }

  /// After the fault, it copies one of so many messages to another queue before it acks them.
  @Test(arguments: [(1, ["unknown-recovery"]), (4, [])] as [(Int, [String])])
  func aConsumerMustNotPassOnAllItsWork(period: Int, expected: [String]) throws {
    let talk = try Conversation()
    try talk.declare("errors")
    for second in 0..<45 {
      if second == 5 { try talk.reset() }
      if second == 0 || second == 5 { try talk.subscribe() }
      if second >= 5, second % period == 0 { try talk.publish("failed", key: "errors") }
      try talk.deliver(talk.publishOrder())
    }
    #expect(talk.recoveryFindings() == expected)
  }

  /// It works only between two faults, and afterwards another program gets the messages or none.
  @Test(arguments: [(true, []), (false, ["unknown-recovery"])] as [(Bool, [String])])
  func aWorkerMayBecomeAStandby(isReplaced: Bool, expected: [String]) throws {
    let talk = try Conversation()
    try talk.reset()
    try talk.subscribe()
    try talk.deliver(talk.publishOrder())
    try talk.reset()
    try talk.subscribe()
    talk.wait(40)
    let lastAck = isReplaced ? talk.run.now : .zero
    let trouble = talk.run.programs[0].trouble(at: talk.run.now, lastAck: lastAck) { _ in "q" }
    #expect([trouble?.kind.rawValue].compactMap(\.self) == expected)
  }

  @Test func aBurstAtTheBeginningHidesNoLowerRate() {
    var pace = Pace()
    for _ in 0..<50 { pace.add(at: .zero) }
    for second in 1...10 { pace.add(at: .zero + .seconds(second)) }
    let end = Instant.zero + .seconds(11)
    #expect(pace.rate(until: end) > 5 && pace.settledRate(until: end) == 1)
  }
}

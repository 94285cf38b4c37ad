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
  /// A subscriber binds a temporary queue to an exchange.
  @Test(
    arguments: [
      ("binds", []), ("unbinds", []), ("forgets", ["never-consumed-again"]),
      ("stops acking", ["never-consumed-again"]),
    ] as [(String, [String])])
  func aSubscriberMustGetItsEventsAgain(behaviour: String, expected: [String]) throws {
    let talk = try Conversation()
    for round in 0..<45 {
      let isAfter = round >= 5
      let queue = isAfter ? "amq.gen-2" : "amq.gen-1"
      let binding = QueueBinding(queue: queue, exchange: "amq.direct", routingKey: "order")
      let isMissing = behaviour == "forgets" && isAfter || behaviour == "unbinds" && round > 9
      if round == 5 { try talk.reset() }
      if round == 0 || round == 5 {
        try talk.change(.queue(.declare(QueueDeclaration(queue: queue, exclusive: true))))
        if !isMissing { try talk.change(.queue(.bind(binding))) }
        try talk.subscribe(to: queue)
      }
      if round == 10, behaviour == "unbinds" { try talk.change(.queue(.unbind(binding))) }
      let event = try talk.publish("event", to: "amq.direct", key: "order")
      let acks = !isAfter || behaviour != "stops acking"
      if !isMissing { try talk.deliver(event, from: queue, acks: acks, exchange: "amq.direct") }
      try talk.publishOrder()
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

  /// Beside its orders, it publishes to `side`: 20 per second before the fault, and then so many.
  @Test(
    arguments: [
      (false, 20, []), (false, 0, ["stalled"]),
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

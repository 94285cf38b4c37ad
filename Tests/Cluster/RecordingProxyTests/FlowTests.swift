import AMQP
import Applications
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import RecordingProxy

/// A program has recovered only if it does again what it did before the first fault.
@Suite struct FlowTests {
  private func findings(of talk: Conversation) -> [String] {
    talk.run.judgeRecovery(deadline: .seconds(35))
    return talk.run.findings.filter { $0.verdict != .valid }.map(\.kind.rawValue)
  }

  /// Publishes, confirms and waits, and returns the content.
  @discardableResult
  private func publish(in talk: Conversation) throws -> [UInt8] {
    talk.wait(1)
    let content = try talk.publish("order at \(talk.run.now.inSeconds)")
    try talk.confirmAll()
    return content
  }

  private func reset(_ talk: Conversation) throws {
    talk.inject("reset-clients")
    talk.loseConnection()
    try talk.connect()
  }

  @Test(
    arguments: [
      (40, false, []), (1, false, ["stalled"]), (10, false, ["unknown-recovery"]), (10, true, []),
      (1, true, ["unknown-recovery"]),
    ]
      as [(Int, Bool, [String])])
  func aPublisherKeepsPublishingOrExits(count: Int, exits: Bool, expected: [String]) throws {
    let talk = try Conversation()
    for _ in 0..<5 { try publish(in: talk) }
    try reset(talk)
    for _ in 0..<count { try publish(in: talk) }
    talk.run.programs[0].hasExited = exits
    talk.wait(40 - count)
    #expect(findings(of: talk) == expected)
    if expected == ["stalled"] {
      #expect(
        talk.run.findings[0].example.contains("to q at 1.3/s before the first fault and 0.0/s"))
    }
  }

  @Test(
    arguments: [
      ("acks", []), ("holds", ["never-consumed-again"]), ("requeues", ["never-consumed-again"]),
      ("always parks", ["unknown-recovery"]),
    ] as [(String, [String])])
  func otherAcksHideNoStuckDelivery(behaviour: String, expected: [String]) throws {
    let talk = try Conversation()
    try talk.subscribe()
    let stuck = try publish(in: talk)
    if behaviour == "always parks" { try talk.deliver(stuck, acks: false) }
    for _ in 0..<5 { try talk.deliver(publish(in: talk)) }
    try reset(talk)
    try talk.subscribe()
    try talk.deliver(stuck, acks: behaviour == "acks", isRedelivered: true)
    for _ in 0..<40 {
      if behaviour == "requeues" { try talk.reject(requeue: true) }
      try talk.deliver(publish(in: talk))
      if behaviour == "requeues" { try talk.deliver(stuck, acks: false, isRedelivered: true) }
    }
    #expect(findings(of: talk) == expected)
  }

  /// Beside a busy flow, a second one publishes every two seconds.
  @Test(
    arguments: [(1, 2, []), (1, 99, ["unknown-recovery"]), (20, 2, ["unknown-recovery"])]
      as [(Int, Int, [String])])
  func aRareOrSlowedFlowIsComparedToo(burst: Int, period: Int, expected: [String]) throws {
    let talk = try Conversation()
    try talk.declare("bills")
    for second in 1...45 {
      if second == 6 { try reset(talk) }
      for _ in 1..<(second < 6 ? burst : 1) { try talk.publish("more") }
      if second % (second < 6 ? 2 : period) == 0 { try talk.publish("bill", key: "bills") }
      try publish(in: talk)
    }
    #expect(findings(of: talk) == expected)
  }

  /// Beside a busy flow, a second one ends at this second. Faults begin at 6 s and 20 s.
  @Test(
    arguments: [(12, ["unknown-recovery"]), (19, ["stalled"]), (5, ["stalled"])]
      as [(Int, [String])])
  func aFlowThatEndsWithoutAFaultMayHaveFinished(end: Int, expected: [String]) throws {
    let talk = try Conversation()
    try talk.declare("backfill")
    for second in 1...60 {
      if second == 6 || second == 20 { try reset(talk) }
      if second <= end { try talk.publish("row", key: "backfill") }
      try publish(in: talk)
    }
    #expect(findings(of: talk) == expected)
  }

  /// A subscriber binds two routing keys to a temporary queue.
  @Test(
    arguments: [
      ("binds both", []), ("binds one", ["never-consumed-again"]),
      ("stops acking", ["never-consumed-again"]),
    ] as [(String, [String])])
  func aSubscriberMustGetAndAckEachKeyAgain(behaviour: String, expected: [String]) throws {
    let talk = try Conversation()
    for round in 0..<45 {
      let isAfter = round >= 5
      let queue = isAfter ? "amq.gen-2" : "amq.gen-1"
      if round == 5 { try reset(talk) }
      if round == 0 || round == 5 {
        try talk.change(.queue(.declare(QueueDeclaration(queue: queue, exclusive: true))))
        try talk.change(
          .queue(.bind(QueueBinding(queue: queue, exchange: "amq.topic", routingKey: "#"))))
        try talk.subscribe(to: queue)
      }
      for key in ["order", "user"] {
        let event = try talk.publish("event", to: "amq.topic", key: key)
        if isAfter, behaviour == "binds one", key == "order" { continue }
        let acks = !isAfter || behaviour != "stops acking"
        try talk.deliver(event, from: queue, acks: acks, exchange: "amq.topic", key: key)
      }
      try publish(in: talk)
    }
    #expect(findings(of: talk) == expected)
  }

  /// A worker consumes from `q` and publishes to `out`, until the fault.
  @Test(arguments: [(false, []), (true, ["stalled"])] as [(Bool, [String])])
  func aWorkerMayStopOnlyWithItsInput(inputContinues: Bool, expected: [String]) throws {
    let talk = try Conversation()
    try talk.declare("out")
    try talk.connect(asHelper: true)
    let jobs = try (0..<46).map { try talk.publish("job \($0)") }
    try talk.confirmAll()
    try talk.connect()
    try talk.subscribe()
    for (round, job) in jobs.enumerated() {
      if round == 5 {
        talk.inject("memory-alarm")
      } else if round < 5 {
        try talk.publish("result", key: "out")
        try talk.confirmAll()
      }
      if round < 5 || inputContinues { try talk.deliver(job) }
      talk.wait(1)
    }
    #expect(findings(of: talk) == expected)
  }

  /// The program's own publishes show that the queue is still fed.
  @Test func theEndOfTheLoadExcusesNoConsumerThatIsFed() throws {
    let talk = try Conversation()
    try talk.subscribe()
    for _ in 0..<5 { try talk.deliver(publish(in: talk)) }
    try reset(talk)
    talk.run.hasEndedLoad = true
    for _ in 0..<40 { try publish(in: talk) }
    #expect(findings(of: talk) == ["never-consumed-again"])
  }

  @Test(arguments: [(true, []), (false, ["never-consumed-again"])] as [(Bool, [String])])
  func aStandbyMustKeepAsking(keepsAsking: Bool, expected: [String]) throws {
    let talk = try Conversation()
    try talk.subscribe()
    for _ in 0..<5 { try talk.deliver(publish(in: talk)) }
    try reset(talk)
    for round in 0..<40 {
      if round == 0 || keepsAsking {
        try talk.client(
          .basic(.consume(ConsumeRequest(queue: "q", consumerTag: "q", noAck: false))))
        let text = "ACCESS_REFUSED - queue 'q' in vhost '/' in exclusive use"
        try talk.broker(
          .channel(.close(CloseNotice(replyCode: 403, replyText: text, classID: 60, methodID: 20))))
        try talk.client(.channel(.closeOk))
        try talk.client(.channel(.open))
        try talk.client(.confirm(.select(noWait: true)))
      }
      try publish(in: talk)
      // The active consumer acks.
      talk.run.topology.queues[0].settledAt = talk.run.now
      talk.run.programs[0].noteSettlement(.ack, of: QueueID(1), at: talk.run.now, lastFault: nil)
    }
    #expect(findings(of: talk) == expected)
  }

  @Test(arguments: [true, false]) func repliesMustArriveAgain(arrive: Bool) throws {
    let talk = try Conversation()
    for round in 0..<45 {
      if round == 5 { try reset(talk) }
      if round == 0 || round == 5 { try talk.subscribe(to: "amq.gen-\(round)", noAck: true) }
      try publish(in: talk)
      let reply = try talk.publish("reply", key: "amq.gen-0")
      if round < 5 || arrive {
        try talk.deliver(reply, from: "amq.gen-\(round < 5 ? 0 : 5)", acks: false)
      }
    }
    #expect(findings(of: talk) == (arrive ? [] : ["never-consumed-again"]))
  }

  @Test(
    arguments: [
      ("kill", 1, []), ("kill", 2, ["untouched"]), ("memory-alarm", 2, []), ("kill-program", 2, []),
    ]
      as [(String, UInt8, [String])])
  func aProgramMustMeetAFault(fault: String, node: UInt8, expected: [String]) throws {
    let talk = try Conversation()
    try publish(in: talk)
    talk.inject(fault, on: NodeID(.init(node)))
    #expect(findings(of: talk) == expected)
    #expect(talk.run.findings.contains { $0.kind == .untested } == (fault == "kill-program"))
  }

  @Test(
    arguments: [
      ([0x16, 3, 1, 2], "TLS"), (Array("AMQP".utf8) + [3, 1, 0, 0], "AMQP 1.0"),
      (Array("AMQP".utf8) + [0, 1, 0, 0], "AMQP 1.0"), (Array("CONNECT\n".utf8), "STOMP"),
      ([0x10, 12, 0, 4], "MQTT"), ([0, 0, 0, 80, 0, 17], "the stream protocol"), ([10], nil),
    ] as [([UInt8], String?)])
  func anotherProtocolIsRefusedByName(opening: [UInt8], name: String?) throws {
    let talk = try Conversation()
    var tap = ConnectionTap(program: 0, node: NodeID(1))
    #expect(tap.pass(opening, isFromClient: true, &talk.run).isEmpty)
    #expect(tap.isRefused)
    #expect(
      talk.run.findings.map(\.example)
        == [name.map { "at 1.0 s, it connected with " + $0 }].compactMap(\.self))
    #expect(talk.run.lacksFeature == (name != nil))
  }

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

  @Test func everyFindingAboutTheApplicationCanBeAccepted() {
    let others: [ApplicationFinding.Kind] = [
      .lostByEither, .unsupported, .unsupportedProtocol, .malformedFrames,
    ]
    let kinds = ApplicationFinding.Kind.allCases.filter {
      $0.verdict != .valid && !others.contains($0)
    }
    #expect(Set(kinds.map(\.rawValue)) == Set(ApplicationOptions.acceptableFindings))
  }

  @Test(arguments: [("never-resent", true), ("1:never-resent", true), ("2:never-resent", false)])
  func aFindingIsAcceptedForOneProgram(entry: String, isAccepted: Bool) throws {
    let talk = try Conversation(accepting: [entry])
    try talk.publish("a")
    talk.loseConnection()
    talk.wait(60)
    #expect(try talk.findings() == ["never-resent": 1])
    #expect(talk.result?.application?.findings.map(\.isAccepted) == [isAccepted])
  }

  @Test(arguments: [
    ("./publish.py --confirm", "publish.py"),
    ("exec /usr/bin/python3 shop.py consume", "shop.py consume"),
    ("cd app && MODE=1 java -cp a.jar:. Orders publish", "Orders publish"),
    ("sleep 2; python3 -m celery -A tasks worker", "celery"), ("./runner", "runner"), ("", ""),
  ])
  func aProgramIsNamedAfterItsCommand(command: String, name: String) {
    #expect(ApplicationRecord.Program(command).name == name)
  }
}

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
  @Test(
    arguments: [
      (40, false, []), (1, false, ["stalled"]), (10, false, ["unknown-recovery"]), (10, true, []),
      (1, true, ["unknown-recovery"]),
    ]
      as [(Int, Bool, [String])])
  func aPublisherKeepsPublishingOrExits(count: Int, exits: Bool, expected: [String]) throws {
    let talk = try Conversation()
    for _ in 0..<5 { try talk.publishOrder() }
    try talk.reset()
    for _ in 0..<count { try talk.publishOrder() }
    talk.run.programs[0].hasExited = exits
    talk.wait(40 - count)
    #expect(talk.recoveryFindings() == expected)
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
    let stuck = try talk.publishOrder()
    if behaviour == "always parks" { try talk.deliver(stuck, acks: false) }
    for _ in 0..<5 { try talk.deliver(talk.publishOrder()) }
    try talk.reset()
    try talk.subscribe()
    try talk.deliver(stuck, acks: behaviour == "acks", isRedelivered: true)
    for _ in 0..<40 {
      if behaviour == "requeues" { try talk.reject(requeue: true) }
      try talk.deliver(talk.publishOrder())
      if behaviour == "requeues" { try talk.deliver(stuck, acks: false, isRedelivered: true) }
    }
    #expect(talk.recoveryFindings() == expected)
  }

  /// Beside a busy flow, a second one publishes every two seconds.
  @Test(
    arguments: [(2, []), (99, ["unknown-recovery"])] as [(Int, [String])])
  func aRareFlowIsComparedToo(period: Int, expected: [String]) throws {
    let talk = try Conversation()
    try talk.declare("bills")
    for second in 1...45 {
      if second == 6 { try talk.reset() }
      if second % (second < 6 ? 2 : period) == 0 { try talk.publish("bill", key: "bills") }
      try talk.publishOrder()
    }
    #expect(talk.recoveryFindings() == expected)
  }

  /// Beside a busy flow, a second one ends at this second. Faults begin at 6 s and 20 s.
  @Test(
    arguments: [(12, ["unknown-recovery"]), (19, ["stalled"]), (5, ["stalled"])]
      as [(Int, [String])])
  func aFlowThatEndsWithoutAFaultMayHaveFinished(end: Int, expected: [String]) throws {
    let talk = try Conversation()
    try talk.declare("backfill")
    for second in 1...60 {
      if second == 6 || second == 20 { try talk.reset() }
      if second <= end { try talk.publish("row", key: "backfill") }
      try talk.publishOrder()
    }
    #expect(talk.recoveryFindings() == expected)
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
    #expect(talk.recoveryFindings() == expected)
  }

  /// The program's own publishes show that the queue is still fed.
  @Test func theEndOfTheLoadExcusesNoConsumerThatIsFed() throws {
    let talk = try Conversation()
    try talk.subscribe()
    for _ in 0..<5 { try talk.deliver(talk.publishOrder()) }
    try talk.reset()
    talk.run.hasEndedLoad = true
    for _ in 0..<40 { try talk.publishOrder() }
    #expect(talk.recoveryFindings() == ["never-consumed-again"])
  }

  @Test(arguments: [(true, []), (false, ["never-consumed-again"])] as [(Bool, [String])])
  func aStandbyMustKeepAsking(keepsAsking: Bool, expected: [String]) throws {
    let talk = try Conversation()
    try talk.subscribe()
    for _ in 0..<5 { try talk.deliver(talk.publishOrder()) }
    try talk.reset()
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
      try talk.publishOrder()
      // The active consumer acks.
      talk.run.count(.consuming(from: .queue(QueueID(0))), of: 2)
      talk.run.programs[0].noteSettlement(.ack, of: QueueID(1), at: talk.run.now, lastFault: nil)
    }
    #expect(talk.recoveryFindings() == expected)
  }

  @Test func aConsumerThatRejectsEverythingIsNoStandby() throws {
    let talk = try Conversation()
    for round in 0..<45 {
      if round == 5 { try talk.reset() }
      if round == 0 || round == 5 { try talk.subscribe() }
      try talk.deliver(talk.publishOrder(), acks: round < 10)
      if round >= 10 { try talk.reject() }
    }
    #expect(FlowAudit(0, in: talk.run)?.trouble?.kind == .unknownRecovery)
  }

  @Test(arguments: [true, false]) func repliesMustArriveAgain(arrive: Bool) throws {
    let talk = try Conversation()
    for round in 0..<45 {
      if round == 5 { try talk.reset() }
      if round == 0 || round == 5 { try talk.subscribe(to: "amq.gen-\(round)", noAck: true) }
      try talk.publishOrder()
      let reply = try talk.publish("reply", key: "amq.gen-0")
      if round < 5 || arrive {
        try talk.deliver(reply, from: "amq.gen-\(round < 5 ? 0 : 5)", acks: false)
      }
    }
    #expect(talk.recoveryFindings() == (arrive ? [] : ["never-consumed-again"]))
  }

  @Test(
    arguments: [
      ("kill", 1, []), ("kill", 2, ["untouched"]), ("memory-alarm", 2, []), ("kill-program", 2, []),
    ]
      as [(String, UInt8, [String])])
  func aProgramMustMeetAFault(fault: String, node: UInt8, expected: [String]) throws {
    let talk = try Conversation()
    try talk.publishOrder()
    talk.inject(fault, on: NodeID(.init(node)))
    #expect(talk.recoveryFindings() == expected)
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
        == [name.map { "at 1.0 s, program 1 connected with " + $0 }].compactMap(\.self))
    #expect(talk.run.lacksFeature == (name != nil))
  }

  @Test func everyFindingAboutTheApplicationCanBeAccepted() {
    let others: [ApplicationFinding.Kind] = [
      .lostByEither, .unsupported, .unsupportedProtocol, .malformedFrames, .droppedAtLimit,
    ]
    let kinds = ApplicationFinding.Kind.allCases.filter {
      $0.verdict != .valid && !others.contains($0) && !$0.isAboutMigration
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

import AMQP
import Applications
import Environment
import Harness
import Judging
import Operations
import TestNeeds
import Testing

@testable import RecordingProxy

/// What changes in the judgement of a recording when it is part of a rehearsal.
@Suite struct MigrationTests {
  private static let deadLetters: FieldTable = [
    "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead",
  ]

  /// What becomes of a confirmed message.
  private enum Fate: CaseIterable {
    case acked, duplicated, rejected, rejectedAndLost, lost, diverted
  }

  private func conversation(_ arguments: FieldTable = deadLetters) throws -> Conversation {
    let talk = try Conversation(.plain, arguments: arguments)
    try talk.declare("dead")
    try talk.subscribe()
    try talk.subscribe(to: "dead")
    return talk
  }

  private func confirmed(_ body: String, in talk: Conversation, key: String = "q") throws -> [UInt8]
  {
    let content = try talk.publish(body, key: key)
    try talk.confirmAll()
    return content
  }

  /// Even seeds lose nothing.
  @Test(.needs(.time, gate: .applications), arguments: 1...30 as ClosedRange<UInt64>)
  func itFindsWhatWasPlanted(
    seed: UInt64
  ) throws {
    var random = SeededGenerator(seed: seed)
    let talk = try conversation()
    talk.migrate(hasOwnClients: seed % 3 == 0)
    let fates = (0..<40).map { _ in Fate.allCases[Int(random.draw(below: seed % 2 == 0 ? 3 : 6))] }
    for (number, fate) in fates.enumerated() {
      let content = try confirmed("\(number)", in: talk)
      let isRejected = fate == .rejected || fate == .rejectedAndLost
      if fate != .lost, fate != .diverted { try talk.deliver(content, acks: !isRejected) }
      if isRejected { try talk.reject() }
      if fate == .duplicated { try talk.deliver(content) }
      talk.wait(1)
      if fate == .rejected || fate == .diverted {
        try talk.deliver(Conversation.deadLetter(content), from: "dead")
      }
    }
    let found = try talk.findings()
    #expect(found["broker"] ?? 0 == fates.count { $0 == .lost || $0 == .rejectedAndLost })
    #expect(found["dropped-at-limit"] ?? 0 == fates.count { $0 == .diverted })
    #expect(found["delivered-twice"] ?? 0 == fates.count { $0 == .duplicated })
    #expect(talk.result?.verdict == (seed % 2 == 0 ? .valid : .invalid))
  }

  /// A message that is dead-lettered before its TTL has not expired.
  @Test(arguments: [(6, "expired"), (2, "dropped-at-limit")])
  func acceptingExpiryHidesNoEarlierDeadLetter(wait: Int, kind: String) throws {
    var arguments = Self.deadLetters
    arguments["x-message-ttl"] = .int32(5_000)
    let talk = try conversation(arguments)
    talk.migrate(accepting: ["expired"])
    let content = try confirmed("late", in: talk)
    talk.wait(wait)
    try talk.deliver(Conversation.deadLetter(content), from: "dead")
    try talk.deliver(confirmed("in time", in: talk))
    #expect(try talk.findings() == [kind: 1])
    #expect(talk.result?.application?.verdict == (kind == "expired" ? .valid : .invalid))
  }

  @Test(arguments: [false, true]) func aLengthLimitExcusesNoLoss(isMigration: Bool) throws {
    let talk = try conversation(["x-max-length": .int32(1)])
    if isMigration { talk.migrate() }
    _ = try confirmed("first", in: talk)
    try talk.deliver(confirmed("second", in: talk))
    #expect(try talk.findings() == [isMigration ? "dropped-at-limit" : "unknown-outcome": 1])
  }

  @Test(arguments: [(100, "dropped-at-limit"), (1 << 30, "broker")])
  func aLimitInBytesMustBeWithinReach(limit: Int32, kind: String) throws {
    let talk = try conversation(["x-max-length-bytes": .int32(limit)])
    talk.migrate(accepting: ["dropped-at-limit"])
    _ = try confirmed("first", in: talk)
    try talk.deliver(confirmed("second", in: talk))
    #expect(try talk.findings() == [kind: 1])
  }

  /// A consumer that shuts down requeues what it has prefetched; one that keeps failing uses up
  /// the delivery limit by itself.
  @Test(arguments: [(1, 1), (21, 0)]) func aRequeueIsNoRejection(requeues: Int, diverted: Int)
    throws
  {
    let talk = try conversation()
    talk.migrate()
    let content = try confirmed("order", in: talk)
    for _ in 0..<requeues {
      try talk.deliver(content, acks: false)
      try talk.reject(requeue: true)
    }
    talk.wait(1)
    try talk.deliver(Conversation.deadLetter(content), from: "dead")
    #expect(try talk.findings()["dropped-at-limit"] ?? 0 == diverted)
  }

  @Test(arguments: [false, true]) func aShovelledMessageMustArrive(isLost: Bool) throws {
    let talk = try conversation([:])
    let source = QueueName(vhost: "/", name: "outgoing")
    talk.run.topology.shovels[source] = [
      MigrationSetup.Shovel(from: source, vhost: "/", exchange: "", key: "q")
    ]
    try talk.declare("outgoing")
    talk.migrate()
    let content = try confirmed("order", in: talk, key: "outgoing")
    if !isLost {
      try talk.deliver(Conversation.deadLetter(content, from: "outgoing", isShovelled: true))
    }
    #expect(try talk.findings() == (isLost ? ["broker": 1] : [:]))
  }

  @Test func aDeadLetterOfAHoldingQueueIsRecognised() throws {
    let talk = try conversation()
    talk.migrate()
    let content = try confirmed("order", in: talk)
    try talk.deliver(content, acks: false)
    try talk.reject()
    talk.wait(1)
    try talk.deliver(Conversation.deadLetter(content, from: "migration.backlog.q"), from: "dead")
    #expect(try talk.findings() == [:])
  }

  @Test(arguments: [false, true]) func aRetryMayUseTheScriptsExchange(isDeleted: Bool) throws {
    let talk = try conversation()
    talk.migrate(hasOwnClients: true)
    try talk.deliver(confirmed("task", in: talk), exchange: "migration.to-q")
    let copy = try talk.publish("retry", to: "migration.to-q")
    if isDeleted {
      let text = "NOT_FOUND - no exchange 'migration.to-q' in vhost '/'"
      try talk.broker(
        .channel(.close(CloseNotice(replyCode: 404, replyText: text, classID: 60, methodID: 40))))
    } else {
      try talk.confirmAll()
      try talk.deliver(copy)
    }
    #expect(try talk.findings() == (isDeleted ? ["refused": 1] : [:]))
  }

  @Test func aMessageInTheWrongQueueFails() throws {
    let talk = try conversation([:])
    talk.migrate(hasOwnClients: true)
    let content = try confirmed("order", in: talk)
    try talk.deliver(content)
    try talk.deliver(content, from: "dead")
    #expect(try talk.findings() == ["wrong-queue": 1])
  }

  @Test(
    arguments: [
      ([nil], 0), (["stopped", nil], 0), (["stopped"], 1), ([nil, "stopped"], 1),
    ] as [([String?], Int)])
  func theLastExecutionOfTheScriptDecides(errors: [String?], failures: Int) throws {
    let talk = try conversation()
    talk.migrate()
    try talk.deliver(confirmed("order", in: talk))
    talk.run.migration?.executions = errors.map {
      MigrationRecord.Execution(isWayBack: false, lastStep: "move", error: $0)
    }
    talk.run.migration?.queues = [
      MigrationRecord.Queue("q", expected: "quorum", found: "quorum"),
      MigrationRecord.Queue("dead", expected: "quorum", found: nil),
    ]
    let found = try talk.findings()
    #expect(found["step-failed"] ?? 0 == failures && found["wrong-queue"] == 1)
  }

  @Test func acceptingTheScriptsFindingsHidesNoLoss() throws {
    let talk = try conversation()
    talk.migrate(accepting: ["script-findings"])
    talk.run.migration?.executions = ["run it with --accept", nil].map {
      MigrationRecord.Execution(isWayBack: false, lastStep: "move", error: $0)
    }
    _ = try confirmed("lost", in: talk)
    try talk.deliver(confirmed("kept", in: talk))
    #expect(try talk.findings() == ["broker": 1] && talk.result?.verdict == .invalid)
  }

  @Test(arguments: [false, true]) func aPauseNeedsABacklog(hasBacklog: Bool) throws {
    let talk = try conversation()
    talk.migrate()
    try talk.deliver(confirmed("early", in: talk))
    let waiting = hasBacklog ? try confirmed("waiting", in: talk) : nil
    talk.wait(1)
    let pause = talk.run.now
    talk.run.migration?.pauses = [pause]
    talk.wait(1)
    try talk.deliver(waiting ?? confirmed("late", in: talk))
    #expect(try talk.findings() == (hasBacklog ? [:] : ["not-rehearsed": 1]))
  }

  @Test func directRepliesAreNoticed() throws {
    let talk = try conversation()
    talk.migrate()
    try talk.deliver(confirmed("call", in: talk))
    #expect(!talk.run.programs[0].callsDirectly && !talk.run.programs[0].repliesDirectly)
    try talk.subscribe(to: "amq.rabbitmq.reply-to")
    _ = try confirmed("reply", in: talk, key: "amq.rabbitmq.reply-to.g1h2")
    #expect(talk.run.programs[0].callsDirectly && talk.run.programs[0].repliesDirectly)
    talk.run.migration?.separatedCallers = [0]
    #expect(try talk.findings()["replies-lost"] == 1)
  }

  @Test func stepsWithoutTrafficTestNothing() throws {
    let talk = try conversation()
    try talk.deliver(confirmed("early", in: talk))
    talk.migrate()
    #expect(try talk.findings() == ["not-rehearsed": 1])
  }

  @Test(arguments: [
    (
      "rabbit_shovel_worker:init/1 exception exit: <<\"CONNECTION_FORCED\">> in function "
        + "gen_server2:terminate/3", 0
    ),
    ("rabbit_prequeue:init/1 exception error: badarg in function rabbit_variable_queue:ack/2", 1),
  ])
  func onlyCrashesOfQueuesAndChannelsFail(report: String, findings: Int) throws {
    let talk = try conversation()
    talk.migrate()
    try talk.deliver(confirmed("order", in: talk))
    let line = LogLine(pattern: "crash-report", line: "crasher: initial call: " + report)
    talk.run.emit(
      .broker(BrokerEvent(kind: .logged, node: NodeID(1), evidence: .log(.matched(line)))))
    #expect(try talk.findings()["broker-crashed"] ?? 0 == findings)
  }

  @Test(arguments: [false, true]) func aCrashWithoutALossFails(isAccepted: Bool) throws {
    let talk = try conversation()
    talk.migrate(accepting: isAccepted ? ["broker-crashed"] : [])
    for number in 0..<10 { try talk.deliver(confirmed("\(number)", in: talk)) }
    let line = LogLine(
      pattern: "crash-report",
      line: "crasher: initial call: ra_server_proc:init/1 exception error: badarg in function "
        + "rabbit_fifo:apply/3")
    talk.run.emit(
      .broker(BrokerEvent(kind: .logged, node: NodeID(1), evidence: .log(.matched(line)))))
    #expect(try talk.findings() == ["broker-crashed": 1])
    #expect(talk.result?.application?.verdict == (isAccepted ? .valid : .invalid))
  }
}

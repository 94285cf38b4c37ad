import AMQP
import Applications
import Environment
import Harness
import Operations
import Testing

@testable import RecordingProxy

/// Recovered means working again.
@Suite struct RecoveryTests {
  private func findings(of talk: Conversation) -> [String] {
    talk.run.judgeRecovery(deadline: .seconds(35))
    return talk.run.findings.filter { $0.verdict != .valid }.map(\.kind.rawValue)
  }

  @Test(
    arguments: [
      ("acks", 40, []), ("holds", 40, ["never-consumed-again"]), ("holds", 2, ["unknown-recovery"]),
      ("requeues", 40, ["never-consumed-again"]), ("rejects", 40, ["unknown-recovery"]),
      ("gets nothing", 40, ["unknown-recovery"]),
    ] as [(String, Int, [String])])
  func aConsumerHasRecoveredOnceItAcks(behaviour: String, seconds: Int, expected: [String]) throws {
    let talk = try Conversation()
    let messages = try ["a", "b"].map { try talk.publish($0) }
    try talk.confirmAll()
    try talk.subscribe()
    try talk.deliver(messages[0])
    talk.wait(10)
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    for _ in 0..<seconds {
      talk.wait(1)
      if behaviour == "gets nothing" { continue }
      try talk.deliver(messages[1], acks: behaviour == "acks")
      if ["requeues", "rejects"].contains(behaviour) {
        try talk.reject(requeue: behaviour == "requeues")
      }
    }
    #expect(findings(of: talk) == expected)
    #expect(talk.run.programs[0].summary.recoveries == (behaviour == "acks" ? 1 : 0))
  }

  @Test(arguments: [(0, ["never-consumed-again"]), (10, ["unknown-recovery"]), (30, [])])
  func aSlowConsumerGetsMoreTime(usualSeconds: Int, expected: [String]) throws {
    let talk = try Conversation()
    let messages = try ["a", "b"].map { try talk.publish($0) }
    try talk.confirmAll()
    try talk.subscribe()
    for message in messages { try talk.deliver(message, acks: false) }
    talk.wait(usualSeconds)
    try talk.client(.basic(.ack(deliveryTag: 1, multiple: false)))
    talk.wait(40)
    #expect(findings(of: talk) == expected)
  }

  @Test(arguments: [true, false])
  func aProgramFailsIfTheBrokerKeepsRefusingIt(getsThrough: Bool) throws {
    let talk = try Conversation()
    let message = try talk.publish("a")
    try talk.confirmAll()
    talk.wait(10)
    for _ in 0..<40 {
      try talk.connect()
      let notice = CloseNotice(replyCode: 404, replyText: "NOT_FOUND - no exchange 'x'")
      try talk.broker(.channel(.close(notice)))
    }
    if getsThrough {
      try talk.connect()
      try talk.subscribe()
      try talk.deliver(message)
    }
    #expect(findings(of: talk) == (getsThrough ? [] : ["refused"]))
    let refusal = talk.run.findings.first { $0.kind == .refused }
    #expect(refusal?.cause == (getsThrough ? nil : .missingResource))
  }
}

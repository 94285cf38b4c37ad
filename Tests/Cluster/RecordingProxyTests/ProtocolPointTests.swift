import AMQP
import Applications
import Environment
import Harness
import Judging
import Operations
import Testing

@testable import RecordingProxy

/// What each protocol point does to the frames, and who answers for the message.
@Suite struct ProtocolPointTests {
  private func arm(_ point: ProtocolPoint, in talk: Conversation) {
    let aim = PointProgress.Aim(point: point, program: 0)
    talk.run.points.planned.append(aim)
    talk.run.points.armed = [aim]
  }

  private func methods(in bytes: [UInt8]) throws -> [Method] {
    var (splitter, found) = (FrameSplitter(), [Method]())
    try splitter.split(bytes) { bytes, frame in
      var reader = WireReader(bytes, in: frame.payload)
      if let method = try? Method(from: &reader) { found.append(method) }
    }
    return found
  }

  @Test(arguments: [(true, "never-resent"), (false, "lost-without-confirms")])
  func theProgramAnswersForALostPublish(confirms: Bool, finding: String) throws {
    let talk = try Conversation(confirms: confirms)
    arm(.losePublish, in: talk)
    #expect(try talk.publish("order").isEmpty && talk.tap.filter.fired == .losePublish)
    talk.loseConnection()
    talk.wait(60)
    #expect(try talk.findings() == [finding: 1])
  }

  @Test(arguments: [(false, [:]), (true, ["lost-in-flight": 1])] as [(Bool, [String: Int])])
  func theBrokerIsNotBlamedForALostDelivery(noAck: Bool, expected: [String: Int]) throws {
    let talk = try Conversation()
    try talk.subscribe(noAck: noAck)
    let order = try talk.publishOrder()
    arm(.loseDelivery, in: talk)
    #expect(try talk.deliver(order, acks: false).isEmpty)
    talk.loseConnection()
    try talk.connect()
    try talk.subscribe()
    if !noAck { try talk.deliver(order, isRedelivered: true) }
    #expect(try talk.findings() == expected)
  }

  /// The program loses one order at a point, and the broker loses the next one by itself.
  @Test(arguments: [ProtocolPoint.losePublish, .nackPublish, .loseConfirm, .refuseConnections])
  func aPointExcusesNoLossOfTheBroker(point: ProtocolPoint) throws {
    let talk = try Conversation()
    arm(point, in: talk)
    try talk.publish("first")
    if point == .loseConfirm { try talk.confirmAll() }
    talk.loseConnection()
    talk.run.points.firing = nil
    try talk.connect()
    try talk.publishOrder()
    talk.wait(60)
    #expect(
      try talk.findings().filter { $0.key != "point-missed" } == ["never-resent": 1, "broker": 1])
  }

  /// The broker numbers what it gets. The program must see one answer for each of its own numbers.
  @Test(arguments: 1...5, [false, true])
  func onlyTheWithheldPublishIsNacked(withheld: UInt64, isBatched: Bool) throws {
    let talk = try Conversation()
    var (received, answers) = (UInt64(0), [UInt64: Bool]())
    func take(_ bytes: [UInt8]) throws {
      for method in try methods(in: bytes) {
        if case .basic(.nack(let tag, _, _)) = method { answers[tag] = answers[tag] ?? false }
        guard case .basic(.ack(let tag, let multiple)) = method else { continue }
        for each in (multiple ? 1 : tag)...tag { answers[each] = answers[each] ?? true }
      }
    }
    func confirm() throws {
      let ack = try Conversation.frame(.basic(.ack(deliveryTag: received, multiple: isBatched)))
      try take(talk.tap.pass(ack, isFromClient: false, &talk.run))
    }
    for number in 1...UInt64(5) {
      if number == withheld { arm(.nackPublish, in: talk) }
      if try talk.publish("order \(number)").isEmpty { continue }
      received += 1
      if !isBatched { try confirm() }
    }
    if isBatched { try confirm() }
    try take(talk.tap.takeNack(&talk.run))
    #expect(answers == Dictionary(uniqueKeysWithValues: (1...5).map { ($0, $0 != withheld) }))
  }

  @Test func aPointThatAppliesMustBeReached() throws {
    let talk = try Conversation(confirms: false)
    talk.run.points.planned = ProtocolPoint.allCases.map { .init(point: $0, program: 0) }
    talk.run.points.armed = [.init(point: .losePublish, program: 0)]
    try talk.publish("order")
    let outcomes = talk.run.points.outcomes
    #expect(
      outcomes.map(\.point) == [.killAtPublish, .losePublish, .resetDeclare, .refuseConnections])
    #expect(try talk.findings()["point-missed"] == 3)
  }

  @Test func theRefusalCountsFromTheFirstAttempt() throws {
    let talk = try Conversation()
    arm(.refuseConnections, in: talk)
    try talk.publish("order")
    let refused = [10, 12, 14].map {
      talk.run.points.refusesAttempt(of: 0, at: .zero + .seconds($0))
    }
    #expect(refused == [true, true, false])
  }

  @Test(arguments: [([], Verdict.invalid), (["true"], .valid)] as [([String], Verdict)])
  func aCheckOverrulesAGuessAboutAResend(checks: [String], verdict: Verdict) throws {
    let talk = try Conversation(checks: checks)
    try talk.publish("order")
    talk.loseConnection()
    talk.wait(60)
    #expect(try talk.findings() == ["never-resent": 1])
    #expect(talk.result?.application?.verdict == verdict)
  }
}

import AMQP
import Environment
import Testing

/// Two clients on one connection.
struct SessionLaneTests {
  private var bench = SessionBench()
  private let publish = ChannelCommand(token: 7, .publish(Publication(routingKey: "q", body: [1])))
  private let notice = CloseNotice(replyCode: 404, replyText: "NOT_FOUND")

  /// The first lane is open, the second one has asked.
  init() throws {
    _ = bench.session.addLane()
    bench.feed(.start)
    try bench.open()
    _ = bench.take()
  }

  private mutating func hearOnSecond(_ methods: Method...) throws {
    for method in methods { bench.feed(.bytes(try Script.bytes(method, channel: 2))) }
  }

  private mutating func openSecond() throws {
    try hearOnSecond(.channel(.openOk), .confirm(.selectOk))
  }

  private func events(of lane: Int) -> [ChannelEvent] {
    bench.actions.compactMap { if case .event(let event, lane) = $0 { event } else { nil } }
  }

  @Test mutating func eachLaneWritesOnItsOwnChannelOnceThatIsOpen() throws {
    bench.feed(.submitAll([publish], lane: 1))
    #expect(events(of: 1) == [.completed(token: 7, outcome: .failed(.notWritten(.notOpen)))])
    try openSecond()
    _ = bench.take()
    bench.feed(.submitAll([publish], lane: 1))
    var channels: [UInt16] = []
    for case .write(let bytes) in bench.actions {
      channels += try Script.frames(bytes).map(\.channel)
    }
    #expect(channels == [2, 2, 2])
    #expect(events(of: 0).isEmpty)
  }

  @Test mutating func aChannelThatIsClosedIsOpenedAgainAndTheOtherHearsNothing() throws {
    try openSecond()
    try hearOnSecond(.channel(.close(notice)))
    try openSecond()
    let lost = ChannelEvent.lost(incarnation: 1, reason: .channelClosedByBroker(notice))
    #expect(events(of: 1) == [.opened(incarnation: 1), lost, .opened(incarnation: 2)])
    #expect(events(of: 0).isEmpty)
  }

  @Test mutating func aLostConnectionLeavesWhatEachLaneWroteOpen() throws {
    try openSecond()
    for lane in 0...1 { bench.feed(.submitAll([publish], lane: lane)) }
    _ = bench.take()
    bench.feed(.connectionClosed("reset"))
    let expected: [ChannelEvent] = [
      .lost(incarnation: 1, reason: .transportClosed("reset")),
      .completed(token: 7, outcome: .indefinite(.lost(.transportClosed("reset")))),
    ]
    #expect(events(of: 0) == expected)
    #expect(events(of: 1) == expected)
  }

  @Test mutating func aChannelThatDoesNotOpenInTimeCostsBothTheConnection() {
    bench.now = bench.now + bench.session.configuration.handshakeTimeout
    bench.feed(.timer)
    #expect(events(of: 0) == [.lost(incarnation: 1, reason: .handshakeTimeout)])
    #expect(events(of: 1) == [.attemptFailed(reason: .handshakeTimeout)])
  }

  @Test mutating func whoLosesTheConnectionForAnotherChannelIsNotToldTheBrokersCode() throws {
    try hearOnSecond(.channel(.close(notice)))
    let reason = LossReason.transportClosed("given up for another of its channels")
    #expect(events(of: 0) == [.lost(incarnation: 1, reason: reason)])
    #expect(events(of: 1) == [.attemptFailed(reason: .channelClosedByBroker(notice))])
  }
}

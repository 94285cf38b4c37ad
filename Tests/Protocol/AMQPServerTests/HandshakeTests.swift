import AMQP
import AMQPServer
import Environment
import Testing

/// From the protocol header to the open connection.
@Suite struct HandshakeTests {
  @Test func anotherVersionIsToldOurs() throws {
    for header: [UInt8] in [Array("AMQP".utf8) + [0, 1, 0, 0], Array("GET / HTTP/1.1".utf8), [22]] {
      var bench = ServerBench()
      bench.feed(header)
      #expect(bench.takeOutput() == ProtocolHeader.bytes)
      #expect(bench.closes == 1)
      #expect(bench.broker.closings == 1)
    }
  }

  private func greeting(
    _ mechanism: String, _ response: LongString, hearsFailure: Bool = true
  ) -> Method {
    .connection(
      .startOk(
        ClientGreeting(
          clientProperties: [
            "capabilities": .table([
              "authentication_failure_close": .boolean(hearsFailure)
            ])
          ], mechanism: mechanism, response: response)))
  }

  @Test func bothMechanisms() throws {
    var writer = WireWriter()
    try writer.table(["LOGIN": "guest", "PASSWORD": "guest"])
    let table = LongString(bytes: Array(writer.take().dropFirst(4)))
    for (mechanism, response) in [("PLAIN", "\0guest\0guest"), ("AMQPLAIN", table)] {
      var bench = ServerBench()
      bench.feed(ProtocolHeader.bytes)
      try bench.send(greeting(mechanism, response), on: 0)
      let methods = try bench.methods()
      guard case .connection(.start(let start))? = methods.first else {
        Issue.record("\(methods)")
        continue
      }
      #expect(start.mechanisms == "PLAIN AMQPLAIN")
      #expect(start.serverProperties["product"] == "RabbitMQ")
      #expect(methods.last == .connection(.tune(ConnectionLimits())))
    }
  }

  @Test func loginsThatFail() throws {
    let cases: [(Method, UInt16?)] = [
      (greeting("PLAIN", "\0guest\0wrong"), 403),
      (greeting("PLAIN", "\0guest\0wrong", hearsFailure: false), nil),
      (greeting("PLAIN", "guest"), 502), (greeting("AMQPLAIN", "guest"), 502),
      (greeting("EXTERNAL", ""), 503), (.connection(.open(virtualHost: "/")), 504),
    ]
    for (method, code) in cases {
      var bench = ServerBench()
      bench.feed(ProtocolHeader.bytes)
      _ = try bench.frames()
      try bench.send(method, on: 0)
      let methods = try bench.methods()
      if let code {
        guard case .connection(.close(let notice))? = methods.first else {
          Issue.record("\(methods)")
          continue
        }
        #expect(notice.replyCode == code)
      } else {
        #expect(methods.isEmpty)
        #expect(bench.closes == 1)
      }
      #expect(bench.broker.closings == 1)
    }
  }

  @Test func limitsAndVirtualHosts() throws {
    let cases: [(ConnectionLimits, String, UInt16, String)] = [
      (
        ConnectionLimits(frameMax: 100), "/", 530,
        "NOT_ALLOWED - negotiated frame_max = 100 is lower than the minimum allowed value (4096)"
      ),
      (
        ConnectionLimits(frameMax: 0), "/", 530,
        "NOT_ALLOWED - negotiated frame_max = 0 is higher than the maximum allowed value (131072)"
      ),
      (
        ConnectionLimits(channelMax: 2048), "/", 530,
        "NOT_ALLOWED - negotiated channel_max = 2048 is higher than the maximum allowed value "
          + "(2047)"
      ),
      (
        ConnectionLimits(channelMax: 0), "/", 530,
        "NOT_ALLOWED - negotiated channel_max = 0 (no limit) is higher than the maximum allowed "
          + "value (2047)"
      ),
      (ConnectionLimits(), "none", 530, "NOT_ALLOWED - vhost none not found"),
    ]
    for (limits, virtualHost, code, words) in cases {
      var bench = ServerBench()
      bench.feed(ProtocolHeader.bytes)
      try bench.send(greeting("PLAIN", "\0guest\0guest"), on: 0)
      _ = try bench.frames()
      try bench.send(
        .connection(.tuneOk(limits)), .connection(.open(virtualHost: virtualHost)), on: 0)
      guard case .connection(.close(let notice))? = try bench.methods().first else {
        Issue.record("no close for \(words)")
        continue
      }
      #expect(notice.replyCode == code)
      #expect(notice.replyText == words)
    }
  }

  @Test func silenceEndsIt() {
    var bench = ServerBench()
    bench.feed(Array(ProtocolHeader.bytes.prefix(5)))
    #expect(bench.server.nextDeadline == .zero + .seconds(10))
    bench.wait(.seconds(9))
    #expect(bench.closes == 0)
    bench.wait(.seconds(1))
    #expect(bench.closes == 1)
    #expect(bench.server.nextDeadline == nil)
  }

  @Test func heartbeatsBothWays() throws {
    var bench = try ServerBench.opened(heartbeat: 10)
    for _ in 0..<4 {
      bench.wait(.seconds(5))
      bench.feed([8, 0, 0, 0, 0, 0, 0, 0xCE])
    }
    #expect(try bench.frames() == Array(repeating: .heartbeat, count: 4))
    bench.wait(.seconds(19))
    #expect(bench.closes == 0)
    bench.wait(.seconds(1))
    #expect(bench.closes == 1)
    #expect(bench.broker.closings == 1)
  }

  @Test func aTransportThatEnds() throws {
    var bench = try ServerBench.opened()
    try bench.send(.connection(.close(CloseNotice(replyCode: 200, replyText: "bye"))), on: 0)
    #expect(try bench.methods() == [.connection(.closeOk)])
    #expect(bench.closes == 1)
    var other = try ServerBench.opened()
    other.disconnect()
    other.disconnect()
    #expect(other.closes == 0)
    #expect(bench.broker.closings == 1 && other.broker.closings == 1)
  }
}

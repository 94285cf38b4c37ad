import AMQP
import Broker
import Environment
import Testing

/// Alternate exchanges, `CC`, `BCC` and `x-death`.
@Suite struct ExchangeRoutingTests {
  private static let copies: FieldTable = ["CC": .array(["b", "a", 7]), "BCC": .array(["c"])]

  /// One node with one client and the queues `a`, `b` and `c`.
  private func node() throws -> NodeCluster {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    for name in ["a", "b", "c"] { cluster.declare(name, by: guest) }
    return cluster
  }

  private func publish(
    _ exchange: String, _ key: String, headers: FieldTable? = nil
  ) -> ChannelOperation {
    var publication = Publication(exchange: exchange, routingKey: key, body: [1])
    publication.properties.headers = headers
    return .publish(publication)
  }

  private func exchange(_ name: String, alternate: FieldValue) -> ExchangeDeclaration {
    ExchangeDeclaration(exchange: name, arguments: ["alternate-exchange": alternate])
  }

  @Test func `a chain of alternate exchanges gets only what no binding matches`() throws {
    var cluster = try node()
    cluster.declareExchange(exchange("x", alternate: "y"), binding: ["a"], by: 0)
    cluster.declareExchange(exchange("y", alternate: "z"), binding: ["b"], by: 0)
    let last = ExchangeDeclaration(exchange: "z", type: "fanout")
    cluster.declareExchange(last, binding: ["c"], by: 0)
    for key in ["a", "b", "other"] {
      let outcome = cluster.perform(0, publish("x", key))
      #expect(outcome == .ok(.confirmed))
    }
    #expect(cluster.readyCounts("a", "b", "c") == [1, 1, 1])
    let message = try cluster.firstMessage(of: "c", by: 0)
    #expect(message.arguments.exchange == "x")
  }

  @Test(arguments: ["x", "y", "missing"])
  func `a cycle or a missing alternate exchange returns the message`(alternate: String) throws {
    var cluster = try node()
    cluster.declareExchange(exchange("x", alternate: "y"), by: 0)
    cluster.declareExchange(exchange("y", alternate: .longString(LongString(alternate))), by: 0)
    let outcome = cluster.perform(0, publish("x", "a"))
    #expect(outcome == .failed(.returned(replyCode: 312, replyText: "NO_ROUTE")))
  }

  @Test func `an alternate exchange must be a string and cannot be redeclared`() throws {
    var cluster = try node()
    cluster.declareExchange(exchange("x", alternate: "y"), by: 0)
    for declaration in [exchange("x", alternate: "z"), exchange("new", alternate: 1)] {
      let guest = cluster.addGuest(at: 0)
      let code = cluster.replyCode(of: .declareExchange(declaration), by: guest)
      #expect(code == 406)
    }
  }

  @Test(arguments: ["", "direct", "topic"])
  func `CC and BCC route once to each queue, and BCC is not delivered`(kind: String) throws {
    var cluster = try node()
    if !kind.isEmpty {
      let declaration = ExchangeDeclaration(exchange: kind, type: kind)
      cluster.declareExchange(declaration, binding: ["a", "b", "c"], by: 0)
    }
    _ = cluster.perform(0, publish(kind, "a", headers: Self.copies))
    #expect(cluster.readyCounts("a", "b", "c") == [1, 1, 1])
    let message = try cluster.firstMessage(of: "c", by: 0)
    #expect(message.arguments.routingKey == "a")
    #expect(message.properties.headers?["CC"] == Self.copies["CC"])
    #expect(message.properties.headers?["BCC"] == nil)
  }

  @Test(arguments: ["CC", "BCC"])
  func `a routing header must be an array`(header: String) throws {
    var cluster = try node()
    let code = cluster.replyCode(of: publish("", "a", headers: [header: "b"]), by: 0)
    #expect(code == 406)
    #expect(cluster.readyCounts("a", "b") == [0, 0])
  }

  @Test(arguments: [false, true])
  func `a dead letter keeps all its keys unless the queue sets one`(hasKey: Bool) throws {
    var cluster = try node()
    cluster.declareExchange(ExchangeDeclaration(exchange: "dlx"), binding: ["a", "b", "c"], by: 0)
    var arguments: FieldTable = ["x-dead-letter-exchange": "dlx", "x-max-length": 0]
    if hasKey { arguments["x-dead-letter-routing-key"] = "a" }
    cluster.declare("q", arguments: arguments, by: 0)
    let source = ExchangeDeclaration(exchange: "in", type: "fanout")
    cluster.declareExchange(source, binding: ["q"], by: 0)
    cluster.run(for: .seconds(3))
    let seconds = UInt64(cluster.now.nanoseconds / 1_000_000_000)
    _ = cluster.perform(0, publish("in", "k", headers: Self.copies))
    let expected: [Int] = hasKey ? [1, 0, 0] : [1, 1, 1]
    #expect(cluster.readyCounts("a", "b", "c") == expected)
    let letter = try cluster.firstMessage(of: "a", by: 0)
    let headers = try #require(letter.properties.headers)
    let hasCC = headers["CC"] != nil
    #expect(hasCC != hasKey)
    #expect(headers["BCC"] == nil)
    guard case .array(let deaths)? = headers["x-death"], case .table(let death)? = deaths.first,
      case .timestamp(let time)? = death["time"]
    else {
      Issue.record("x-death has no time")
      return
    }
    let keys = FieldValue.array(["k", "b", "a"])
    #expect(death["routing-keys"] == keys)
    #expect((seconds...seconds + 1).contains(time))
  }
}

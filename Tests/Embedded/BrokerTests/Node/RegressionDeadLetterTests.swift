import AMQP
import Broker
import Environment
import Testing

/// Dead letters reach their target and stay there.
@Suite struct RegressionDeadLetterTests {
  private static let toDead: FieldTable = [
    "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead",
  ]

  /// While its first sync lasts, the home is connected and does not know its queues yet.
  @Test(arguments: [1, 2_500])
  func `at-least-once letters wait for the home of a plain target`(firstSyncMilliseconds: Int)
    throws
  {
    var cluster = try NodeCluster()
    let home = cluster.addGuest(at: 2)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("dead", by: home)
    var arguments = Self.toDead
    arguments["x-dead-letter-strategy"] = "at-least-once"
    arguments["x-overflow"] = "reject-publish"
    arguments["x-message-ttl"] = .int64(100)
    cluster.declare("q", isQuorum: true, arguments: arguments, by: guest)
    cluster.kill(2)
    cluster.publish(40, to: "q", by: guest)
    cluster.run(for: .seconds(3))
    cluster.syncTime = .milliseconds(firstSyncMilliseconds)
    try cluster.start(2)
    cluster.syncTime = .milliseconds(1)
    cluster.run(for: .seconds(10))
    #expect(cluster.depth(of: "dead", on: 2) == 40)
  }

  @Test(arguments: [false, true])
  func `a rejected message loses its expiration`(isQuorum: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("dead", isQuorum: isQuorum, by: guest)
    cluster.declare("q", isQuorum: isQuorum, arguments: Self.toDead, by: guest)
    var publication = Publication(routingKey: "q", body: [1])
    publication.properties.expiration = "1000"
    _ = cluster.perform(guest, .publish(publication))
    _ = cluster.perform(guest, .get(queue: "q", noAck: false))
    let delivery = try #require(cluster.fetched(guest).first)
    _ = cluster.perform(guest, .reject(delivery, requeue: false))
    cluster.run(for: .seconds(3))
    let outcome = cluster.perform(guest, .get(queue: "dead", noAck: true))
    guard case .ok(.message(let letter))? = outcome,
      case .array(let deaths)? = letter.properties.headers?["x-death"],
      case .table(let death)? = deaths.first
    else {
      Issue.record("there is no dead letter")
      return
    }
    #expect(letter.properties.expiration == nil)
    #expect(death["original-expiration"]?.text == "1000")
  }

  @Test func `an internal exchange takes dead letters`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    let exchange = ExchangeDeclaration(exchange: "x", type: "fanout", isInternal: true)
    _ = cluster.perform(guest, .declareExchange(exchange))
    cluster.declare("dead", by: guest)
    _ = cluster.perform(guest, .bind(QueueBinding(queue: "dead", exchange: "x", routingKey: "")))
    cluster.declare("q", arguments: ["x-dead-letter-exchange": "x", "x-max-length": 1], by: guest)
    cluster.publish(3, to: "q", by: guest)
    #expect(cluster.depth(of: "dead", on: 0) == 2)
  }

  @Test func `what expired while the node was down reaches a target without a leader yet`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    var arguments = Self.toDead
    arguments["x-message-ttl"] = .int64(1_000)
    cluster.declare("q", arguments: arguments, by: guest)
    cluster.declare("dead", isQuorum: true, by: guest)
    cluster.publish(3, to: "q", by: guest)
    cluster.kill(0)
    cluster.run(for: .seconds(2))
    try cluster.start(0)
    cluster.run(for: .seconds(8))
    #expect(cluster.depth(of: "dead", on: 0) == 3)
  }
}

import AMQP
import Broker
import Environment
import Testing

/// Messages and queues expire on time.
@Suite struct RegressionExpiryTests {
  /// Restarts the single node with a clock in Unix time, as a server has.
  private func switchToUnixTime(_ cluster: inout NodeCluster) throws {
    for guest in cluster.guests.indices { cluster.feed(guest, .stop) }
    cluster.run(for: .seconds(1))
    cluster.kill(0)
    cluster.run(for: .seconds(1_750_000_000))
    try cluster.start(0)
    cluster.run(for: .seconds(5))
  }

  @Test(arguments: [false, true], [false, true])
  func `redeclaring renews x-expires`(isQuorum: Bool, isPassive: Bool) throws {
    var cluster = try NodeCluster()
    let home = cluster.addGuest(at: 0)
    let guest = cluster.addGuest(at: 1)
    var queue = QueueDeclaration(queue: "q", durable: true, arguments: ["x-expires": 2_500])
    if isQuorum { queue.arguments["x-queue-type"] = "quorum" }
    cluster.declare(queue, by: home)
    cluster.publish(1, to: "q", by: home)
    queue.passive = isPassive
    for _ in 0..<6 {
      cluster.run(for: .seconds(1))
      _ = cluster.perform(guest, .declare(queue))
    }
    #expect(cluster.depth(of: "q", on: 0) == 1)
    cluster.run(for: .seconds(3))
    #expect(cluster.report("q", 0) == nil)
  }

  @Test func `a restart does not extend the TTL in a quorum queue`() throws {
    var cluster = try NodeCluster(1)
    try switchToUnixTime(&cluster)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, arguments: ["x-message-ttl": 20_000], by: guest)
    cluster.publish(1, to: "q", by: guest)
    cluster.run(for: .seconds(14))
    try cluster.restart(0)
    #expect(cluster.depth(of: "q", on: 0) == 1)
    cluster.run(for: .seconds(2))
    #expect(cluster.depth(of: "q", on: 0) == 0)
  }

  /// Earlier releases stored expiry times that count from the start of the process.
  @Test(arguments: [false, true])
  func `an expiry time of another clock is not taken for Unix time`(isQuorum: Bool) throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: isQuorum, arguments: ["x-message-ttl": 20_000], by: guest)
    cluster.publish(1, to: "q", by: guest)
    try switchToUnixTime(&cluster)
    #expect(cluster.depth(of: "q", on: 0) == 1)
    cluster.run(for: .seconds(30))
    #expect(cluster.depth(of: "q", on: 0) == 0)
  }
}

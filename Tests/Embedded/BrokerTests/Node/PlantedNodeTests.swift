import AMQP
import Broker
import Environment
import TestNeeds
import Testing

/// Mistakes made on purpose are seen, and without them the same story ends well.
@Suite struct PlantedNodeTests {
  private static let publication = Publication(routingKey: "q", mandatory: false, body: [1])

  private func cluster(_ planted: PlantedBugs) throws -> NodeCluster {
    var cluster = try NodeCluster(planted: planted)
    let guest = cluster.addGuest(at: 0)
    cluster.declare(FirstDayTests.quorum, by: guest)
    // A queue that has heard of the channel, and is on all disks.
    #expect(cluster.perform(guest, .publish(Self.publication)) == .ok(.confirmed))
    #expect(cluster.perform(guest, .purge(queue: "q")) == .ok(.purged(messageCount: 1)))
    cluster.run(for: .seconds(1))
    return cluster
  }

  /// How much is left when all nodes that are down have come back.
  private func left(_ cluster: inout NodeCluster) throws -> Int? {
    cluster.heal()
    for seat in cluster.seats.indices where cluster.seats[seat].node == nil {
      try cluster.start(seat)
    }
    cluster.run(for: .seconds(5))
    return cluster.report("q", 1)?.replica?.ready
  }

  @Test func `M1 loses what only the leader had`() throws {
    for planted in [[], .confirmBeforeCommit] as [PlantedBugs] {
      var cluster = try cluster(planted)
      cluster.cut(0, 1)
      cluster.cut(0, 2)
      let outcome = cluster.perform(0, .publish(Self.publication))
      #expect((outcome == .ok(.confirmed)) == !planted.isEmpty)
      guard !planted.isEmpty else { continue }
      cluster.kill(0)
      cluster.run(for: .seconds(5))
      #expect(try left(&cluster) == 0)
    }
  }

  @Test func `M2 loses what no disk had when all lose power`() throws {
    for planted in [[], .confirmBeforeSync] as [PlantedBugs] {
      var cluster = try cluster(planted)
      cluster.syncTime = .milliseconds(50)
      #expect(cluster.perform(0, .publish(Self.publication)) == .ok(.confirmed))
      for seat in cluster.seats.indices { cluster.kill(seat) }
      #expect(try left(&cluster) == (planted.isEmpty ? 1 : 0))
    }
  }

  @Test(.needs(.time, gate: .extended))
  func `M8 loses what somebody held when the log became a snapshot`() throws {
    for planted in [[], .snapshotWithoutHeld] as [PlantedBugs] {
      var cluster = try NodeCluster(1, planted: planted)
      let guest = cluster.addGuest(at: 0)
      cluster.declare(FirstDayTests.quorum, by: guest)
      #expect(cluster.perform(guest, .publish(Self.publication)) == .ok(.confirmed))
      _ = cluster.perform(guest, .get(queue: "q", noAck: false))
      #expect(cluster.report("q", 0)?.replica?.held == 1)
      let body = Array(repeating: 7 as UInt8, count: 1_000)
      for _ in 0..<45 {
        let publication = Publication(routingKey: "q", mandatory: false, body: body)
        for _ in 0..<100 { _ = cluster.submit(guest, .publish(publication)) }
        cluster.run(for: .milliseconds(20))
        #expect(cluster.perform(guest, .purge(queue: "q")) == .ok(.purged(messageCount: 100)))
      }
      // The files of what the snapshot stands for are gone.
      #expect(cluster.seats[0].disk.size < 4 << 20)
      cluster.kill(0)
      try cluster.start(0, planted)
      cluster.run(for: .seconds(5))
      #expect(cluster.report("q", 0)?.replica?.ready == (planted.isEmpty ? 1 : 0))
    }
  }
}

import AMQP
import Broker
import Environment
import TestNeeds
import Testing

/// Restarts and repeated metadata changes must not remove what clients rely on. Seat 0 leads the
/// metadata group.
@Suite struct RegressionMetadataTests {
  private static let metadataGroup: UInt32 = 1

  private func setPolicy(_ number: UInt64, in cluster: inout NodeCluster) {
    let policy = Policy(name: "p", pattern: "^x", priority: 0, definition: #"{"max-length":9}"#)
    cluster.give(0, .control(ControlNumber(number), .setPolicy(policy)))
  }

  @Test func `a queue survives a restart that replays the metadata in parts`() throws {
    var cluster = try NodeCluster(configure: { $0.logs.entriesOfMessage = 2 })
    let guest = cluster.addGuest(at: 2)
    cluster.run(for: .seconds(1))
    // Seat 2 gets the changes and the declaration, and the leader none of its acknowledgements.
    cluster.stall(from: 0, to: 2)
    for number in 1...6 as ClosedRange<UInt64> { setPolicy(number, in: &cluster) }
    let token = cluster.submit(guest, .declare(QueueDeclaration(queue: "q", durable: true)))
    cluster.run(for: .milliseconds(50))
    cluster.stall(from: 2, to: 0)
    cluster.resume(from: 0, to: 2)
    cluster.run(for: .seconds(9)) { $0.guests[guest].outcomes[token] != nil }
    cluster.publish(3, to: "q", by: guest)
    cluster.kill(2)
    cluster.resume(from: 2, to: 0)
    try cluster.start(2)
    cluster.run(for: .seconds(5))
    #expect(cluster.depth(of: "q", on: 2) == 3)
  }

  @Test(.needs(.time, gate: .extended))
  func `a node whose snapshot holds all metadata serves clients after a restart`() throws {
    var cluster = try NodeCluster()
    _ = cluster.addGuest(at: 0)
    for number in 1...1_100 as ClosedRange<UInt64> {
      if (cluster.seats[1].node?.member(of: Self.metadataGroup)?.snapshot ?? 0) > 0 { break }
      setPolicy(number, in: &cluster)
      cluster.run(for: .milliseconds(10))
    }
    let member = try #require(cluster.seats[1].node?.member(of: Self.metadataGroup))
    try #require(member.snapshot == member.last)
    try cluster.restart(1)
    let guest = cluster.addGuest(at: 1)
    #expect(cluster.guests[guest].session.isOpen)
  }

  /// A cluster whose last metadata snapshot has the quorum queue "q", and a client of seat 0.
  private func clusterWithSnapshot(nodes: Int) throws -> (NodeCluster, guest: Int) {
    var cluster = try NodeCluster(nodes, configure: { $0.logs.entriesBeforeCatalogueSnapshot = 16 })
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, by: guest)
    for number in 1...20 as ClosedRange<UInt64> {
      setPolicy(number, in: &cluster)
      cluster.run(for: .milliseconds(50))
    }
    for seat in cluster.seats {
      let member = try #require(seat.node?.member(of: Self.metadataGroup))
      try #require(member.snapshot > 0 && member.snapshot < member.last)
    }
    return (cluster, guest)
  }

  @Test func `a restart does not recreate the replica of a deleted quorum queue`() throws {
    var (cluster, guest) = try clusterWithSnapshot(nodes: 3)
    #expect(cluster.perform(guest, .delete(queue: "q")) == .ok(.deleted(messageCount: 0)))
    cluster.run(for: .seconds(1))
    for seat in 0..<3 { cluster.kill(seat, losesPower: false) }
    for seat in 1..<3 { try cluster.start(seat) }
    let isRecreated = cluster.run(for: .seconds(5)) { cluster in
      cluster.seats.contains { ($0.node?.members.count ?? 0) > 1 }
    }
    #expect(!isRecreated)
    guest = cluster.addGuest(at: 1)
    #expect(cluster.guests[guest].session.isOpen)
  }

  @Test func `a quorum queue without local data gets its replica after the replay`() throws {
    var (cluster, _) = try clusterWithSnapshot(nodes: 1)
    let group = try #require(cluster.seats[0].node?.members.last?.group)
    cluster.kill(0, losesPower: false)
    try cluster.append(JournalRecord(group: group, .removal), toJournalOf: 0)
    try cluster.restart(0)
    let guest = cluster.addGuest(at: 0)
    cluster.publish(1, to: "q", by: guest)
    #expect(cluster.depth(of: "q", on: 0) == 1)
  }

  /// Has `operation` applied through seat 2, which does not learn of it and submits it again. The
  /// duplicates reach the leader after `meanwhile`.
  private func duplicate(
    _ operation: ChannelOperation, in cluster: inout NodeCluster,
    meanwhile: (inout NodeCluster) -> Void
  ) {
    let guest = cluster.addGuest(at: 2)
    cluster.run(for: .seconds(1))
    cluster.stall(from: 0, to: 2)
    _ = cluster.submit(guest, operation)
    cluster.run(for: .milliseconds(50))
    cluster.stall(from: 2, to: 0)
    meanwhile(&cluster)
    cluster.resume(from: 2, to: 0)
    cluster.resume(from: 0, to: 2)
    cluster.run(for: .seconds(2))
  }

  @Test func `a late duplicate of a delete spares the redeclared queue`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 1)
    cluster.declare("q", by: guest)
    duplicate(.delete(queue: "q"), in: &cluster) { cluster in
      #expect(cluster.report("q", 1) == nil)
      cluster.declare("q", by: guest)
      cluster.publish(3, to: "q", by: guest)
    }
    #expect(cluster.depth(of: "q", on: 1) == 3)
  }

  @Test func `a late duplicate of an unbind spares the new binding`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 1)
    cluster.declare("q", by: guest)
    let binding = QueueBinding(queue: "q", exchange: "amq.direct", routingKey: "k")
    duplicate(.unbind(binding), in: &cluster) { cluster in
      #expect(cluster.perform(guest, .bind(binding)) == .ok(.done))
    }
    let publication = Publication(exchange: "amq.direct", routingKey: "k", body: [1])
    #expect(cluster.perform(guest, .publish(publication)) == .ok(.confirmed))
  }

  @Test func `a late duplicate of a declaration does not bring a deleted queue back`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 1)
    duplicate(.declare(QueueDeclaration(queue: "q", durable: true)), in: &cluster) { cluster in
      #expect(cluster.report("q", 1) != nil)
      #expect(cluster.perform(guest, .delete(queue: "q")) == .ok(.deleted(messageCount: 0)))
    }
    #expect(cluster.report("q", 1) == nil)
  }

  /// Clients may have filled the queue that the duplicate made.
  @Test func `a stored log of the first format still applies its duplicates`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", by: guest)
    cluster.kill(0)
    let groups = try cluster.seats[0].disk.recover().groups
    let metadata = groups.first { $0.group == Self.metadataGroup }
    let declare = try #require(metadata?.records.last)
    // Change 7: the method queue.delete for "q".
    let delete: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 7, 5, 0, 50, 0, 40, 0, 0, 1, 113, 0]
    for (offset, payload) in [(1, delete), (2, declare.payload)] as [(UInt64, [UInt8])] {
      let record = JournalRecord(
        group: Self.metadataGroup, .entry(index: declare.index + offset), tag: declare.tag,
        payload: payload)
      try cluster.append(record, toJournalOf: 0)
    }
    try cluster.restart(0)
    #expect(cluster.depth(of: "q", on: 0) == 0)
  }

  @Test(arguments: [
    QueueDeclaration(queue: "q"), QueueDeclaration(queue: "q", exclusive: true),
    QueueDeclaration(queue: "q", durable: true, exclusive: true),
  ])
  func `a transient queue ends with the process of a single node`(queue: QueueDeclaration) throws {
    var cluster = try NodeCluster(1)
    let owner = cluster.addGuest(at: 0)
    cluster.declare(queue, by: owner)
    try cluster.restart(0)
    #expect(cluster.report("q", 0) == nil)
    let other = cluster.addGuest(at: 0)
    cluster.declare(queue, by: other)
    cluster.run(for: .seconds(3))
    #expect(cluster.depth(of: "q", on: 0) == 0)
  }

  @Test func `an exclusive queue is gone when close-ok arrives`() throws {
    var cluster = try NodeCluster(1)
    let owner = cluster.addGuest(at: 0)
    cluster.declare(QueueDeclaration(queue: "q", exclusive: true), by: owner)
    cluster.syncTime = .milliseconds(50)
    cluster.feed(owner, .stop)
    let hasClosed = cluster.run(for: .seconds(1)) { $0.guests[owner].events.contains(.stopped) }
    #expect(hasClosed)
    #expect(cluster.report("q", 0) == nil)
  }

  @Test func `a topic key is split at a dot that a combining mark follows`() throws {
    var cluster = try NodeCluster(1)
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", by: guest)
    let binding = QueueBinding(queue: "q", exchange: "amq.topic", routingKey: "a.*")
    #expect(cluster.perform(guest, .bind(binding)) == .ok(.done))
    let publication = Publication(exchange: "amq.topic", routingKey: "a.\u{301}b", body: [1])
    #expect(cluster.perform(guest, .publish(publication)) == .ok(.confirmed))
  }
}

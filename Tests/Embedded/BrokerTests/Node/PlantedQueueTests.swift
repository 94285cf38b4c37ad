import AMQP
import Broker
import Environment
import Testing

/// Each planted bug of quorum queues and channels shows, and the same steps are correct without it.
@Suite struct PlantedQueueTests {
  private static let consume = ChannelOperation.consume(
    ConsumeRequest(queue: "q", consumerTag: "c"))

  /// Three nodes with the quorum queue `q`, led by seat 0. Guest 0 has published 1 to `count`.
  private func makeCluster(_ bug: PlantedBugs, _ isPlanted: Bool, count: UInt8) throws
    -> NodeCluster
  {
    var cluster = try NodeCluster(planted: isPlanted ? bug : [])
    let guest = cluster.addGuest(at: 0)
    cluster.declare("q", isQuorum: true, by: guest)
    for index in 0..<count {
      let outcome = cluster.perform(
        guest, .publish(Publication(routingKey: "q", body: [index + 1])))
      #expect(outcome == .ok(.confirmed))
    }
    cluster.run(for: .seconds(1))
    #expect(cluster.leader(of: "q") == 0)
    return cluster
  }

  /// What a second consumer receives after the node of the first has died.
  private func redeliveries(_ bug: PlantedBugs, _ isPlanted: Bool) throws -> [ChannelDelivery] {
    var cluster = try makeCluster(bug, isPlanted, count: 3)
    let first = cluster.addGuest(at: 1)
    _ = cluster.perform(first, Self.consume)
    cluster.run(for: .seconds(1))
    #expect(cluster.deliveries(first).count == 3)
    cluster.kill(1)
    cluster.run(for: .seconds(1))
    _ = cluster.perform(0, Self.consume)
    cluster.run(for: .seconds(1))
    return cluster.deliveries(0)
  }

  @Test(arguments: [false, true]) func m9EnqueuesAResentPublishTwice(isPlanted: Bool) throws {
    var cluster = try makeCluster(.deduplicationReset, isPlanted, count: 0)
    let guest = cluster.addGuest(at: 1)
    cluster.publish(1, to: "q", by: guest)
    // The publish is committed, but its channel does not hear of it.
    cluster.stall(from: 0, to: 1)
    let token = cluster.submit(guest, .publish(Publication(routingKey: "q", body: [2])))
    cluster.run(for: .milliseconds(100))
    cluster.kill(0)
    cluster.run(for: .seconds(8))
    #expect(cluster.guests[guest].outcomes[token] == .ok(.confirmed))
    #expect(cluster.depth(of: "q", on: 2) == (isPlanted ? 3 : 2))
    #expect(cluster.seats[2].node?.transitionCounts[.duplicatePublish] == (isPlanted ? 0 : 1))
  }

  @Test(arguments: [false, true]) func m11LeavesTheLastOfABatchUnacked(isPlanted: Bool) throws {
    var cluster = try makeCluster(.settleOneShort, isPlanted, count: 3)
    _ = cluster.perform(0, Self.consume)
    cluster.run(for: .seconds(1))
    let last = try #require(cluster.deliveries(0).last)
    _ = cluster.submit(0, .ack(last.reference, multiple: true))
    cluster.run(for: .seconds(1))
    #expect(cluster.report("q", 0)?.replica?.held == (isPlanted ? 1 : 0))
  }

  @Test(arguments: [false, true]) func m16RequeuesInReverseOrder(isPlanted: Bool) throws {
    let bodies = try redeliveries(.reversedRequeue, isPlanted).flatMap(\.body)
    let expected: [UInt8] = isPlanted ? [3, 2, 1] : [1, 2, 3]
    #expect(bodies == expected)
  }

  @Test(arguments: [false, true]) func m17RedeliversWithoutTheFlag(isPlanted: Bool) throws {
    let flags = try redeliveries(.uncountedFailover, isPlanted).map(\.arguments.redelivered)
    #expect(flags == Array(repeating: !isPlanted, count: 3))
  }

  @Test(arguments: [false, true]) func m18DeliversAfterCancelOk(isPlanted: Bool) throws {
    var cluster = try makeCluster(.deliverAfterCancel, isPlanted, count: 2)
    var configuration = SessionConfiguration()
    configuration.prefetch = 1
    let guest = cluster.addGuest(at: 1, configuration)
    _ = cluster.perform(guest, Self.consume)
    cluster.run(for: .seconds(1))
    let first = try #require(cluster.deliveries(guest).first)
    _ = cluster.submit(guest, .ack(first.reference, multiple: false))
    _ = cluster.submit(guest, .cancel(consumerTag: "c"))
    cluster.run(for: .seconds(1))
    let breach = ChannelEvent.lost(
      incarnation: 1, reason: .protocolViolation(.unknownConsumer("c")))
    #expect(cluster.guests[guest].events.contains(breach) == isPlanted)
  }

  @Test(arguments: [false, true]) func m19AnswersAGetFromAStaleReplica(isPlanted: Bool) throws {
    var cluster = try makeCluster(.staleGet, isPlanted, count: 0)
    let guest = cluster.addGuest(at: 2)
    cluster.cut(0, 2)
    cluster.cut(1, 2)
    cluster.publish(1, to: "q", by: 0)
    let outcome = cluster.perform(guest, .get(queue: "q", noAck: false), within: .seconds(2))
    #expect((outcome == .ok(.empty)) == isPlanted)
  }

  @Test(arguments: [false, true]) func m20ConfirmsWhatWasNeverPublished(isPlanted: Bool) throws {
    var cluster = try makeCluster(.confirmBeyondBatch, isPlanted, count: 0)
    for number in 1...10 as ClosedRange<UInt8> {
      _ = cluster.submit(0, .publish(Publication(routingKey: "q", body: [number])))
    }
    cluster.run(for: .seconds(1))
    var highest: UInt64 = 0
    for case .answer(_, .confirm(let tag, _, _)) in cluster.guests[0].events {
      highest = max(highest, tag)
    }
    #expect(highest == (isPlanted ? 11 : 10))
  }
}

import AMQP
import Broker
import Environment
import TestNeeds
import Testing

/// Random runs: nodes lose power and come back, connections are cut, publishers and a consumer go
/// on; then all heals, and what came out is held against what was confirmed.
@Suite struct NodeWeatherTests {
  private struct Run {
    var cluster: NodeCluster
    var generator: SeededGenerator
    let queue: QueueDeclaration
    var publishers: [Int] = []
    var consumer = 0
    var acknowledged = 0
    /// For each publisher the bodies by token.
    var published: [[UInt64: [UInt8]]] = []
    var counts: [UInt16] = []

    init(seed: UInt64, _ queue: QueueDeclaration) throws {
      cluster = try NodeCluster(3, seed: seed)
      generator = SeededGenerator(seed: seed, stream: 7)
      self.queue = queue
      var configuration = SessionConfiguration()
      configuration.prefetch = 5
      let founder = cluster.addGuest(at: 0)
      cluster.declare(queue, by: founder)
      publishers = [cluster.addGuest(at: 1), cluster.addGuest(at: 2)]
      published = [[:], [:]]
      counts = [0, 0]
      consumer = cluster.addGuest(at: 0, configuration)
      cluster.run(for: .seconds(1))
    }

    mutating func publish() {
      for (place, guest) in publishers.enumerated()
      where cluster.guests[guest].session.isOpen && generator.chance(Ratio(1, in: 2)) {
        counts[place] += 1
        let body = [
          UInt8(place), UInt8(counts[place] >> 8), UInt8(truncatingIfNeeded: counts[place]),
        ]
        let publication = Publication(routingKey: queue.queue, mandatory: false, body: body)
        published[place][cluster.submit(guest, .publish(publication))] = body
      }
    }

    mutating func consume() {
      let session = cluster.guests[consumer].session
      guard session.isOpen else { return }
      let last = cluster.guests[consumer].events.last {
        switch $0 {
        case .opened, .completed(_, .ok(.consuming)), .consumerCancelled: true
        default: false
        }
      }
      if case .completed? = last {
        let deliveries = cluster.deliveries(consumer)
        for delivery in deliveries.dropFirst(acknowledged) where generator.chance(Ratio(9, in: 10))
        {
          _ = cluster.submit(consumer, .ack(delivery.reference, multiple: false))
        }
        acknowledged = deliveries.count
      } else {
        let request = ConsumeRequest(queue: queue.queue, consumerTag: "c")
        _ = cluster.perform(consumer, .consume(request), within: .seconds(2))
      }
    }

    mutating func disturb() throws {
      let seat = generator.index(of: 3)
      switch generator.index(of: 8) {
      case 0 where cluster.seats[seat].node != nil: cluster.kill(seat)
      case 1, 2, 3:
        for seat in cluster.seats.indices where cluster.seats[seat].node == nil {
          try cluster.start(seat)
        }
      case 4: cluster.cut(seat, (seat + 1) % 3)
      case 5, 6: cluster.heal()
      default: break
      }
    }

    /// Heals everything, and takes what is left.
    mutating func finish() throws {
      cluster.heal()
      for seat in cluster.seats.indices where cluster.seats[seat].node == nil {
        try cluster.start(seat)
      }
      for _ in 0..<40 {
        cluster.run(for: .milliseconds(500))
        consume()
      }
      // What the consumer left unacknowledged comes back.
      cluster.feed(consumer, .stop)
      cluster.run(for: .seconds(1))
      let last = cluster.addGuest(at: 1)
      cluster.run(for: .seconds(1))
      _ = cluster.perform(
        last, .consume(ConsumeRequest(queue: queue.queue, consumerTag: "l", noAck: true)))
      cluster.run(for: .seconds(5))
      consumers = [consumer, last]
    }

    var consumers: [Int] = []

    func judge(_ seed: UInt64) {
      let bodies = consumers.flatMap { cluster.deliveries($0).map(\.body) }
      let delivered = Set(bodies)
      for (place, guest) in publishers.enumerated() {
        let confirmed = published[place].filter {
          cluster.guests[guest].outcomes[$0.key] == .ok(.confirmed)
        }
        let lost = confirmed.filter { !delivered.contains($0.value) }.map(\.value)
        #expect(lost.isEmpty, "seed \(seed)")
        #expect(!confirmed.isEmpty, "seed \(seed)")
        let known = Set(published[place].map(\.value))
        let own = bodies.filter { $0[0] == UInt8(place) }
        #expect(own.allSatisfy { known.contains($0) }, "seed \(seed)")
        var seen: Set<[UInt8]> = []
        let first = own.filter { seen.insert($0).inserted }
        #expect(first == first.sorted { ($0[1], $0[2]) < ($1[1], $1[2]) }, "seed \(seed)")
      }
    }
  }

  @Test(.needs(.time, gate: .extended), arguments: 1...8 as ClosedRange<UInt64>)
  func `a quorum queue loses nothing that was confirmed`(seed: UInt64) throws {
    var run = try Run(seed: seed, FirstDayTests.quorum)
    for step in 0..<400 {
      run.publish()
      run.consume()
      if step % 20 == 0 { try run.disturb() }
      run.cluster.run(for: .milliseconds(20))
    }
    try run.finish()
    run.judge(seed)
    let reports = run.cluster.seats.indices.map { run.cluster.report("q", $0)?.replica }
    #expect(reports[0]?.ready == 0 && reports[0]?.held == 0, "seed \(seed)")
    #expect(reports[0]?.digest == reports[1]?.digest, "seed \(seed)")
    #expect(reports[0]?.digest == reports[2]?.digest, "seed \(seed)")
  }
}

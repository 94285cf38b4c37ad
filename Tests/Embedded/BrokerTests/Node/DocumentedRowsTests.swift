import AMQP
import Broker
import Environment
import TestNeeds
import Testing

/// What is said of RabbitMQ's queues (docs/reference/results.md), asked of this broker.
@Suite struct DocumentedRowsTests {
  private func publication(_ key: String, _ body: [UInt8]) -> Publication {
    Publication(routingKey: key, mandatory: false, body: body)
  }

  @Test func `a plain queue is on the disk of its home alone, a quorum queue on all`() throws {
    var cluster = try NodeCluster()
    let home = cluster.addGuest(at: 0)
    let others = [cluster.addGuest(at: 1), cluster.addGuest(at: 2)]
    let plain = QueueDeclaration(queue: "p", durable: true)
    cluster.declare(plain, by: home)
    cluster.declare(FirstDayTests.quorum, by: home)
    let bodies = ["p", "q"].map { Array("what was published to \($0)".utf8) }
    for guest in others {
      for (key, body) in zip(["p", "q"], bodies) {
        let outcome = cluster.perform(guest, .publish(publication(key, body)))
        #expect(outcome == .ok(.confirmed))
      }
    }
    cluster.run(for: .seconds(1))
    #expect(cluster.seats.map { $0.disk.contains(bodies[0]) } == [true, false, false])
    #expect(cluster.seats.map { $0.disk.contains(bodies[1]) } == [true, true, true])
  }

  /// As Spring sends it for `new Queue("my.quorum.queue", true, false, false, arguments)`.
  @Test func `the usual declaration makes a quorum queue, once`() throws {
    let frame: [UInt8] =
      [1, 0, 1, 0, 0, 0, 51, 0, 50, 0, 10, 0, 0, 15] + Array("my.quorum.queue".utf8)
      + [0b00010, 0, 0, 0, 24, 12] + Array("x-queue-type".utf8) + [UInt8(ascii: "S")]
      + [0, 0, 0, 6] + Array("quorum".utf8) + [0xCE]
    var decoder = FrameDecoder(frameMax: 4096)
    decoder.append(frame)
    guard case .method(_, .queue(.declare(let declaration)))? = try decoder.next() else {
      Issue.record("the frame declares nothing")
      return
    }
    var cluster = try NodeCluster()
    for seat in [0, 0, 2] {
      let guest = cluster.addGuest(at: seat)
      let declared = cluster.perform(guest, .declare(declaration))
      #expect(
        declared == .ok(.declared(queue: "my.quorum.queue", messageCount: 0, consumerCount: 0)))
    }
    let report = try #require(cluster.report("my.quorum.queue", 1))
    #expect(report.type == .quorum && report.members == ["n1", "n2", "n3"])
    let guest = cluster.addGuest(at: 1)
    let other = QueueDeclaration(queue: "my.quorum.queue", durable: true)
    guard case .indefinite(let reason)? = cluster.perform(guest, .declare(other)) else {
      Issue.record("it was declared as another queue")
      return
    }
    #expect(reason.notice?.replyCode == 406)
  }

  /// The longest time without a delivery after the leader has died, at 100 messages a second.
  private func pause(seed: UInt64) throws -> Duration {
    var cluster = try NodeCluster(seed: seed)
    let founder = cluster.addGuest(at: 0)
    cluster.declare(FirstDayTests.quorum, by: founder)
    let publisher = cluster.addGuest(at: 1)
    let consumer = cluster.addGuest(at: 2)
    _ = cluster.perform(consumer, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    #expect(cluster.perform(publisher, .publish(publication("q", [0]))) == .ok(.confirmed))
    let step = Duration.milliseconds(10)
    var (silence, longest) = (Duration.zero, Duration.zero)
    for number in 1...300 {
      if number == 20 {
        #expect(longest == .zero)
        cluster.kill(0)
      }
      let before = cluster.guests[consumer].events.count
      _ = cluster.submit(publisher, .publish(publication("q", [1])))
      cluster.run(for: step)
      silence = cluster.guests[consumer].events.count == before ? silence + step : .zero
      longest = max(longest, silence)
    }
    #expect(cluster.deliveries(consumer).count == 301)
    return longest
  }

  /// A vote that nobody wins is repeated after one to two seconds.
  @Test(.needs(.time, gate: .extended))
  func `deliveries pause while another leader is elected, and not for long`()
    throws
  {
    let pauses = try (1...5 as ClosedRange<UInt64>).map { try pause(seed: $0) }
    #expect(pauses.contains { $0 > .zero })
    #expect(pauses.allSatisfy { $0 < .milliseconds(2_500) }, "\(pauses)")
  }
}

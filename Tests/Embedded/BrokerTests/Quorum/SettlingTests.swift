import Broker
import Environment
import Testing

@Suite("Quorum queue: settling and giving back")
struct QuorumSettlingTests {
  private let first = QuorumBench.alice.consumer(1)
  private let second = QuorumBench.bob.consumer(1)

  private func limited(_ limit: Int) -> QueueLimits {
    var limits = QueueLimits()
    limits.deliveryLimit = limit
    return limits
  }

  @Test("Settled messages are gone, whatever their order; settling twice does nothing")
  func settle() {
    var bench = QuorumBench()
    bench.consume(first, prefetch: 5)
    bench.publish(1, 2, 3, 4, 5)
    bench.perform(.settle(first, 2...3), .settle(first, 5...5), .settle(first, 2...5))
    #expect(bench.queue.deliveries(to: first, from: 0).bytes == [1])
    bench.perform(.settle(second, 1...1), .settle(first, 0...UInt64.max))
    #expect(bench.queue.heldCount == 0)
  }

  @Test("Without a delivery limit what is given back goes to the tail, marked")
  func giveBackToTail() {
    var bench = QuorumBench()
    bench.publish(1, 2, 3, 4, 5)
    bench.consume(first, prefetch: 2)
    #expect(
      bench.perform(.giveBack(first, 1...1), .settle(first, 2...5)).deliveries == [
        Handed(first, 3, 3), Handed(first, 4, 4), Handed(first, 5, 5),
      ])
    #expect(
      bench.perform(.settle(first, 3...5)).deliveries == [Handed(first, 6, 1, returns: 1)])
  }

  @Test("With a delivery limit it comes back first, until it has come back too often")
  func deliveryLimit() {
    var bench = QuorumBench(limited(2))
    bench.publish(1, 2)
    bench.consume(first, prefetch: 1)
    #expect(
      bench.perform(.giveBack(first, 1...1)).deliveries == [Handed(first, 2, 1, returns: 1)])
    #expect(
      bench.perform(.giveBack(first, 2...2)).deliveries == [Handed(first, 3, 1, returns: 2)])
    let effects = bench.perform(.giveBack(first, 3...3))
    #expect(effects.first == .dropped(number: 1, .deliveryLimit))
    #expect(effects.deliveries == [Handed(first, 4, 2)])
  }

  @Test("The default delivery limit holds where the queue has none of its own")
  func defaultLimit() {
    var bench = QuorumBench(defaultDeliveryLimit: 1)
    bench.publish(1)
    bench.consume(first)
    bench.perform(.giveBack(first, 1...1))
    #expect(bench.perform(.giveBack(first, 2...2)) == [.dropped(number: 1, .deliveryLimit)])
    bench.perform(.configure(limited(3)))
    bench.publish(2)
    bench.perform(.giveBack(first, 3...3), .giveBack(first, 4...4))
    #expect(bench.queue.heldCount == 1)
  }

  @Test("A closed channel's messages come back to the head, in order, marked")
  func close() {
    var bench = QuorumBench()
    bench.publish(1, 2, 3, 4)
    bench.consume(first, prefetch: 3)
    #expect(bench.perform(.close(QuorumBench.alice)) == [])
    let found = bench.drain()
    #expect(found.bytes == [1, 2, 3, 4])
    #expect(found.map(\.message.isRedelivered) == [true, true, true, false])
  }

  @Test("A lost node's consumers get nothing until it is back; others have their messages")
  func nodeDown() {
    var bench = QuorumBench()
    bench.consume(first, prefetch: 2)
    bench.publish(1, 2)
    bench.consume(second, prefetch: 1)
    #expect(bench.perform(.nodeDown(1)).deliveries == [Handed(second, 1, 1, returns: 1)])
    // What the lost node's client settles now is no longer its own.
    #expect(bench.perform(.settle(first, 1...2)) == [])
    #expect(bench.queue.readyCount == 1 && bench.queue.heldCount == 1)
    #expect(bench.perform(.nodeUp(1)).deliveries == [Handed(first, 3, 2, returns: 1)])
  }

  @Test("A discarded message is dropped, and a dead letter if the queue says so")
  func discard() {
    var limits = QueueLimits()
    limits.deadLettering = .atMostOnce
    var bench = QuorumBench(limits)
    bench.publish(1, 2)
    bench.consume(first)
    let effects = bench.perform(.discard(first, 1...1))
    #expect(effects.count == 2 && effects.first == .dropped(number: 1, .rejected))
    guard case .deadLetter(let letter) = effects.last else {
      Issue.record("\(effects)")
      return
    }
    #expect(letter.payload == [1] && letter.dropReason == .rejected)
    bench.perform(.configure(QueueLimits()))
    #expect(bench.perform(.discard(first, 2...2)) == [.dropped(number: 2, .rejected)])
  }
}

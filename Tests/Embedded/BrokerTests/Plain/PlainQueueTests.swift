import Broker
import Environment
import Testing

@Suite("Plain queue")
struct PlainQueueTests {
  private let alice = QuorumBench.alice
  private let first = QuorumBench.alice.consumer(1)
  private let second = QuorumBench.bob.consumer(1)

  private func limits(_ change: (inout QueueLimits) -> Void) -> QueueLimits {
    var limits = QueueLimits()
    change(&limits)
    return limits
  }

  @Test("A persistent message is confirmed when it is durable, another at once")
  func confirms() throws {
    var bench = PlainBench()
    #expect(bench.publish(1, isPersistent: false).effects == [.confirm(alice, sequence: 1)])
    var output = bench.publish(2)
    #expect(output.effects == [] && output.held == [.confirm(alice, sequence: 2)])
    var (journal, durable) = (Journal(identity: 1), Durable<QueueEffect>())
    var (actions, effects) = ([JournalAction](), [QueueEffect]())
    journal.open(into: &actions)
    output.write(to: &journal, holding: &durable)
    journal.write(into: &actions)
    durable.release(upTo: journal.durable, into: &effects)
    #expect(effects == [])
    journal.receive(.synced(1), into: &actions)
    durable.release(upTo: journal.durable, into: &effects)
    #expect(effects == [.confirm(alice, sequence: 2)])
  }

  @Test("What is given back, or held by a closed channel, returns to its old place, marked")
  func oldPlace() {
    var bench = PlainBench()
    for byte in 1...5 as ClosedRange<UInt8> { bench.publish(byte) }
    bench.perform(.consume(first, prefetch: 2, priority: 0))
    bench.perform(.consume(second, prefetch: 2, priority: 0))
    bench.perform(.cancel(second))
    #expect(
      bench.perform(.giveBack(first, 1...1)).effects.deliveries == [Handed(first, 3, 1, returns: 1)]
    )
    bench.perform(.close(second.session))
    bench.perform(.close(first.session))
    #expect(bench.drain() == [1, 2, 3, 4, 5])
  }

  @Test("Of several consumers one is active, and the next takes over")
  func singleActive() {
    var bench = PlainBench(single: true)
    let effects = bench.perform(.consume(first, prefetch: 0, priority: 0)).effects
    #expect(effects == [.consuming(first), .activated(first)])
    bench.perform(.consume(second, prefetch: 0, priority: 0))
    #expect(bench.publish(1).effects.deliveries == [Handed(first, 1, 1)])
    let closing = bench.perform(.close(first.session)).effects
    #expect(closing.first == .activated(second))
    #expect(closing.deliveries == [Handed(second, 1, 1, returns: 1)])
  }

  @Test("Too long: the oldest are dropped, or new ones refused; both may be dead letters")
  func length() {
    var bench = PlainBench(
      limits {
        $0.maxLength = 1
        $0.deadLettering = .atMostOnce
      })
    bench.publish(1)
    let effects = bench.publish(2).effects
    #expect(effects.first == .dropped(number: 1, .maxLength) && effects.count == 2)
    bench.perform(
      .configure(
        limits {
          $0.maxLength = 1
          $0.overflow = .rejectPublish
        }))
    #expect(bench.publish(3).effects == [.refused(alice, sequence: 3)])
    #expect(bench.drain() == [2])
  }

  @Test("Messages expire at the head, and unused queues are reported")
  func time() {
    var bench = PlainBench(
      limits {
        $0.timeToLive = .seconds(1)
        $0.expiry = .seconds(5)
      })
    bench.publish(1)
    #expect(bench.queue.nextTimeout == .zero + .seconds(1) + .nanoseconds(1))
    bench.now = .zero + .seconds(2)
    #expect(bench.perform(.timeout).effects == [.dropped(number: 1, .expired)])
    bench.now = .zero + .seconds(6)
    #expect(bench.perform(.timeout).effects == [.unused])
  }

  @Test("After a start persistent messages are there, in order and marked; no other is")
  func recovery() throws {
    var bench = PlainBench()
    for byte in 1...6 as ClosedRange<UInt8> { bench.publish(byte, isPersistent: byte != 3) }
    bench.perform(.consume(first, prefetch: 5, priority: 0))
    bench.perform(.settle(first, 2...2))
    bench.perform(.discard(first, 5...5))
    try bench.restart()
    #expect(bench.queue.readyCount == 3)
    let delivery = bench.perform(.consume(second, prefetch: 1, priority: 0)).effects.deliveries
    #expect(delivery == [Handed(second, 1, 1, returns: 1)])
    bench.publish(7)
    bench.perform(.close(second.session))
    #expect(bench.drain() == [1, 4, 6, 7])
    bench.publish(8)
    bench.perform(.purge(alice))
    try bench.restart()
    #expect(bench.queue.readyCount == 0)
  }
}

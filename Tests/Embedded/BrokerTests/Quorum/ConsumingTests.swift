import Broker
import Environment
import Testing

@Suite("Quorum queue: consuming")
struct QuorumConsumingTests {
  private let alice = QuorumBench.alice
  private let first = QuorumBench.alice.consumer(1)
  private let second = QuorumBench.bob.consumer(1)

  @Test("Consumers take turns, each up to its prefetch")
  func prefetch() {
    var bench = QuorumBench()
    bench.consume(first, prefetch: 1)
    bench.consume(second, prefetch: 2)
    #expect(
      bench.publish(1, 2, 3, 4).deliveries == [
        Handed(first, 1, 1), Handed(second, 1, 2), Handed(second, 2, 3),
      ])
    #expect(bench.perform(.settle(second, 1...1)).deliveries == [Handed(second, 3, 4)])
    #expect(bench.queue.heldCount == 3)
    bench.publish(5, 6)
    #expect(
      bench.perform(.setPrefetch(first, 3)).deliveries == [
        Handed(first, 2, 5), Handed(first, 3, 6),
      ])
  }

  @Test("A prefetch of 0 is one of 2000")
  func unlimitedPrefetch() {
    var queue = QuorumQueue()
    var effects: [QueueEffect] = []
    queue.apply(.open(alice), at: .zero, into: &effects)
    for sequence in 1...2001 as ClosedRange<UInt64> {
      let publish = QuorumCommand.enqueue(alice, sequence: sequence, payload: [], timeToLive: nil)
      queue.apply(publish, at: .zero, into: &effects)
    }
    queue.apply(.consume(first, prefetch: 0, priority: 0), at: .zero, into: &effects)
    #expect(queue.heldCount == 2000 && queue.readyCount == 1)
  }

  @Test("Higher priorities are served first, as long as they can take more")
  func priorities() {
    var bench = QuorumBench()
    bench.consume(first, prefetch: 5)
    bench.consume(second, prefetch: 2, priority: 1)
    #expect(bench.publish(1, 2, 3).deliveries.map(\.consumer) == [second, second, first])
  }

  @Test("The answer to consume comes before the first delivery; sent again it is repeated")
  func consumeAgain() {
    var bench = QuorumBench()
    bench.publish(1)
    let effects = bench.consume(first)
    #expect(effects.first == .consuming(first))
    #expect(effects.deliveries == [Handed(first, 1, 1)])
    #expect(bench.consume(first) == [.consuming(first)])
    bench.perform(.cancel(first), .settle(first, 1...1))
    // Its end was applied: it does not come back to life.
    #expect(bench.consume(first) == [])
    #expect(bench.consume(alice.consumer(3)) == [.missingConsumers(alice, next: 2)])
    #expect(bench.queue.consumerCount == 0)
  }

  @Test("A cancelled consumer gets no more, and keeps what it holds until it settles it")
  func cancel() {
    var bench = QuorumBench()
    bench.publish(1, 2)
    bench.consume(first, prefetch: 2)
    #expect(bench.perform(.cancel(first)) == [.cancelled(first)])
    #expect(bench.publish(3).deliveries == [])
    #expect(bench.queue.heldCount == 2)
    bench.perform(.settle(first, 1...1), .giveBack(first, 2...2))
    #expect(bench.queue.heldCount == 0)
    #expect(bench.drain().bytes == [3, 2])
  }

  @Test("A get takes one message and says how many are left; sent again it finds the same")
  func get() {
    var bench = QuorumBench()
    #expect(bench.perform(.get(first)) == [.got(first, nil, remaining: 0)])
    bench.publish(1, 2, 3)
    let getter = alice.consumer(2)
    let answer = bench.perform(.get(getter))
    guard case .got(getter, let delivery?, remaining: 2) = answer.first else {
      Issue.record("\(answer)")
      return
    }
    #expect(delivery.message.payload == [1] && !delivery.message.isRedelivered)
    #expect(bench.perform(.get(getter)) == answer)
    bench.perform(.settle(getter, 1...1))
    #expect(bench.perform(.get(getter)) == [])
    #expect(bench.queue.readyCount == 2 && bench.queue.heldCount == 0)
  }

  @Test("Deliveries that were lost on the way can be asked for")
  func lostDeliveries() {
    var bench = QuorumBench()
    bench.consume(first)
    bench.publish(1, 2, 3, 4)
    bench.perform(.settle(first, 3...3))
    #expect(bench.queue.deliveries(to: first, from: 2).bytes == [2, 4])
    #expect(bench.queue.deliveries(to: second, from: 1) == [])
  }

  @Test("Of several consumers one is active, the next takes over when it is cancelled or gone")
  func singleActive() {
    var bench = QuorumBench(single: true)
    #expect(bench.consume(first) == [.consuming(first), .activated(first)])
    #expect(bench.consume(second) == [.consuming(second)])
    #expect(bench.publish(1).deliveries == [Handed(first, 1, 1)])
    let getter = alice.consumer(2)
    #expect(bench.perform(.get(getter)) == [.getRefused(getter)])
    // No lock: the old one still holds its message.
    #expect(bench.perform(.cancel(first)) == [.activated(second), .cancelled(first)])
    #expect(bench.publish(2).deliveries == [Handed(second, 1, 2)])
    #expect(bench.consume(getter) == [.consuming(getter)])
    #expect(
      bench.perform(.close(QuorumBench.bob)) == [
        .activated(getter),
        .deliver(getter, bench.queue.deliveries(to: getter, from: 1)[0]),
      ])
    #expect(bench.queue.active == getter)
  }

  @Test("An outranked active consumer gets no more, and is replaced once it holds nothing")
  func singleActiveByPriority() {
    var bench = QuorumBench(single: true)
    bench.perform(.activateByPriority)
    bench.consume(first)
    bench.publish(1, 2)
    #expect(bench.consume(second, priority: 1) == [.consuming(second)])
    #expect(bench.publish(3).deliveries == [])
    #expect(bench.perform(.settle(first, 1...1)) == [])
    let takeover = bench.perform(.giveBack(first, 2...2))
    #expect(takeover.first == .activated(second))
    #expect(takeover.deliveries == [Handed(second, 1, 3), Handed(second, 2, 2, returns: 1)])
    bench.perform(.cancel(second))
    #expect(bench.queue.active == first)
  }

  @Test("The active consumer resumes if the one that outranked it leaves before the takeover")
  func singleActiveResumes() {
    var bench = QuorumBench(single: true)
    bench.perform(.activateByPriority)
    bench.consume(first)
    bench.publish(1)
    bench.consume(second, priority: 1)
    bench.publish(2)
    #expect(bench.perform(.cancel(second)).deliveries == [Handed(first, 2, 2)])
  }

  @Test("A log without activateByPriority replays in the order of arrival")
  func singleActiveInEarlierLogs() {
    var bench = QuorumBench(single: true)
    bench.consume(first)
    bench.consume(second, priority: 1)
    #expect(bench.publish(1).deliveries == [Handed(first, 1, 1)])
  }

  @Test("An active consumer whose node was away goes to the back of the reserve")
  func singleActiveNodeDown() {
    var bench = QuorumBench(single: true)
    bench.consume(first)
    bench.consume(second)
    bench.publish(1)
    #expect(bench.perform(.nodeDown(1)).deliveries == [Handed(second, 1, 1, returns: 1)])
    #expect(bench.perform(.nodeUp(1)) == [])
    #expect(bench.queue.active == second)
    bench.perform(.nodeDown(1), .nodeDown(2))
    #expect(bench.queue.active == nil)
    #expect(bench.perform(.nodeUp(1)).first == .activated(first))
  }
}

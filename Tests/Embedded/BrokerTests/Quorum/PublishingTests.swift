import Broker
import Environment
import Testing

@Suite("Quorum queue: publishing")
struct QuorumPublishingTests {
  private let alice = QuorumBench.alice
  private let bob = QuorumBench.bob

  @Test("A publish is confirmed once it is applied")
  func confirm() {
    var bench = QuorumBench()
    #expect(bench.publish(1, 2) == [.confirm(alice, sequence: 1), .confirm(alice, sequence: 2)])
    #expect(bench.queue.readyCount == 2)
    #expect(bench.drain().bytes == [1, 2])
  }

  @Test("What is sent again is confirmed again and not enqueued again")
  func duplicates() {
    var bench = QuorumBench()
    bench.publish(1, 2, 3)
    let again = QuorumCommand.enqueue(alice, sequence: 2, payload: [2], timeToLive: nil)
    #expect(bench.perform(again) == [.confirm(alice, sequence: 2)])
    #expect(bench.drain().bytes == [1, 2, 3])
    // Even when it has long been consumed.
    #expect(bench.perform(again) == [.confirm(alice, sequence: 2)])
    #expect(bench.queue.readyCount == 0)
  }

  @Test("After a gap nothing is stored, and the session hears what is missing")
  func gaps() {
    var bench = QuorumBench()
    bench.publish(1)
    let early = QuorumCommand.enqueue(alice, sequence: 3, payload: [3], timeToLive: nil)
    #expect(bench.perform(early) == [.missingPublishes(alice, next: 2)])
    #expect(bench.publish(2) == [.confirm(alice, sequence: 2)])
    #expect(bench.perform(early) == [.confirm(alice, sequence: 3)])
    #expect(bench.drain().bytes == [1, 2, 3])
  }

  @Test("Sessions count for themselves, and keep their count while their node is away")
  func sessions() {
    var bench = QuorumBench()
    bench.publish(1)
    #expect(bench.publish(2, by: bob) == [.confirm(bob, sequence: 1)])
    bench.perform(.nodeDown(1))
    #expect(bench.perform(.open(alice)) == [.opened(alice, acceptsPublishes: true)])
    bench.perform(.enqueue(alice, sequence: 1, payload: [1], timeToLive: nil))
    #expect(bench.queue.readyCount == 2)
    #expect(bench.queue.openSessions == [alice, bob])
  }

  @Test("A closed session is forgotten: what still comes from it is refused, not stored")
  func closedSessions() {
    var bench = QuorumBench()
    bench.publish(1)
    #expect(bench.perform(.close(alice)) == [])
    for sequence in 1...2 as ClosedRange<UInt64> {
      let late = QuorumCommand.enqueue(alice, sequence: sequence, payload: [1], timeToLive: nil)
      #expect(bench.perform(late) == [.unknownSession(alice)])
    }
    #expect(bench.consume(alice.consumer(1)) == [.unknownSession(alice)])
    #expect(bench.queue.readyCount == 1)
    bench.perform(.nodeRemoved(2))
    #expect(bench.queue.openSessions == [])
  }

  @Test("Too long with drop-head: the oldest go, those that came back first")
  func dropHead() {
    var limits = QueueLimits()
    limits.maxLength = 2
    var bench = QuorumBench(limits)
    #expect(
      bench.publish(1, 2, 3).suffix(2) == [
        .confirm(alice, sequence: 3), .dropped(number: 1, .maxLength),
      ])
    bench.consume(bob.consumer(1), prefetch: 1)
    bench.publish(4)
    #expect(bench.perform(.close(bob)) == [.dropped(number: 2, .maxLength)])
    #expect(bench.drain().bytes == [3, 4])
  }

  @Test("Bytes are limited too, and a policy that comes later applies at once")
  func maxBytes() {
    var bench = QuorumBench()
    bench.publish(1, 2, 3, 4)
    var limits = QueueLimits()
    limits.maxBytes = 3
    #expect(bench.perform(.configure(limits)) == [.dropped(number: 1, .maxLength)])
    #expect(bench.queue.readyBytes == 3)
  }

  @Test("Too long with reject-publish: publishers are told, late ones too, until 80 % are left")
  func rejectPublish() {
    var limits = QueueLimits()
    limits.maxLength = 5
    limits.overflow = .rejectPublish
    var bench = QuorumBench(limits)
    bench.publish(1, 2, 3, 4, 5)
    #expect(
      bench.publish(6) == [
        .confirm(alice, sequence: 6), .acceptPublishes(alice, false),
        .acceptPublishes(bob, false),
      ])
    // What was on its way when they were told is taken.
    #expect(bench.publish(7) == [.confirm(alice, sequence: 7)])
    let late = SessionID(node: 3, number: 1)
    #expect(bench.perform(.open(late)) == [.opened(late, acceptsPublishes: false)])
    bench.perform(.nodeDown(2))
    #expect(bench.perform(.nodeUp(2)) == [.acceptPublishes(bob, false)])
    for number in 1...2 as ClosedRange<UInt32> { bench.perform(.get(late.consumer(number))) }
    #expect(bench.queue.isRefusing)
    #expect(
      bench.perform(.get(late.consumer(3))).dropFirst() == [
        .acceptPublishes(alice, true), .acceptPublishes(bob, true), .acceptPublishes(late, true),
      ])
  }

  @Test("A purge drops what waits and leaves what is held")
  func purge() {
    var bench = QuorumBench()
    bench.publish(1, 2, 3)
    bench.consume(bob.consumer(1), prefetch: 1)
    #expect(bench.perform(.purge(alice)) == [.purged(alice, count: 2)])
    #expect(bench.queue.heldCount == 1)
    bench.perform(.close(bob))
    #expect(bench.drain().bytes == [1])
  }
}

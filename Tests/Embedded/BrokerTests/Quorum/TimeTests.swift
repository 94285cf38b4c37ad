import Broker
import Environment
import Testing

@Suite("Quorum queue: time and dead letters")
struct QuorumTimeTests {
  private let first = QuorumBench.alice.consumer(1)

  private func kept() -> QueueLimits {
    var limits = QueueLimits()
    limits.overflow = .rejectPublish
    limits.deadLettering = .atLeastOnce
    return limits
  }

  @Test("The shorter time to live counts, and the leader is told when to look")
  func timeToLive() {
    var limits = QueueLimits()
    limits.timeToLive = .seconds(2)
    var bench = QuorumBench(limits)
    bench.publish(1, timeToLive: .seconds(1))
    #expect(bench.queue.nextTimeout == Instant(nanoseconds: 1_000_000_001))
    bench.publish(2, timeToLive: .seconds(3))
    bench.now = Instant(nanoseconds: 1_000_000_000)
    #expect(bench.perform(.timeout) == [])
    bench.now = Instant(nanoseconds: 1_000_000_001)
    #expect(bench.perform(.timeout) == [.dropped(number: 1, .expired)])
    #expect(bench.queue.nextTimeout == Instant(nanoseconds: 2_000_000_001))
  }

  @Test("Only the head is looked at, and what is held does not expire")
  func expiryAtHead() {
    var bench = QuorumBench()
    bench.publish(1)
    bench.publish(2, timeToLive: .seconds(1))
    bench.now = .zero + .seconds(5)
    #expect(bench.perform(.timeout) == [])
    #expect(bench.queue.nextTimeout == nil)
    bench.publish(3, timeToLive: .seconds(1))
    bench.consume(first, prefetch: 1)
    #expect(bench.queue.readyCount == 1)
    bench.now = .zero + .seconds(9)
    let effects = bench.perform(.get(QuorumBench.bob.consumer(1)))
    #expect(effects.first == .dropped(number: 3, .expired))
  }

  @Test("A message that may not wait is delivered if somebody is there")
  func noTimeToLive() {
    var bench = QuorumBench()
    bench.consume(first, prefetch: 1)
    #expect(bench.publish(1, timeToLive: .zero).deliveries == [Handed(first, 1, 1)])
    bench.publish(2, timeToLive: .zero)
    bench.now = .zero + .nanoseconds(1)
    #expect(bench.perform(.timeout) == [.dropped(number: 2, .expired)])
  }

  @Test("A new leader's clock that is behind does not turn time back")
  func clockBehind() {
    var bench = QuorumBench()
    bench.now = .zero + .seconds(10)
    bench.perform(.touch)
    bench.now = .zero
    bench.publish(1, timeToLive: .seconds(1))
    #expect(bench.queue.nextTimeout == .zero + .seconds(11) + .nanoseconds(1))
  }

  @Test("A queue without consumers, gets and declarations is reported after its time")
  func unused() {
    var limits = QueueLimits()
    limits.expiry = .seconds(10)
    var bench = QuorumBench(limits)
    bench.now = .zero + .seconds(8)
    bench.perform(.touch)
    bench.now = .zero + .seconds(16)
    bench.consume(first)
    #expect(bench.queue.nextTimeout == nil)
    bench.now = .zero + .seconds(40)
    #expect(bench.perform(.timeout) == [])
    bench.perform(.cancel(first))
    #expect(bench.queue.nextTimeout == .zero + .seconds(50) + .nanoseconds(1))
    bench.now = .zero + .seconds(51)
    #expect(bench.perform(.timeout) == [.unused])
    #expect(bench.perform(.timeout) == [])
  }

  @Test("At least once: a dead letter is kept until it has arrived, a few at a time")
  func atLeastOnce() {
    var bench = QuorumBench(kept())
    bench.consume(first)
    for byte in 1...40 as ClosedRange<UInt8> { bench.publish(byte) }
    let forwarded = bench.perform(.discard(first, 1...40)).filter {
      if case .forward = $0 { true } else { false }
    }
    #expect(forwarded.count == 32)
    #expect(bench.queue.deadLetterCount == 40)
    // What was not given out cannot be confirmed.
    #expect(bench.perform(.deadLettersConfirmed(33...40)) == [])
    let next = bench.perform(.deadLettersConfirmed(2...3))
    #expect(next.count == 2)
    #expect(bench.queue.forwardedDeadLetters.map(\.number) == [1] + Array(4...34))
    bench.perform(.deadLettersConfirmed(1...40), .deadLettersConfirmed(1...40))
    #expect(bench.queue.deadLetterCount == 0)
  }

  @Test("Dead letters that are kept count as part of the queue")
  func keptLettersCount() {
    var limits = kept()
    limits.maxLength = 1
    var bench = QuorumBench(limits)
    bench.consume(first)
    bench.publish(1, 2)
    bench.perform(.discard(first, 1...2))
    #expect(bench.queue.isRefusing)
    bench.perform(.deadLettersConfirmed(1...2))
    #expect(!bench.queue.isRefusing)
  }

  @Test("When letters need no longer be kept, those on their way are still waited for")
  func changeOfDeadLettering() {
    var bench = QuorumBench(kept())
    bench.consume(first)
    for byte in 1...34 as ClosedRange<UInt8> { bench.publish(byte) }
    bench.perform(.discard(first, 1...34))
    var limits = QueueLimits()
    limits.deadLettering = .atMostOnce
    #expect(bench.perform(.configure(limits)).count == 2)
    #expect(bench.queue.deadLetterCount == 32)
    bench.perform(.configure(kept()))
    bench.publish(35)
    bench.perform(.discard(first, 35...35))
    #expect(bench.perform(.deadLettersConfirmed(1...32)).count == 1)
    #expect(bench.queue.deadLetterCount == 1)
  }

  @Test("At least once needs publishers that can be stopped")
  func atLeastOnceWithDropHead() {
    var limits = kept()
    limits.overflow = .dropHead
    var bench = QuorumBench(limits)
    bench.consume(first)
    bench.publish(1)
    bench.perform(.discard(first, 1...1))
    #expect(bench.queue.deadLetterCount == 0)
  }
}

import StoatKit

// Generated from the symbol graph of Environment in release 135d704f. Do not edit.

private func useTypes() {
  let _: [Any.Type] = [TimeOrder.self]
  let _: [any (Comparable & Hashable & Sendable).Type] = [Deadline.self, Instant.self]
  let _: [any (Hashable & RandomNumberGenerator & Sendable).Type] = [SeededGenerator.self]
  let _: [any (Hashable & Sendable).Type] = [Ratio.self]
  let _: [any Sendable.Type] = [MonotonicClock.self]
}

private func useDeadline(_ value: inout Deadline) {
  _ = \.at as WritableKeyPath<Deadline, Instant>
  _ = Deadline(at: some(Instant.self)) as Deadline
  _ = Deadline(after: some(Duration.self), from: some(Instant.self)) as Deadline
  _ = value.hasPassed(at: some(Instant.self)) as Bool
  _ = value.remaining(at: some(Instant.self)) as Duration
  _ = (some(Deadline.self) < some(Deadline.self)) as Bool
}

private func useDuration() {
  _ = Duration(written: some(Substring.self)) as Duration?
  _ = \.nanoseconds as KeyPath<Duration, Int64>
  _ = \.seconds as KeyPath<Duration, Double>
}

private func useInstant() {
  _ = \.nanoseconds as WritableKeyPath<Instant, Int64>
  _ = Instant.zero as Instant
  _ = Instant(nanoseconds: some(Int64.self)) as Instant
  _ = (some(Instant.self) < some(Instant.self)) as Bool
  _ = (some(Instant.self) + some(Duration.self)) as Instant
  _ = (some(Instant.self) - some(Instant.self)) as Duration
}

private func useMonotonicClock(_ value: inout MonotonicClock) {
  _ = MonotonicClock() as MonotonicClock
  _ = value.now() as Instant
}

private func useRatio() {
  _ = \.numerator as KeyPath<Ratio, UInt64>
  _ = \.denominator as KeyPath<Ratio, UInt64>
  _ = Ratio(some(UInt64.self), in: some(UInt64.self)) as Ratio
}

private func useSeededGenerator(_ value: inout SeededGenerator) {
  _ = SeededGenerator.version as Int
  _ = SeededGenerator(seed: some(UInt64.self)) as SeededGenerator
  _ =
    SeededGenerator(seed: some(UInt64.self), stream: some(UInt64.self), index: some(UInt64.self))
    as SeededGenerator
  _ = SeededGenerator(seed: some(UInt64.self), stream: some(UInt64.self)) as SeededGenerator
  _ = value.next() as UInt64
  _ = value.draw(below: some(UInt64.self)) as UInt64
  _ = value.draw(in: some(ClosedRange<Int64>.self)) as Int64
  _ = value.chance(some(Ratio.self)) as Bool
  _ = value.index(of: some(Int.self)) as Int
}

private func useTimeOrder() {
  _ =
    TimeOrder.places(of: some([TimedEvent].self), by: some(((TimedEvent) -> Int64?).self))
    as [Int32]
}

import Environment
import Glibc

/// Until when something may take, and what it is about, for the messages of all its steps.
struct StepLimit: Sendable {
  let clock: MonotonicClock
  var deadline: Deadline
  let timeout: Duration

  init(_ timeout: Duration) {
    clock = MonotonicClock()
    deadline = Deadline(after: timeout, from: clock.now())
    self.timeout = timeout
  }

  var hasPassed: Bool { deadline.hasPassed(at: clock.now()) }

  var remaining: Duration { deadline.remaining(at: clock.now()) }

  /// For `poll`: rounded up, so that the deadline has passed when it returns.
  var milliseconds: Int32 {
    Int32(clamping: remaining.nanoseconds / 1_000_000 + 1)
  }

  /// Time that a person took to answer does not count.
  mutating func excluding<Value>(_ question: () -> Value) -> Value {
    let start = clock.now()
    defer { deadline.at = deadline.at + (clock.now() - start) }
    return question()
  }

  /// For people: `5 s`, `250 ms`.
  var written: String {
    let milliseconds = timeout.nanoseconds / 1_000_000
    return milliseconds % 1000 == 0 ? "\(milliseconds / 1000) s" : "\(milliseconds) ms"
  }
}

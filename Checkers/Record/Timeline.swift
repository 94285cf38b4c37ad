package import Environment
package import Operations

/// One of the rare events of a history, which the record keeps as they are.
///
/// They include the first publish and the first delivery, which show when the queues were in use.
package struct TimelineEntry: Sendable {
  package let event: TimedEvent
  package let position: HistoryRecord.Position
  /// The consume or cancel that it writes or completes.
  package let request: Int32
  /// When the disturbances so far had settled, this event included.
  package let quietFrom: Instant
  /// Whether it changed `HistoryRecord.disturbance`.
  package let beginsDisturbance: Bool
}

/// The order and the time of every event, in 8 bytes each.
struct Journal: Sendable {
  /// The most rows of a table that an entry can refer to.
  static let maxRows = 1 << 28
  /// Stands in for a kind of step, where the time is too far from the last one.
  private static let clock: UInt32 = 15

  private var entries: [(elapsed: UInt32, step: UInt32)] = []
  private var jumps: [Int64] = []
  private var now: Int64 = 0

  @inline(__always)
  mutating func append(_ step: HistoryRecord.Step, _ row: Int32, at: Int64) {
    let (elapsed, overflow) = at.subtractingReportingOverflow(now)
    let isNear = !overflow && UInt32(exactly: elapsed) != nil
    if !isNear {
      entries.append((0, UInt32(jumps.count) << 4 | Self.clock))
      jumps.append(at)
    }
    entries.appendToLong((isNear ? UInt32(elapsed) : 0, UInt32(row) << 4 | step.rawValue))
    now = at
  }

  func forEach<Failure>(
    _ body: (HistoryRecord.Step, Int32, Instant) throws(Failure) -> Void
  ) throws(Failure) {
    var now: Int64 = 0
    for (elapsed, packed) in entries {
      guard let step = HistoryRecord.Step(rawValue: packed & 15) else {
        now = jumps[Int(packed >> 4)]
        continue
      }
      now += Int64(elapsed)
      try body(step, Int32(packed >> 4), Instant(nanoseconds: now))
    }
  }
}

extension HistoryRecord {
  /// What an event did to a row of the record.
  package enum Step: UInt32, Sendable {
    /// Of a message. `answered` is an ack or nack, and `alsoAnswered` each further message of it.
    case published, written, answered, alsoAnswered, completed
    /// Of a request.
    case requested, requestWritten, requestCompleted
    /// Of a hold.
    case delivered, settled
    /// Of a timeline entry.
    case timeline
    /// Only time has passed.
    case other
  }

  /// Calls `body` with every step in the order of the history, its row and its time. It needs a
  /// record that was built with its journal.
  package func replay<Failure>(
    _ body: (Step, Int32, Instant) throws(Failure) -> Void
  ) throws(Failure) {
    guard let journal else { preconditionFailure("a checker that replays asks for the journal") }
    try journal.forEach(body)
  }

  /// As `replay`, with only the steps `timeline` and `delivered`. It needs no journal.
  @inlinable package func replayDeliveries<Failure>(
    _ body: (Step, Int32) throws(Failure) -> Void
  ) throws(Failure) {
    var next = 0
    for (number, entry) in timeline.enumerated() {
      while next < holds.count, holds[next].position < entry.position {
        try body(.delivered, Int32(next))
        next += 1
      }
      try body(.timeline, Int32(number))
    }
    for number in next..<holds.count { try body(.delivered, Int32(number)) }
  }
}

import Environment

/// When each message was first acked or discarded, and through which session; 8 bytes a message.
struct AckLog: Sendable {
  struct Entry: Sendable {
    var slot: MessageSlot
    var session: UInt32
  }

  /// How precise the times are.
  static let resolution = Duration.milliseconds(100)

  private var entries: [Entry] = []
  /// The first entry of each interval, and its time.
  private var intervals: [(start: Instant, first: Int)] = []
  private var nextInterval = Instant(nanoseconds: .min)

  @inline(__always)
  mutating func add(_ slot: MessageSlot, session: Int, at now: Instant) {
    if now >= nextInterval {
      intervals.append((now, entries.count))
      nextInterval = now + Self.resolution
    }
    entries.appendToLong(Entry(slot: slot, session: UInt32(truncatingIfNeeded: session)))
  }

  /// Calls `body` with the start of each interval and the entries in it, in order.
  func forEachInterval(_ body: (Instant, ArraySlice<Entry>) -> Void) {
    for (place, interval) in intervals.enumerated() {
      let end = place + 1 < intervals.count ? intervals[place + 1].first : entries.count
      body(interval.start, entries[interval.first..<end])
    }
  }
}

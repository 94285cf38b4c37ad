import Environment

/// The clock of one node, as a function of virtual time.
struct NodeClock {
  /// Later readings are never reached, and would overflow.
  private static let horizon: Int64 = 1 << 50

  /// The virtual time at which it read zero.
  var origin = Instant.zero
  /// By how many thousandths it runs fast; negative if it runs slow.
  var drift: Int64 = 0

  /// Its reading at a virtual time.
  func local(_ time: Instant) -> Instant {
    let elapsed = time.nanoseconds - origin.nanoseconds
    return Instant(nanoseconds: elapsed + elapsed * drift / 1_000)
  }

  /// A virtual time at which it reads at least `reading`.
  func time(of reading: Instant) -> Instant {
    let count = reading.nanoseconds
    if count > Self.horizon || count < 0 { return reading }
    let elapsed = drift == 0 ? count : count * 1_000 / (1_000 + drift) + 2
    return Instant(nanoseconds: origin.nanoseconds + elapsed)
  }
}

import Environment

/// The times at which nothing gave a publisher a reason to wait, from periodic samples.
struct CalmPeriods {
  private var periods: [ClosedRange<Instant>] = []
  private var isOpen = false

  mutating func sample(isCalm: Bool, at now: Instant) {
    if isCalm {
      let start = isOpen ? periods.removeLast().lowerBound : now
      periods.append(start...now)
    }
    isOpen = isCalm
  }

  /// The longest calm stretch between two times.
  func longest(from start: Instant, to end: Instant) -> Duration {
    periods.map { min(end, $0.upperBound) - max(start, $0.lowerBound) }.reduce(.zero, max)
  }
}

extension Instant {
  /// The time since an earlier instant, saturating at the ends of the clock.
  package func elapsed(since earlier: Instant) -> Duration {
    let (difference, overflow) = nanoseconds.subtractingReportingOverflow(earlier.nanoseconds)
    return .nanoseconds(overflow ? (nanoseconds < 0 ? .min : .max) : difference)
  }
}

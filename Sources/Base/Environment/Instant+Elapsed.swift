extension Instant {
  /// The time since an earlier instant, saturating at the ends of the clock.
  package func elapsed(since earlier: Instant) -> Duration {
    self - earlier
  }
}

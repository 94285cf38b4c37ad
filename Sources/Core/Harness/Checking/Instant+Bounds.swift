package import Environment

extension Instant {
  /// Later than every event.
  package static let never = Instant(nanoseconds: .max)
  /// Earlier than every event.
  package static let always = Instant(nanoseconds: .min)

  package func earlier(by duration: Duration) -> Instant { self + (.zero - duration) }
}

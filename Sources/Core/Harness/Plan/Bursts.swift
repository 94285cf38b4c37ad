import CanonicalJSON

/// Short periods of dense publishing around faults and elections.
package struct Bursts: Hashable, Sendable {
  /// The mean time between two additional publishes of one publisher.
  package var interval: Duration
  /// How long before a timed fault step a burst starts.
  package var before: Duration
  /// How long a burst lasts after a fault step has begun, and after an election.
  package var after: Duration

  /// The shortest `interval`.
  package static let shortestInterval = Duration.milliseconds(1)

  package init(
    interval: Duration = .milliseconds(10), before: Duration = .milliseconds(100),
    after: Duration = .milliseconds(200)
  ) {
    self.interval = interval
    self.before = before
    self.after = after
  }

  static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    let longest = Duration.seconds(86_400 * 365)
    return try Bursts(
      interval: field("interval_ns", \.interval, .duration(in: shortestInterval...longest)),
      before: field("before_ns", \.before, .duration(in: .zero...longest)),
      after: field("after_ns", \.after, .duration(in: .zero...longest)))
  }
}

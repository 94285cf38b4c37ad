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

  init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: ["interval_ns", "before_ns", "after_ns"])
    let longest = Duration.seconds(86_400 * 365)
    interval = try reader.duration("interval_ns", in: Self.shortestInterval...longest)
    before = try reader.duration("before_ns", in: Duration.zero...longest)
    after = try reader.duration("after_ns", in: Duration.zero...longest)
  }

  var json: JSONValue {
    [
      "interval_ns": .nanoseconds(interval), "before_ns": .nanoseconds(before),
      "after_ns": .nanoseconds(after),
    ]
  }
}

import Harness

extension Behaviour {
  /// A purge must remove the messages that are ready, and no more than it counts.
  static let purges = Behaviour(
    "purges-ns", "an operator purges the queue about every #", values: .milliseconds(1_500...4_000),
    sign: .purges, traits: [.backlog]
  ) { interval, combination in
    combination.usage.purgeInterval = .nanoseconds(interval)
    combination.usage.needsOwnClient = true
  }
}

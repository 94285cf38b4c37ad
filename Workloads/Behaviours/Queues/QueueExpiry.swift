import Harness

extension Behaviour {
  /// The queue is in use, so it must not expire. The time is longer than any outage of a run.
  static let queueExpiry = Behaviour(
    "queue-expiry", "the queue expires after ten minutes without use", sign: .deliveries
  ) { _, combination in
    combination.queueEdits.append { $0.options.expiry = .seconds(600) }
  }
}

import Harness

extension Behaviour {
  /// The first deliveries come from a deep backlog, in large batches.
  static let lateConsumers = Behaviour(
    "late-consumers-ns", "consumers first subscribe after #", values: .milliseconds(3_000...12_000),
    sign: .deliveries
  ) { delay, combination in
    combination.joinDelay = .nanoseconds(delay)
  }
}

import Harness

extension Behaviour {
  /// The new queue owes nothing of the old one, and must deliver nothing of it. Consumers are
  /// cancelled and subscribe again; publishes in between may be returned or dropped.
  static let redeclares = Behaviour(
    "redeclares-ns", "an operator deletes the queue and declares it again about every #",
    values: .milliseconds(4_000...10_000), sign: .redeclares,
    excludes: [Exclusion(.bindings, because: "a delete removes the bindings of its queue")]
  ) { interval, combination in
    combination.usage.redeclareInterval = .nanoseconds(interval)
  }
}

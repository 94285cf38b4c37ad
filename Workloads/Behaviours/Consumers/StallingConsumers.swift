import Harness

extension Behaviour {
  /// A backlog builds up and is worked off, again and again.
  static let stallingConsumers = Behaviour(
    "stalling-consumers-ns", "all consumers stall for #, and then work for as long",
    values: .milliseconds(1_200...4_000), sign: .longHolds, traits: [.manualAcks]
  ) { time, combination in
    combination.habits.stall = .nanoseconds(time)
  }
}

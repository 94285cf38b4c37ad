import Harness

extension Behaviour {
  /// The queue must keep older messages while newer ones are settled.
  static let outOfOrderSettles = Behaviour(
    "out-of-order-settles-ns", "consumers hold each delivery for a random time of up to #",
    values: .milliseconds(300...2_000), sign: .earlySettlements, traits: [.manualAcks]
  ) { time, combination in
    combination.habits.jitter = .nanoseconds(time)
  }
}

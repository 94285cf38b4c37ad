import Harness

extension Behaviour {
  /// An old unacked message keeps a quorum queue from truncating its log, and outlives faults.
  static let longHolds = Behaviour(
    "long-holds", "consumers hold # deliveries for 10 to 20 s", values: .perMille(3...20),
    sign: .longHolds, traits: [.manualAcks]
  ) { share, combination in
    combination.habits.hoarded = Int(share)
  }
}

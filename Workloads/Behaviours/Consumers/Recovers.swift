import Harness

extension Behaviour {
  /// basic.recover requeues every delivery that its channel holds.
  static let recovers = Behaviour(
    "recovers", "consumers call basic.recover at # deliveries", values: .perMille(10...80),
    sign: .multipleSettlements, traits: [.manualAcks, .requeues]
  ) { share, combination in
    combination.habits.recovered = Int(share)
    combination.usage.needsOwnClient = true
  }
}

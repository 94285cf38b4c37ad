import Harness

extension Behaviour {
  /// Such an ack covers every delivery that its channel holds.
  static let multipleAcks = Behaviour(
    "multiple-acks", "# acks have the flag multiple", values: .perMille(100...1_000),
    sign: .multipleSettlements, traits: [.manualAcks]
  ) { share, combination in
    combination.habits.multipleAcks = Int(share)
  }
}

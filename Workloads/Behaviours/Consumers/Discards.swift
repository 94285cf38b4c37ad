import Harness

extension Behaviour {
  /// A discarded message must not come back. It must reach the dead-letter queue, if there is one,
  /// in the order of the discards.
  static let discards = Behaviour(
    "discards", "consumers discard # deliveries with basic.nack or basic.reject",
    values: .perMille(50...300), sign: .discards, traits: [.manualAcks, .discards]
  ) { share, combination in
    combination.answers.discarded = Int(share)
    combination.consumerStyle.discardsByReject = true
  }
}

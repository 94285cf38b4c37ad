import Harness

extension Behaviour {
  /// A requeued message must come back, with the `redelivered` flag.
  static let nackRequeues = Behaviour(
    "nack-requeues", "consumers requeue # deliveries with basic.nack", values: .perMille(30...300),
    sign: .requeues, traits: [.manualAcks, .requeues]
  ) { share, combination in
    combination.answers.requeued = Int(share)
  }
}

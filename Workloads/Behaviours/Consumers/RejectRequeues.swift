import Harness

extension Behaviour {
  /// As `nackRequeues`. From RabbitMQ 4.3 on, only these count towards a delivery limit.
  static let rejectRequeues = Behaviour(
    "reject-requeues", "consumers requeue # deliveries with basic.reject",
    values: .perMille(30...400), sign: .requeues, traits: [.manualAcks, .requeues]
  ) { share, combination in
    combination.answers.rejected = Int(share)
  }
}

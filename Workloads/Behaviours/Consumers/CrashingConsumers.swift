import Harness

extension Behaviour {
  /// The queue must requeue what the connection held. Its last acks may be lost.
  static let crashingConsumers = Behaviour(
    "crashing-consumers", "consumers drop their connections at # deliveries",
    values: .perMille(5...60), sign: .consumerCloses, traits: [.consumerCloses, .requeues]
  ) { share, combination in
    combination.answers.dropped = Int(share)
  }
}

import Harness

extension Behaviour {
  /// A settlement takes effect with its commit, and an ack that was rolled back has no effect.
  static let transactionalConsumers = Behaviour(
    "transactional-consumers", "consumers settle in transactions, and roll some acks back",
    sign: .deliveries, traits: [.manualAcks],
    excludes: [
      Exclusion(.sharedConnections, because: "Stoat gives all channels of a connection one mode")
    ]
  ) { _, combination in
    combination.consumerStyle.mode = .transactional
  }
}

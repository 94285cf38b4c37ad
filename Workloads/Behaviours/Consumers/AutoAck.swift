import Harness

extension Behaviour {
  /// A message in flight may be lost when a connection, a node or a link fails.
  static let autoAck = Behaviour(
    "auto-ack", "consumers use automatic acks", sign: .deliveries,
    excludes: [
      Exclusion(.manualAcks, because: "a consumer with automatic acks settles nothing"),
      Exclusion(.backlog, because: "a consumer with automatic acks leaves no backlog"),
      Exclusion(.consumerCloses, because: "every close could lose messages without evidence"),
    ]
  ) { _, combination in
    combination.traffic.acknowledgesAutomatically = true
  }
}

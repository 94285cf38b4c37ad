import Harness

extension Behaviour {
  /// The queue must requeue what the connection held.
  static let connectionCloses = Behaviour(
    "connection-closes", "consumers close their connections with deliveries unacked",
    values: .weight, sign: .consumerCloses, traits: [.consumerCloses, .requeues]
  ) { weight, combination in
    combination.departures.append((.closeConnection, Int(weight)))
  }
}

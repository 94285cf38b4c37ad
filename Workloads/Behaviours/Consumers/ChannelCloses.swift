import Harness

extension Behaviour {
  /// The queue must requeue what the channel held.
  static let channelCloses = Behaviour(
    "channel-closes", "consumers close their channels with deliveries unacked", values: .weight,
    sign: .consumerCloses, traits: [.consumerCloses, .requeues]
  ) { weight, combination in
    combination.departures.append((.closeChannel, Int(weight)))
  }
}

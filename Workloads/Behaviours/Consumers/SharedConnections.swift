import Harness

extension Behaviour {
  /// The consumers of a connection are lost together.
  static let sharedConnections = Behaviour(
    "shared-connections", "# consumers share each connection", values: .count(2...3, atMost: 32),
    sign: .deliveries, traits: [.sharedConnections]
  ) { channels, combination in
    combination.channelsPerConnection = Int(channels)
    combination.subscribersPerNode *= channels
  }
}

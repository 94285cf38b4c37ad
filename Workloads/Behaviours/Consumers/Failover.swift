import Harness

extension Behaviour {
  /// A client's messages then reach the queue through several nodes.
  static let failover = Behaviour(
    "failover", "clients reconnect to the next node", sign: .failovers
  ) { _, combination in
    combination.traffic.failsOver = true
  }
}

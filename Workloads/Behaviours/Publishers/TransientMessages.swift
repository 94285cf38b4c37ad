import Harness

extension Behaviour {
  /// Classic and mirrored queues may lose them when a node stops. Quorum queues may not.
  static let transientMessages = Behaviour(
    "transient-messages", "messages have delivery mode 1", sign: .confirms
  ) { _, combination in
    combination.traffic.isTransient = true
  }
}

import Harness

extension Behaviour {
  /// Only the consumers of the last node are owed messages; the others may get none.
  static let consumerPriorities = Behaviour(
    "consumer-priorities", "consumers have priorities, which differ by node", sign: .deliveries
  ) { _, combination in
    combination.usage.ranksConsumers = true
  }
}

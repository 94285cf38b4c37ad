import Harness

extension Behaviour {
  /// The queue then has no consumer in the broker's sense.
  static let onlyPollers = Behaviour(
    "only-pollers", "all consumers poll with basic.get", sign: .gets, traits: [.gets]
  ) { _, combination in
    combination.pollersPerNode = max(1, combination.pollersPerNode)
    combination.subscribersPerNode = 0
  }
}

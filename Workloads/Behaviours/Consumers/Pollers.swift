import Harness

extension Behaviour {
  /// An empty answer is correct only while no message is ready.
  static let pollers = Behaviour(
    "pollers", "# further consumers per node poll with basic.get",
    values: .count(1...1, atMost: 32), sign: .gets, traits: [.gets, .backlog]
  ) { count, combination in
    combination.pollersPerNode = count
  }
}

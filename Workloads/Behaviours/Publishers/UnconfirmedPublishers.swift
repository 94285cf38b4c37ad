import Harness

extension Behaviour {
  /// The queue owes what was published before the broker answered the close, unless a disturbance
  /// follows within seconds or the queue rejects publishes.
  static let unconfirmedPublishers = Behaviour(
    "unconfirmed-publishers",
    "further publishers send up to # messages without confirms, and "
      + "close their channel or connection at once", values: .count(2...30, atMost: 10_000),
    sign: .closedPublishes, traits: [.noConfirms]
  ) { count, combination in
    combination.addPublishers(.unconfirmed) { seed in
      PublishRounds(
        seed: seed, maxMessages: Int(count),
        endings: [.closeChannel, .closeChannel, .closeConnection])
    }
  }
}

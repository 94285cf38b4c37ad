import Harness

extension Behaviour {
  /// An answered commit counts as a confirm. A message that was rolled back must never be
  /// delivered.
  static let transactionalPublishers = Behaviour(
    "transactional-publishers",
    "further publishers commit or roll back transactions of up to # messages",
    values: .count(1...10, atMost: 10_000), sign: .commits, traits: [.noConfirms]
  ) { count, combination in
    combination.addPublishers(.transactional) { seed in
      PublishRounds(
        seed: seed, maxMessages: Int(count), endings: [.commit, .commit, .commit, .rollback])
    }
  }
}

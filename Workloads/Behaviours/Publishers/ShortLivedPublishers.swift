import Harness

extension Behaviour {
  /// A quarter of the closes do not wait for the confirms, which leaves those publishes
  /// indeterminate.
  static let shortLivedPublishers = Behaviour(
    "short-lived-publishers",
    "publishers close their channel or connection, or drop it, after up to # messages",
    values: .count(2...20, atMost: 10_000), sign: .publisherCloses
  ) { count, combination in
    combination.publisherEdits.append { client, seed in
      client.rounds = PublishRounds(
        seed: seed, maxMessages: Int(count),
        endings: [.closeChannel, .closeChannel, .closeChannel, .closeConnection, .dropConnection])
    }
  }
}

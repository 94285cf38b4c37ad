import Harness

extension Behaviour {
  /// The broker must return such a message before it confirms it, and no queue may get it.
  static let unroutablePublishes = Behaviour(
    "unroutable-publishes", "one in # publishes is mandatory and unroutable",
    values: .count(3...20, atMost: 1_000), sign: .returns,
    excludes: [Exclusion(.bindings, because: "the exchange of `fan-out` routes every publish")]
  ) { every, combination in
    combination.publisherEdits.append { client, _ in client.unroutableEvery = UInt32(every) }
  }
}

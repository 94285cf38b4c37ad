import Harness

extension Behaviour {
  /// A message may be dropped unless a consumer has room for it at once.
  static let zeroTTL = Behaviour(
    "zero-ttl", "the queue has a message TTL of 0", sign: .drops,
    traits: [.backlog, .limit],
    excludes: [
      Exclusion(.messageTTL, because: "a queue has one message TTL"),
      Exclusion(.gets, because: "every message would expire before a basic.get"),
    ]
  ) { _, combination in
    combination.limits["message-ttl"] = .integer(0)
  }
}

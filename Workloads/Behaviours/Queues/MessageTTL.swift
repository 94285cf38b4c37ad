import Harness

extension Behaviour {
  /// A message may be dropped after that time, and must not be delivered later.
  static let messageTTL = Behaviour(
    "message-ttl-ns", "the queue has a message TTL of #", values: .milliseconds(20...1_200),
    sign: .drops, traits: [.backlog, .limit, .messageTTL]
  ) { time, combination in
    combination.messageTTL = .nanoseconds(time)
  }
}

import Harness

extension Behaviour {
  /// Those may be dropped after that time, and must not be delivered later. The others must stay.
  static let messageExpiration = Behaviour(
    "message-expiration-ns", "half of the messages expire after #",
    values: .milliseconds(20...1_200), sign: .drops, traits: [.backlog]
  ) { time, combination in
    combination.usage.marks.expiration = .milliseconds(max(1, time / 1_000_000))
    combination.usage.needsOwnClient = true
  }
}

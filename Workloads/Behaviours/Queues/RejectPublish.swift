import Harness

extension Behaviour {
  /// A full queue may nack publishes, and must stop that once it has room.
  static let rejectPublish = Behaviour(
    "reject-publish", "the queue rejects publishes at # ready messages",
    values: .count(2...15, atMost: 1_000_000), sign: .nacks,
    traits: [.backlog, .limit, .rejectedPublishes]
  ) { count, combination in
    combination.limits["max-length"] = .integer(count)
    combination.limits["overflow"] = .string("reject-publish")
  }
}

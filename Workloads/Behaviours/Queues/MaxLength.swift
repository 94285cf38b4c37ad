import Harness

extension Behaviour {
  /// A full queue must drop its oldest message, and only a full one may.
  static let maxLength = Behaviour(
    "max-length", "the queue holds at most # ready messages",
    values: .count(2...15, atMost: 1_000_000), sign: .drops, traits: [.backlog, .limit],
    excludes: [
      Exclusion(.rejectedPublishes, because: "a queue has one length limit and one overflow mode")
    ]
  ) { count, combination in
    combination.limits["max-length"] = .integer(count)
  }
}

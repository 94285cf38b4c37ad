import Harness

extension Behaviour {
  /// A confirm then stands for all bound queues, each of which owes the message.
  static let fanOut = Behaviour(
    "fan-out", "each publish is routed to # queues", values: .count(2...2, atMost: 16),
    sign: .confirms, traits: [.bindings],
    excludes: [
      Exclusion(.deadLetterQueue, because: "a dead letter does not tell from which copy it came"),
      Exclusion(.rejectedPublishes, because: "a nack does not tell which queue was full"),
      Exclusion(.noConfirms, because: "a commit or a close is recorded for one queue only"),
    ]
  ) { count, combination in
    combination.boundQueues = Int(count)
  }
}

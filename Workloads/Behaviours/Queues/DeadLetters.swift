import Harness

extension Behaviour {
  /// What the queue drops or its consumers discard must arrive there, unless a node fails
  /// meanwhile.
  static let deadLetters = Behaviour(
    "dead-letters", "the queue has a dead-letter queue", sign: .deadLetters,
    traits: [.deadLetterQueue], needs: .discards
  ) { _, combination in
    combination.hasDeadLetterQueue = true
  }
}

import Harness

extension Behaviour {
  /// A quorum queue must then keep its dead letters through failures, and may send them twice. At a
  /// length limit it rejects publishes.
  static let atLeastOnceDeadLetters = Behaviour(
    "at-least-once-dead-letters", "a quorum queue dead-letters at least once", sign: .deadLetters,
    traits: [.deadLetterQueue], needs: .discards
  ) { _, combination in
    combination.hasDeadLetterQueue = true
    combination.queueEdits.append { $0.options.deadLettersSurely = true }
  }
}

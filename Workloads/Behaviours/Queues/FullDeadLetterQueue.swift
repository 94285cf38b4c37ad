import Harness
import Operations

extension Behaviour {
  /// The quorum queue must keep the rejected dead letters and send them again, in any order.
  ///
  /// It sends 32 at a time and waits seconds before it repeats a rejected one. A lower limit would
  /// reject part of every batch, and the drain could not finish.
  static let fullDeadLetterQueue = Behaviour(
    "full-dead-letter-queue",
    "a quorum queue dead-letters at least once, to a queue that at first is full at # "
      + "messages", values: .count(34...40, atMost: 1_000_000), sign: .deadLetters,
    traits: [.deadLetterQueue, .manualAcks, .discards]
  ) { count, combination in
    Behaviour.atLeastOnceDeadLetters.apply(1, to: &combination)
    combination.deadLetterJoinDelay = .seconds(15)
    combination.answers.discarded = max(300, combination.answers.discarded)
    combination.deadLetterQueueEdits.append { queue in
      guard queue.kind == .quorum else { return }
      queue.options.arguments["x-max-length"] = .integer(count)
      queue.options.arguments["x-overflow"] = .string("reject-publish")
    }
  }
}

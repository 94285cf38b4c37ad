import Harness
import Operations

extension Behaviour {
  /// A message may overtake one of a lower priority, so `priority-order` replaces
  /// `linearizable-fifo`.
  static let messagePriorities = Behaviour(
    "message-priorities", "messages have # priorities",
    values: .count(2...3, atMost: Int64(MessageMarks.maxPriorities)), sign: .deliveries,
    traits: [.backlog]
  ) { levels, combination in
    combination.usage.marks.priorities = Int(levels)
    combination.usage.needsOwnClient = true
    combination.queueEdits.append { queue in
      queue.options.arguments["x-max-priority"] =
        queue.kind == .quorum ? nil : .integer(Int64(MessageMarks.highestPriority))
    }
  }
}

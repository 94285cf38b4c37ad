import Harness
import Operations

extension Behaviour {
  /// A rejected message may then be delivered as a dead letter. Quorum queues only reject it.
  static let rejectPublishDLX = Behaviour(
    "reject-publish-dlx", "the queue rejects and dead-letters publishes at # ready messages",
    values: .count(2...15, atMost: 1_000_000), sign: .nacks,
    traits: [.backlog, .limit, .rejectedPublishes, .deadLetterQueue]
  ) { count, combination in
    Behaviour.rejectPublish.apply(count, to: &combination)
    combination.hasDeadLetterQueue = true
    combination.queueEdits.append { queue in
      guard queue.kind != .quorum else { return }
      queue.options.arguments["x-overflow"] = .string("reject-publish-dlx")
    }
  }
}

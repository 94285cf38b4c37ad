/// The guarantees that are checked only for queues with behaviours.
extension GuaranteeFacts {
  private static let ofWholeQueue = ExcerptRules(
    .none, reducing: .nothing("it depends on the plan and on all that the queue held"),
    keeps: .faults)

  static let queueLimits = GuaranteeFacts(
    promise: "a queue drops, dead-letters and nacks messages when its limits say so, and only then",
    needs: "a generated workload",
    violation: "# message was delivered beyond a limit, or dropped or nacked without cause.",
    "# messages were delivered beyond a limit, or dropped or nacked without cause.",
    excerpt: ofWholeQueue)

  static let deadLetterOrder = GuaranteeFacts(
    promise: "the messages that a consumer discards are dead-lettered in that order",
    needs: "a generated workload with discards and a dead-letter queue",
    violation: "# dead letter arrived after one that was discarded later.",
    "# dead letters arrived after ones that were discarded later.", excerpt: ofWholeQueue)

  static let priorityOrder = GuaranteeFacts(
    promise: "a message overtakes an older one only as their priorities allow",
    needs: "a generated workload with message priorities",
    violation: "# message was overtaken by a later one without a higher priority.",
    "# messages were overtaken by later ones without a higher priority.", excerpt: ofWholeQueue)

  static let finalRemoval = GuaranteeFacts(
    promise: "no message is delivered after a purge or a delete has removed it",
    needs: "a generated workload with purges or redeclares",
    violation: "# message was delivered after a purge or delete of its queue.",
    "# messages were delivered after a purge or delete of their queue.", excerpt: ofWholeQueue)
}

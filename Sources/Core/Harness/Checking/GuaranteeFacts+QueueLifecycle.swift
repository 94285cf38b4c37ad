extension GuaranteeFacts {
  static let queueLifecycle = GuaranteeFacts(
    promise: "declared durable queues keep their messages, and deleted queues stay deleted",
    violation: "# churned queue vanished, lost confirmed messages, or came back after its delete.",
    "# churned queues vanished, lost confirmed messages, or came back after their deletes.",
    excerpt: ExcerptRules(.none, reducing: .allMessages, keeps: [.faults, .disturbances, .proofs]))
}

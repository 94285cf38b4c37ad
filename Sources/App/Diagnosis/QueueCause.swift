/// What is known about the failure of one queue. A finding covers all queues that violate a
/// guarantee, and each of them can have met other bugs.
package struct QueueCause: Hashable, Sendable {
  package var queue: String
  /// The names of the known bugs whose signs it has.
  package var bugNames: [String]
  /// Whether they explain all its violations.
  package var isExplained: Bool

  package init(queue: String, bugNames: [String], isExplained: Bool) {
    self.queue = queue
    self.bugNames = bugNames
    self.isExplained = isExplained
  }
}

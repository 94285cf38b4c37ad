import Environment
import Harness
import Operations

/// A sign of `missed-cancel`: the publishers that got no confirm after their queue's last delete.
/// A channel that misses the end of a queue keeps sequence numbers that the new queue ignores.
struct ForgottenPublishers {
  private let deletedAt: Instant
  private let confirmed: Set<ClientID>

  init(of queue: QueueID, in events: [TimedEvent]) {
    let deletedAt = OperatorOutages.deletes(of: queue, in: events).last?.upperBound ?? .never
    let confirms = PublishAnswer.all(of: queue, in: events).filter {
      $0.isConfirm && $0.at > deletedAt
    }
    (self.deletedAt, confirmed) = (deletedAt, Set(confirms.map(\.message.client)))
  }

  /// Whether there are stalls or unanswered publishes, and each is of such a publisher. `isIgnored`
  /// says whether the traces have publishes of a client that were out of sequence.
  func explain(_ failures: [Witness], isIgnored: (ClientID) -> Bool) -> Bool {
    !failures.isEmpty
      && failures.allSatisfy { failure in
        guard let client = failure.client ?? failure.message?.client else { return false }
        return failure.to > deletedAt && !confirmed.contains(client) && isIgnored(client)
      }
  }
}

import Environment
import Harness
import Judging
import Operations

/// The sign of `removed-limit`: a publisher got only nacks since before an operator removed the
/// queue's limit.
struct BlockedPublishers {
  /// How long a queue may take to apply a policy.
  private static let lag = Duration.seconds(2)

  /// The nacked messages of each such series.
  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent]) {
    var calls: [OperationID: MessageID] = [:]
    var nackedSince: [ClientID: Instant] = [:]
    var removedAt: Instant?
    for timed in events {
      switch timed.event {
      case .invoked(let call) where call.queue == queue:
        if case .publish(let message) = call.action { calls[call.operation] = message }
      case .completed(let operation, let outcome):
        guard let message = calls.removeValue(forKey: operation) else { continue }
        if outcome.isConfirmed { nackedSince[message.client] = nil }
        guard outcome == .info(.nacked) else { continue }
        let since = nackedSince[message.client] ?? timed.at
        nackedSince[message.client] = since
        if let removedAt, since <= removedAt + Self.lag { messages.insert(message) }
      case .broker(let seen) where seen.queue == queue:
        if case .churn(let operation)? = seen.evidence,
          operation.byOperator?.action == .removePolicy
        {
          removedAt = timed.at
        }
      default: break
      }
    }
  }

  /// Whether a queue has no other violation than these nacks, and the stalls of their publishers.
  func explain(_ queue: QueueResult) -> Bool {
    queue.hasOnlyWrongAnswers(to: messages, orStallsOf: Set(messages.map(\.client)))
  }
}

extension QueueResult {
  func hasOnlyWrongAnswers(to messages: Set<MessageID>, orStallsOf clients: Set<ClientID>) -> Bool {
    deciding.filter(violates).allSatisfy { guarantee in
      (finding(guarantee)?.witnesses ?? []).allSatisfy { witness in
        switch guarantee {
        case .queueLimits: witness.message.map(messages.contains) == true
        case .progress: witness.client.map(clients.contains) == true
        default: false
        }
      }
    }
  }
}

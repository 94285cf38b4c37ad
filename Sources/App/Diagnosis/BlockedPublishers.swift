import Environment
import Harness
import Judging
import Operations

/// A sign of `removed-limit` and `use-during-delete`: a publisher got only nacks since an operator
/// removed the queue's limit, or deleted the queue.
struct BlockedPublishers {
  /// The nacked messages of each such series.
  private(set) var messages: Set<MessageID> = []

  init(of queue: QueueID, in events: [TimedEvent]) {
    let removals = events.compactMap { timed -> Instant? in
      guard case .broker(let seen) = timed.event, seen.queue == queue,
        case .churn(let operation)? = seen.evidence, operation.byOperator?.action == .removePolicy
      else { return nil }
      return timed.at
    }
    var nackedSince: [ClientID: Instant] = [:]
    for answer in PublishAnswer.all(of: queue, in: events) {
      let client = answer.message.client
      nackedSince[client] = answer.isConfirm ? nil : nackedSince[client] ?? answer.at
      guard let since = nackedSince[client],
        let removedAt = removals.last(where: { $0 <= answer.at }),
        since <= removedAt + QueuePlan.policyLag
      else { continue }
      messages.insert(answer.message)
    }
  }

  /// A confirm during one of the `deletes` proves nothing, because no queue may have been there.
  init(of queue: QueueID, in events: [TimedEvent], since deletes: [ClosedRange<Instant>]) {
    var openings: [ClientID: [Instant]] = [:]
    for timed in events {
      guard case .sessionOpened(let opening) = timed.event else { continue }
      openings[opening.client, default: []].append(timed.at)
    }
    var blockedAt: [ClientID: Instant] = [:]
    for answer in PublishAnswer.all(of: queue, in: events) {
      let client = answer.message.client
      let isDuringDelete = deletes.contains { $0.contains(answer.at) }
      if answer.isConfirm {
        if !isDuringDelete { blockedAt[client] = nil }
        continue
      }
      if isDuringDelete { blockedAt[client] = answer.at }
      guard let since = blockedAt[client],
        !openings[client, default: []].contains(where: { since < $0 && $0 <= answer.at })
      else { continue }
      messages.insert(answer.message)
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

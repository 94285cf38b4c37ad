import Environment
import Harness
import Operations

/// The sign of `concurrent-policies`: a change of another policy began before a change of this
/// queue's policy had ended, and ended well after it.
struct OverlappingPolicies {
  private struct Change {
    let queue: QueueID
    let from: Instant
    var to = Instant.never
    var isDone = false
  }

  /// From such a change until the next one of any policy has repaired the queue.
  private let periods: [ClosedRange<Instant>]

  init(of queue: QueueID, in events: [TimedEvent]) {
    let changes = Self.changes(in: events)
    periods = changes.filter { $0.queue == queue && $0.isDone }.compactMap { own in
      let late = changes.filter {
        $0.queue != queue && $0.from < own.to && own.to + QueuePlan.policyLag < $0.to
      }
      guard let last = late.map(\.to).max() else { return nil }
      let repair = changes.first { $0.isDone && last <= $0.from }
      return own.to...(repair.map { $0.to + QueuePlan.policyLag } ?? .never)
    }
  }

  /// Whether each of these violations of the queue's limits ended in such a period.
  func explain(_ violations: [Witness]) -> Bool {
    !violations.isEmpty
      && violations.allSatisfy { violation in periods.contains { $0.contains(violation.to) } }
  }

  private static func changes(in events: [TimedEvent]) -> [Change] {
    var changes: [Change] = []
    for timed in events {
      guard case .broker(let seen) = timed.event, let queue = seen.queue,
        case .churn(let operation)? = seen.evidence,
        [.setPolicy, .changePolicy, .removePolicy].contains(operation.byOperator?.action)
      else { continue }
      if operation.stage == .invoke {
        changes.append(Change(queue: queue, from: timed.at))
      } else if let place = changes.lastIndex(where: { $0.queue == queue }) {
        (changes[place].to, changes[place].isDone) = (timed.at, operation.stage == .ok)
      }
    }
    return changes
  }
}

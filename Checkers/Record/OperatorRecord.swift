package import Harness
package import Operations

/// An operator's action on one queue, with its outcome.
package struct OperatorRecord: Sendable {
  package let action: OperatorAction
  package let invokedAt: Int64
  /// `.max` while it is pending.
  package internal(set) var endedAt = Int64.max
  package internal(set) var stage = ChurnOperation.Stage.invoke
  /// The number of messages that an answered purge removed.
  package internal(set) var removed: Int?
}

extension RecordBuilder {
  /// A queue has one operator, who does one thing at a time.
  mutating func take(
    _ operation: ChurnOperation, _ operated: OperatorOperation, on queue: Int
  ) throws(CheckerFailure) {
    guard operated.version == 1 else {
      throw CheckerFailure("an operator's action has the unknown version \(operated.version)")
    }
    guard operation.stage != .invoke else {
      return record.queues[queue].operations.append(
        OperatorRecord(action: operated.action, invokedAt: now))
    }
    guard var last = record.queues[queue].operations.popLast(), last.stage == .invoke,
      last.action == operated.action
    else { throw CheckerFailure("an operator's \(operated.action.name) ends before it is invoked") }
    (last.endedAt, last.stage, last.removed) = (now, operation.stage, operation.message)
    record.queues[queue].operations.append(last)
  }
}

extension HistoryRecord {
  /// The plan of a queue that has behaviours; nil for any other.
  package func planWithUsage(of queue: Int) -> (queue: QueuePlan, usage: QueueUsage)? {
    guard let plans = criteria.liveness?.queues, plans.indices.contains(queue),
      plans[queue].id == queues[queue].id, let usage = plans[queue].usage
    else { return nil }
    return (plans[queue], usage)
  }
}

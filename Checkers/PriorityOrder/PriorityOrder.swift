import Environment
import Features
package import Harness
import Operations
package import Record

/// Checks the order of first deliveries from a queue whose messages have priorities.
///
/// At one consumer, a message that was confirmed before another was published must come first if
/// both are of one level. Where levels are strict, it must also come before any message of a lower
/// level that was sent after its confirm.
package enum PriorityOrder: RecordChecker {
  package static let name = "priority-order"
  package static let guarantees: [Guarantee] = [.priorityOrder]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let queues = UsedQueue.all(in: record, shared).filter { $0.usage.marks.priorities > 1 }
    return CheckerReport(findings: queues.map { finding(of: $0, shared) }, measures: [])
  }

  private static func finding(of queue: UsedQueue, _ shared: Analyses) -> Finding {
    // A quorum queue has no levels before RabbitMQ 4.0. Up to 4.2 it has two, and serves the lower
    // one after every two messages of the higher.
    let isQuorum = queue.plan.kind == .quorum
    let hasLevels = !isQuorum || queue.release?.has(.quorumPriorities) == true
    let hasTwoLevels = isQuorum && queue.release?.has(.twoQuorumPriorities) == true
    func level(of message: MessageRecord) -> Int {
      let priority = queue.usage.marks.priority(of: message.message) ?? 0
      if hasTwoLevels { return priority == MessageMarks.highestPriority ? 1 : 0 }
      return hasLevels ? Int(priority) : 0
    }
    var (log, pairs) = (queue.makeLog(), 0)
    // By session and level: the delivered message that was published last, and the latest send.
    var newest: [Int32: [(message: MessageRecord, sentAt: Int64)?]] = [:]
    let levels = Int(MessageMarks.highestPriority) + 1
    for (hold, message) in queue.firstDeliveries {
      let own = level(of: message)
      var seen = newest[hold.session] ?? Array(repeating: nil, count: levels)
      let lower = hasTwoLevels ? [] : seen[..<own].compactMap(\.self)
      if seen[own] != nil || !lower.isEmpty,
        queue.isCalm(from: message.invokedAt, to: hold.receivedAt)
      {
        pairs += 1
        var problem: String?
        if let other = seen[own]?.message, other.invokedAt > message.confirmedAt {
          problem = "overtaken by \(other.message), which was published later at the same level"
        } else if lower.contains(where: { $0.sentAt > message.confirmedAt }) {
          problem = "behind a message of a lower priority that was sent after its confirm"
        }
        if let problem {
          log.add(queue.record.witness(of: hold, since: message.confirmedAt, "\(problem)"))
        }
      }
      let last = seen[own] ?? (message, .min)
      seen[own] = (
        last.message.invokedAt < message.invokedAt ? message : last.message,
        max(last.sentAt, message.invokedAt, queue.record.sent(hold))
      )
      newest[hold.session] = seen
    }
    return queue.finding(.priorityOrder, log, over: Exercise(.orderedPairs, pairs), shared)
  }
}

import Environment
package import Harness
import Operations
package import Record

/// Checks that a purge removes every ready message, and a delete every message.
///
/// A delivery violates it if its message was confirmed before the removal was invoked, and it was
/// definitely sent after the removal was answered. A purge leaves unacked messages, so only first
/// deliveries count there. Classic and mirrored queues may bring messages back in a failure.
package enum FinalRemoval: RecordChecker {
  package static let name = "final-removal"
  package static let guarantees: [Guarantee] = [.finalRemoval]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    let queues = UsedQueue.all(in: record, shared).filter(\.usage.isEmptied)
    return CheckerReport(findings: queues.map { finding(of: $0, shared) }, measures: [])
  }

  private static func finding(of queue: UsedQueue, _ shared: Analyses) -> Finding {
    let record = queue.record
    let removals = queue.recorded.operations.filter {
      $0.stage == .ok && ($0.action == .purge || $0.action == .delete)
    }
    var (log, judged) = (queue.makeLog(), 0)
    for hold in queue.recorded.holds.map({ record.holds[Int($0)] })
    where hold.message >= 0 && hold.receivedAt > removals.first?.endedAt ?? .max {
      let message = record.messages[Int(hold.message)]
      guard queue.plan.kind == .quorum || queue.isCalm(from: message.invokedAt, to: hold.receivedAt)
      else { continue }
      judged += 1
      let isFirst = hold.previous < 0 && !hold.isFlagged
      let removal = removals.first {
        message.confirmedAt < $0.invokedAt && $0.endedAt < record.sent(hold)
          && (isFirst || $0.action == .delete)
      }
      guard let removal else { continue }
      let problem =
        "although it was confirmed before the \(removal.action.name) that was answered at "
        + removal.endedAt.instant.text
      log.add(record.witness(of: hold, since: removal.invokedAt, "\(problem)"))
    }
    return queue.finding(.finalRemoval, log, over: Exercise(.deliveries, judged), shared)
  }
}

import Environment
package import Harness
import Operations
package import Record

/// Checks that a purge removes every ready message, and a delete every message.
///
/// A delivery violates it if its message was confirmed before the removal was invoked, and it was
/// definitely sent after the removal was answered. A purge leaves unacked messages, so a
/// redelivery counts there only if its message had been requeued. Classic and mirrored queues may
/// bring messages back in a failure.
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
    let late = Dictionary(record.lateConfirms.map { ($0.message, $0.at.nanoseconds) }) { $1 }
    let passOvers = PassOvers(in: queue.place, of: record, disturbances: queue.disturbances)
    /// Since when the message of a delivery had definitely been ready, if it was confirmed by then.
    func readySince(_ hold: Hold) -> Int64 {
      if hold.isFirst { return .min }
      guard hold.previous >= 0, case let earlier = record.holds[Int(hold.previous)],
        earlier.end == .requeued, queue.isCalm(from: earlier.receivedAt, to: hold.receivedAt),
        passOvers.interruptions(from: earlier.endedAt, to: hold.receivedAt) == 0
      else { return .max }
      return earlier.endedAt + FaultEffects.transit.nanoseconds
    }
    var (log, judged) = (queue.makeLog(), 0)
    for hold in queue.recorded.holds.map({ record.holds[Int($0)] })
    where hold.message >= 0 && hold.receivedAt > removals.first?.endedAt ?? .max {
      let message = record.messages[Int(hold.message)]
      guard queue.plan.kind == .quorum || queue.isCalm(from: message.invokedAt, to: hold.receivedAt)
      else { continue }
      judged += 1
      let confirmedAt = late[message.message] ?? message.confirmedAt
      let removal = removals.first {
        confirmedAt < $0.invokedAt && $0.endedAt < record.sent(hold)
          && ($0.action == .delete || readySince(hold) < $0.invokedAt)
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

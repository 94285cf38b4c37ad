import Environment
package import Harness
import Operations
package import Record

/// Checks each queue against `QueueSpecification`; docs/reference/guarantees.md has the
/// assumptions. A history whose dequeues need no ack goes to `AcklessCheck` instead.
package enum LinearizableQueueChecker: RecordChecker {
  package static let name = "linearizable-queue"
  package static let guarantees: [Guarantee] = [.linearizableFIFO, .linearizableBag]

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    var report = CheckerReport(findings: [], measures: [])
    let (results, ledgers) = (shared.specification(), try? shared.ledger())
    for (place, queue) in record.header.queues.enumerated() where !queue.isStream {
      guard let result = results[place] else {
        let judgement = Judgement.notExercised(record.index.lettersReason(queue) ?? "")
        report.findings += guarantees.map {
          Finding(
            guarantee: $0, queue: queue.id, judgement: judgement,
            exercises: [Exercise(.deliveries, 0)])
        }
        continue
      }
      var own = result.report(by: shared.vacuity, under: record.criteria.rules)
      for number in own.findings.indices
      where own.findings[number].judgement == .held && ledgers?[place].lostMessages.isEmpty == false
      {
        own.findings[number].judgement = .unknown(
          "messages were lost, either in the queue or as its dead letters")
      }
      report.findings += own.findings
      report.measures += own.measures
    }
    return report
  }
}

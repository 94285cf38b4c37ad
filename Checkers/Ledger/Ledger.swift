import Environment
package import Harness
package import Operations
package import Record

/// Gives every message one outcome, and checks its deliveries for duplicates and order.
/// docs/reference/guarantees.md has the definitions.
///
/// - A take is a dequeue without an ack. With M messages missing and K indeterminate takes, M - K
///   are lost; after an indeterminate drain, none is. An indeterminate get explains no loss,
///   because its message is requeued, unless a multiple ack may have covered it.
/// - If all nodes are healthy and none knows the queue, its messages count as gone. A later
///   delivery of an outstanding message refutes a confirmation of emptiness.
/// - A dead letter is a new message in its new queue. Dead-letter queues form a chain, which must
///   be confirmed empty in order; cycles are not checked. A dead letter may be moved twice, so its
///   duplicates are violations only if no failure explains them.
package enum Ledger: RecordChecker {
  package static let name = "ledger"
  package static let guarantees: [Guarantee] = [
    .atLeastOnce, .deadLetters, .integrity, .flaggedRedelivery, .noResurrection, .exclusiveHold,
    .channelOrder,
  ]

  package static func replays(_ header: HistoryHeader, criteria: Criteria) -> Bool {
    criteria.datesLosses && !criteria.rules.mirroredLossesNeedCause
  }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) throws(CheckerFailure)
    -> CheckerReport
  {
    let ledgers = try shared.ledger()
    // The specification also shows resurrections and reorderings, which need a redelivery.
    let hasRedelivery = ledgers.contains {
      $0.totals.repeats + $0.totals.flaggedFirstDeliveries > 0
    }
    let specified = hasRedelivery && record.needsSpecification ? shared.specification() : nil
    let reach = FailureReach(record.faults)
    var report = CheckerReport(findings: [], measures: [])
    for (place, ledger) in ledgers.enumerated() {
      let found = LedgerFindings(
        of: place, ledger, specified?[place], in: record, vacuity: shared.vacuity, reach: reach)
      report.findings += found.findings
      report.measures += found.totals.measures
      report.totals.append(found.totals)
      report.accounts.append(ledger.account)
    }
    return report
  }
}

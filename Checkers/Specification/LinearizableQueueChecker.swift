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
    let forbidden = Dictionary(grouping: forbiddenFindings(in: record, shared), by: \.queue)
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
      own.findings = own.findings.map { $0.answering(for: forbidden[queue.id] ?? []) }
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

  /// The violations that other checkers find, and that no history of the specification has. A
  /// failure may release messages that a consumer still holds, so holds count only outside one.
  private static func forbiddenFindings(in record: HistoryRecord, _ shared: Analyses) -> [Finding] {
    guard record.criteria.rules.specificationCoversFindings else { return [] }
    var findings = (try? shared.report(of: Ledger.self).findings) ?? []
    if record.queues.contains(where: { !$0.empties.isEmpty })
      || record.holds.contains(where: { $0.previous >= 0 })
    {
      findings += (try? shared.report(of: Redelivery.self).findings) ?? []
    }
    let always: [Guarantee] = [
      .integrity, .flaggedRedelivery, .noResurrection, .channelOrder, .feasibleChains,
      .emptyWhileReady,
    ]
    return findings.filter { finding in
      finding.judgement == .violated
        && (always.contains(finding.guarantee)
          || finding.guarantee == .exclusiveHold
            && finding.witnesses.contains(where: \.isOutsideFailures))
    }
  }
}

extension Finding {
  /// Violated by the first of `others` that it covers, unless it is violated anyway.
  fileprivate func answering(for others: [Finding]) -> Finding {
    guard judgement != .violated,
      let other = others.first(where: {
        guarantee == .linearizableFIFO || $0.guarantee != .channelOrder
      })
    else { return self }
    var finding = Finding(
      guarantee: guarantee, queue: queue, judgement: .violated, violations: other.violations,
      witnesses: other.witnesses, exercises: exercises)
    for place in finding.witnesses.indices { finding.witnesses[place].restates = [other.guarantee] }
    return finding
  }
}

import Environment
package import Harness
import Operations
package import Record

/// Finds the sessions that the broker closed with an internal error while no fault reached them.
package struct InternalErrors: RecordChecker {
  package static let name = "internal-errors"
  package static let guarantees: [Guarantee] = [.noInternalErrors]
  /// AMQP's INTERNAL_ERROR. The other codes answer a request, or follow an operator's action.
  private static let replyCode = 541

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    guard record.criteria.rules.countsInternalErrors else {
      return CheckerReport(findings: [], measures: [])
    }
    let reach = FailureReach(record.faults)
    var logs = record.queues.map { _ in ViolationLog(limit: record.criteria.witnessLimit) }
    var waits: [Int32: Int64]?
    for event in record.timeline.map(\.event) {
      guard case .sessionLost(let id, let reason) = event.event, let close = BrokerClose(reason),
        close.code == replyCode, case let session = record.sessions[Int(id.rawValue)],
        session.isLost,
        let owner = session.owner,
        let client = record.header.clients.first(where: { $0.id == owner.client }),
        let place = record.header.queues.firstIndex(where: { $0.id == client.queue })
      else { continue }
      let queue = record.header.queues[place]
      // A request that a fault left unanswered can end in an error long after that fault.
      waits = waits ?? unansweredRequests(in: record)
      let request = waits?[Int32(id.rawValue)] ?? .max
      let since = min(request, session.confirms.unanswered.first?.writtenAt ?? .max).instant
      if reach.mayFailRequest(to: queue, from: owner.node, in: min(since, event.at)...event.at) {
        continue
      }
      var witness = Witness(
        from: event.at, to: event.at,
        text: "the broker closed \(record.name(ofSession: Int32(id.rawValue))) of \(queue.name) at "
          + "\(event.at.text) with \(close.text)")
      (witness.isOutsideFailures, witness.client) = (true, client.id)
      logs[place].add(witness)
    }
    let findings = record.queues.indices.map { place in
      let count = record.messageCount(of: place)
      return shared.vacuity.finding(
        .noInternalErrors, of: record.queues[place].id, logs[place], confirmed: count,
        exercises: [Exercise(.confirmedMessages, count)])
    }
    return CheckerReport(findings: findings, measures: [])
  }

  /// By session: when it invoked its first request that got no answer.
  private static func unansweredRequests(in record: HistoryRecord) -> [Int32: Int64] {
    Dictionary(
      record.requests.lazy.filter(\.isIndeterminate).map { ($0.session, $0.invokedAt) },
      uniquingKeysWith: min)
  }
}

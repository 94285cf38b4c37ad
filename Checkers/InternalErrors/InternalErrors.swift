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

  /// The most time between the ends of two channels of one connection.
  private static let simultaneity = Duration.milliseconds(10)

  private struct Failure {
    let session: Int32
    let client: ClientID
    let node: NodeID
    /// The index of the client's queue.
    let place: Int
    let close: BrokerClose
    let endsConnection: Bool
    let at: Instant

    /// A history does not say which sessions share a connection.
    func mayShareConnection(with other: Failure) -> Bool {
      endsConnection && other.endsConnection && close.text == other.close.text && node == other.node
        && max(at - other.at, other.at - at) <= InternalErrors.simultaneity
    }
  }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) -> CheckerReport {
    guard record.criteria.rules.countsInternalErrors else {
      return CheckerReport(findings: [], measures: [])
    }
    let reach = FailureReach(record.faults)
    let failures = failures(in: record)
    let reaches = failures.isEmpty ? [] : record.header.queues.map { reach.narrowed(to: $0.id) }
    let waits = failures.isEmpty ? [:] : unansweredRequests(in: record)
    let excused = failures.filter { failure in
      // A request that a fault left unanswered can end in an error long after that fault.
      let publish = record.sessions[Int(failure.session)].confirms.unanswered.first?.writtenAt
      let since = min(waits[failure.session] ?? .max, publish ?? .max).instant
      return reaches[failure.place].mayFailRequest(
        to: record.header.queues[failure.place], from: failure.node,
        in: min(since, failure.at)...failure.at)
    }
    var logs = record.queues.map { _ in ViolationLog(limit: record.criteria.witnessLimit) }
    for failure in failures
    where !excused.contains(where: {
      $0.session == failure.session || $0.mayShareConnection(with: failure)
    }) {
      let queue = record.header.queues[failure.place]
      var witness = Witness(
        from: failure.at, to: failure.at,
        text: "the broker closed \(record.name(ofSession: failure.session)) of \(queue.name) at "
          + "\(failure.at.text) with \(failure.close.text)")
      (witness.isOutsideFailures, witness.client) = (true, failure.client)
      logs[failure.place].add(witness)
    }
    let findings = record.queues.indices.map { place in
      let count = record.messageCount(of: place)
      return shared.vacuity.finding(
        .noInternalErrors, of: record.queues[place].id, logs[place], confirmed: count,
        exercises: [Exercise(.confirmedMessages, count)])
    }
    return CheckerReport(findings: findings, measures: [])
  }

  private static func failures(in record: HistoryRecord) -> [Failure] {
    record.timeline.map(\.event).compactMap { event in
      guard case .sessionLost(let id, let reason) = event.event, let close = BrokerClose(reason),
        close.code == replyCode, case let session = record.sessions[Int(id.rawValue)],
        session.isLost, let owner = session.owner,
        let client = record.header.clients.first(where: { $0.id == owner.client }),
        let place = record.header.queues.firstIndex(where: { $0.id == client.queue })
      else { return nil }
      return Failure(
        session: Int32(id.rawValue), client: client.id, node: owner.node, place: place,
        close: close, endsConnection: BrokerClose.endsConnection(reason), at: event.at)
    }
  }

  /// By session: when it invoked its first request that got no answer.
  private static func unansweredRequests(in record: HistoryRecord) -> [Int32: Int64] {
    Dictionary(
      record.requests.lazy.filter(\.isIndeterminate).map { ($0.session, $0.invokedAt) },
      uniquingKeysWith: min)
  }
}

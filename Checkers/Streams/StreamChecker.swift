import Environment
package import Harness
package import Operations

/// Checks the contents of streams against what was published. It takes linear time.
///
/// A message published in the drain is an end marker. A reader that starts in the drain and reaches
/// a marker has read its replica's whole log, so a message that it lacks is lost, even if others
/// have read it. Offsets may have gaps, because RabbitMQ stores its own records in the log.
package struct StreamChecker: AccountingChecker {
  package static let name = "stream-log"
  package static let guarantees = Guarantee.ofStreamContents

  private struct Publish: Sendable {
    var stream: Int
    var place: Int
  }

  private let index: HistoryIndex
  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var logs: [StreamLog] = []
  /// By the place of a queue in the header: its index in `logs`.
  private var streams: [Int?] = []
  private var publishes = OperationWindow<Publish?>()
  private var sessions: [SessionOpening?] = []
  private var drainBegan: Instant?
  private var isDraining: Bool { drainBegan != nil }
  private var resendCauses: FaultView
  private var resends: Resends?
  private var nodes: [NodeID]

  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    self.criteria = criteria
    vacuity = VacuityGuard(criteria: criteria)
    nodes = header.nodes
    resendCauses = FaultModels(header: header, criteria: criteria).streamWriters
    if criteria.allowances.contains(where: \.resendsUnconfirmed) { resends = Resends() }
    for queue in header.queues {
      streams.append(queue.isStream ? logs.count : nil)
      if queue.isStream {
        logs.append(StreamLog(queue.id, clients: index.clientBound, criteria: criteria))
      }
    }
  }

  package mutating func observe(_ events: Span<TimedEvent>) throws(CheckerFailure) {
    if logs.isEmpty { return }
    for place in events.indices { try observe(events[place]) }
  }

  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    resendCauses.observe(event)
    if !isDraining { resends?.observe(event.event) }
    switch event.event {
    case .invoked(let invocation):
      let publish = try invoke(invocation, at: event.at)
      try publishes.open(invocation.operation, publish)
    case .written(let written):
      guard let publish = publishes[written.operation] ?? nil else { return }
      logs[publish.stream].messages[publish.place].session = written.session
    case .completed(let operation, let outcome):
      guard let publish = try publishes.close(operation),
        !isDraining || criteria.rules.keepsAccount
      else { return }
      logs[publish.stream].complete(publish.place, outcome, at: event.at)
    case .delivered(let delivery):
      guard let stream = streams[try index.place(of: delivery.queue)] else { return }
      let number = Int(delivery.receipt.session.rawValue)
      guard number < sessions.count, let session = sessions[number] else {
        throw CheckerFailure("session \(number) reads a stream but was never opened")
      }
      try logs[stream].read(delivery.receipt, by: session, at: event.at)
    case .sessionOpened(let opening) where index.lists(opening.client):
      let number = try sessions.place(of: opening.session, adding: nil)
      sessions[number] = opening
    case .fault(let fault) where FaultKind(rawValue: fault.name)?.isPermanent == true:
      nodes.removeAll(where: fault.nodes.contains)
    case .fault(let fault) where fault.completesPowerLoss:
      for stream in logs.indices { logs[stream].powerLosses.append(event.at) }
    case .phase(.drain): drainBegan = event.at
    default: break
    }
  }

  private mutating func invoke(_ invocation: Invocation, at now: Instant) throws(CheckerFailure)
    -> Publish?
  {
    guard let stream = streams[try index.place(of: invocation.queue)] else { return nil }
    switch invocation.action {
    case .publish(let message) where index.lists(message.client):
      return Publish(
        stream: stream, place: try logs[stream].publish(message, isMarker: isDraining, at: now))
    case .consume where index.lists(invocation.client):
      logs[stream].attach(invocation.client, isDraining: isDraining)
    case .cancel: break
    default: throw CheckerFailure("operation \(invocation.operation) is not possible on a stream")
    }
    return nil
  }

  package mutating func confirm(late confirms: [LateConfirm]) {
    for late in confirms {
      guard let stream = (try? index.place(of: late.queue)).flatMap({ streams[$0] }),
        let place = logs[stream].pages.place(of: late.message)
      else { continue }
      logs[stream].complete(place, .ok(.confirmed), at: late.at)
    }
  }

  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    var report = CheckerReport(findings: [], measures: [])
    for log in logs {
      let audit = StreamAudit(
        log, resends: resends, causes: resendCauses, drainBegan: drainBegan, criteria: criteria)
      try audit.totals.reconcile()
      report.findings += audit.findings(vacuity, nodes: nodes)
      report.measures += audit.totals.measures
      report.totals.append(audit.totals)
      report.accounts.append(audit.account)
    }
    return report
  }
}

extension FaultEvent {
  /// Whether its nodes may have lost their unsynced data by now.
  package var completesPowerLoss: Bool {
    name == FaultKind.powerLoss.rawValue && [.proved, .unproved, .superseded].contains(stage)
  }
}

import Environment
package import Harness
package import Operations
package import Record

/// Checks the contents of streams against what was published. It takes linear time.
///
/// A message published in the drain is an end marker. A reader that starts in the drain and reaches
/// a marker has read its replica's whole log, so a message that it lacks is lost, even if others
/// have read it. Offsets may have gaps, because RabbitMQ stores its own records in the log.
package struct StreamChecker: RecordChecker {
  package static let name = "stream-log"
  package static let guarantees = Guarantee.ofStreamContents

  private let record: HistoryRecord
  /// By queue; nil unless it is a stream.
  private var logs: [StreamLog?]
  /// By queue: how many of its deliveries were read.
  private var reads: [Int]
  private var nodes: [NodeID]
  private var drainBegan: Instant?
  /// The first message that was published in the drain.
  private var firstMarker = Int32.max

  package static func replays(_ header: HistoryHeader, criteria: Criteria) -> Bool {
    header.queues.contains(where: \.isStream)
  }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) throws(CheckerFailure)
    -> CheckerReport
  {
    var report = CheckerReport(findings: [], measures: [])
    guard replays(record.header, criteria: record.criteria) else { return report }
    let logs = record.header.queues.map {
      $0.isStream
        ? StreamLog($0.id, clients: record.index.clientBound, criteria: record.criteria) : nil
    }
    var checker = StreamChecker(
      record: record, logs: logs, reads: logs.map { _ in 0 }, nodes: record.header.nodes)
    try record.replay { step, row, now throws(CheckerFailure) in
      try checker.take(step, row, at: now)
    }
    for late in record.lateConfirms {
      checker.complete(
        late.message, in: try record.index.place(of: late.queue), .ok(.confirmed), late.at)
    }
    let causes = shared.models.streamWriters.after(record)
    for case (let place, let log?) in checker.logs.enumerated() {
      let audit = StreamAudit(
        log,
        resends: { record.countResends(to: place, before: checker.firstMarker, isReceived: $0) },
        causes: causes, drainBegan: checker.drainBegan, criteria: record.criteria)
      try audit.totals.reconcile()
      report.findings += audit.findings(shared.vacuity, nodes: checker.nodes)
      report.measures += audit.totals.measures
      report.totals.append(audit.totals)
      report.accounts.append(audit.account)
    }
    return report
  }

  private mutating func take(
    _ step: HistoryRecord.Step, _ row: Int32, at now: Instant
  ) throws(CheckerFailure) {
    let isDraining = drainBegan != nil
    switch step {
    case .published:
      let message = record.messages[Int(row)]
      if isDraining { firstMarker = min(firstMarker, row) }
      try logs[Int(message.queue)]?.publish(message, isMarker: isDraining, at: now)
    case .completed where !isDraining || record.criteria.rules.keepsAccount:
      let message = record.messages[Int(row)]
      guard message.isConfirmed || message.hasFailed else { return }
      let failure: Failure = message.outcome == .returned ? .returned : .notWritten
      let outcome: Outcome = message.isConfirmed ? .ok(.confirmed) : .fail(failure)
      complete(message.message, in: Int(message.queue), outcome, now)
    case .requested:
      let request = record.requests[Int(row)]
      let client = ClientID(UInt32(request.client))
      guard logs[Int(request.queue)] != nil, request.kind != .cancel else { return }
      guard request.kind == .consume, record.index.lists(client) else {
        throw CheckerFailure("operation \(request.operation) is not possible on a stream")
      }
      logs[Int(request.queue)]?.attach(client, isDraining: isDraining)
    case .delivered: try read(row, at: now)
    case .timeline: observe(record.timeline[Int(row)].event)
    default: break
    }
  }

  private mutating func complete(
    _ message: MessageID, in queue: Int, _ outcome: Outcome, _ at: Instant
  ) {
    guard let place = logs[queue]?.pages.place(of: message) else { return }
    logs[queue]?.complete(place, outcome, at: at)
  }

  private mutating func read(_ number: Int32, at now: Instant) throws(CheckerFailure) {
    let hold = record.holds[Int(number)]
    let queue = Int(hold.queue)
    guard logs[queue] != nil else { return }
    guard let session = record.sessions[Int(hold.session)].owner, record.index.lists(session.client)
    else { throw CheckerFailure("session \(hold.session) reads a stream but was never opened") }
    var receipt = Receipt(
      session: session.session, tag: hold.tag, message: record.messageID(of: number),
      redelivered: hold.isFlagged, defects: hold.defects)
    receipt.position = record.queues[queue].offsets[reads[queue]]
    reads[queue] += 1
    try logs[queue]?.read(receipt, by: session, at: now)
  }

  private mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .fault(let fault) where FaultKind(rawValue: fault.name)?.isPermanent == true:
      nodes.removeAll(where: fault.nodes.contains)
    case .fault(let fault) where fault.completesPowerLoss:
      for place in logs.indices { logs[place]?.powerLosses.append(event.at) }
    case .phase(.drain): drainBegan = event.at
    default: break
    }
  }
}

extension FaultEvent {
  /// Whether its nodes may have lost their unsynced data by now.
  package var completesPowerLoss: Bool {
    name == FaultKind.powerLoss.rawValue && [.proved, .unproved, .superseded].contains(stage)
  }
}

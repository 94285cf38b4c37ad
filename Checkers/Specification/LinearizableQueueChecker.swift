import Environment
package import Harness
package import Operations

/// Checks each queue against `QueueSpecification`; docs/reference/guarantees.md has the
/// assumptions.
///
/// A history whose dequeues need no ack, as Jepsen's, has no sessions or flags to reason about, and
/// goes to `PolledQueueChecker` instead.
package struct LinearizableQueueChecker: Checker {
  package static let name = "linearizable-queue"
  package static let guarantees: [Guarantee] = [.linearizableFIFO, .linearizableBag]

  /// After so many dequeues without an ack, and no other, the log is no longer kept.
  private static let decidingTakes = 1_000

  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var faults: FaultEffectTracker
  private var drops: PossibleDrops
  private var log: DeliveryLog
  /// Nil once a client has asked for a message that needs an ack.
  private var withoutAcks: PolledQueueChecker?
  /// Whether `withoutAcks` has the history to itself.
  private var isWithoutAcks: Bool
  private var hasAcks = false
  private var takes = 0
  private var isAttached = false
  private var losses: [QueueID: [MessageID]] = [:]
  private var additions: [Finding] = []
  /// Set if `adopt` will provide the log, which saves recording it twice.
  package var borrowsLog = false

  package init(header: HistoryHeader, criteria: Criteria) {
    self.criteria = criteria
    vacuity = VacuityGuard(criteria: criteria)
    faults = FaultEffectTracker(header: header, plan: criteria.liveness)
    drops = PossibleDrops(header: header, criteria: criteria)
    log = DeliveryLog(header: header)
    withoutAcks = PolledQueueChecker(header: header, criteria: criteria)
    isWithoutAcks = SystemLabel(header.system).isImported
  }

  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    if !hasAcks { try choose(by: event) }
    if isWithoutAcks { return }
    vacuity.observe(event.event)
    drops.observe(event)
    faults.observe(event)
    if case .broker(let seen) = event.event, seen.passive != nil { isAttached = true }
    if !borrowsLog { try log.observe(event) }
  }

  package mutating func observe(_ events: Span<TimedEvent>) throws(CheckerFailure) {
    if isWithoutAcks {
      try withoutAcks?.observe(events)
      return
    }
    let skipsTraffic = hasAcks && !drops.isNeeded
    for place in events.indices {
      switch events[place].event {
      case .invoked, .written, .completed, .delivered, .settled, .answered:
        if !skipsTraffic { fallthrough }
        if !borrowsLog { try log.observe(events[place]) }
      default: try observe(events[place])
      }
    }
  }

  /// The first dequeues decide which check applies.
  private mutating func choose(by event: TimedEvent) throws(CheckerFailure) {
    try withoutAcks?.observe(event)
    if isWithoutAcks { return }
    if case .delivered = event.event { (hasAcks, withoutAcks) = (true, nil) }
    guard case .invoked(let invocation) = event.event else { return }
    switch invocation.action {
    case .take, .drain:
      takes += 1
      isWithoutAcks = takes == Self.decidingTakes
    case .get, .consume, .cancel: (hasAcks, withoutAcks) = (true, nil)
    case .publish: break
    }
  }

  /// Takes the log of a checker that has observed the same history.
  package mutating func adopt(logOf redelivery: Redelivery) {
    if !isWithoutAcks { log = redelivery.log }
  }

  /// Takes the losses from the ledger, which also knows late confirms and what policies explain.
  package mutating func adopt(lossesOf accounts: [QueueAccount]) {
    for account in accounts {
      losses[account.queue] = account.missing.filter { $0.placement == .lost }.map(\.message)
    }
  }

  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    if let report = try withoutAcks?.conclude() { return report }
    // The checker that lent the log still has to finish it.
    var log = log
    self.log = DeliveryLog(header: log.index.header)
    try log.finish()
    let (header, index) = (log.index.header, ConsumerIndex(log))
    let reach = FailureReach(faults, adding: unseenStops(in: log))
    var starts = [Int64](repeating: .min, count: log.deliveries.count)
    var report = CheckerReport(findings: [], measures: [])
    for (place, queue) in header.queues.enumerated() where !queue.isStream {
      if log.index.receivesDeadLetters(queue.id), let reason = log.index.lettersReason(queue) {
        report.findings += Self.guarantees.map {
          Finding(
            guarantee: $0, queue: queue.id, judgement: .notExercised(reason),
            exercises: [Exercise(.deliveries, 0)])
        }
        continue
      }
      let failures = QueueFailures(
        of: queue, in: reach, netTick: criteria.cluster(of: header).netTick,
        consumerTimeout: criteria.consumerTimeouts[queue.id])
      let mayDrop = queue.deadLetters != nil || drops.reason(for: queue.id) != nil
      // A dead letter may have been lost after it had left the queue.
      let lost = queue.deadLetters == nil ? losses[queue.id]?.compactMap(log.table.value) : nil
      let result = SpecificationResult(
        RecordedQueue(of: place, in: log, index: index, failures: failures, mayDrop: mayDrop),
        queue,
        lost: lost, witnessLimit: criteria.witnessLimit, starts: &starts)
      var own = result.report(by: vacuity, under: criteria.rules)
      for number in own.findings.indices
      where own.findings[number].judgement == .held && losses[queue.id]?.isEmpty == false {
        own.findings[number].judgement = .unknown(
          "messages were lost, either in the queue or as its dead letters")
      }
      report.findings += own.findings
      report.measures += own.measures
      for (guarantee, found) in [
        (Guarantee.noResurrection, result.resurrections),
        (.channelOrder, result.flaggedReorderings),
      ] where found.count > 0 {
        additions.append(
          vacuity.finding(guarantee, of: queue.id, found, confirmed: 0, exercises: []))
      }
    }
    return report
  }

  /// Adds the violations of the ledger's guarantees that only the specification shows; called
  /// after `conclude`.
  package func amend(_ ledger: inout CheckerReport) {
    for var addition in additions {
      guard
        let place = ledger.findings.firstIndex(where: {
          $0.queue == addition.queue && $0.guarantee == addition.guarantee
        }),
        ledger.findings[place].judgement != .violated
      else { continue }
      addition.exercises = ledger.findings[place].exercises
      ledger.findings[place] = addition
      guard addition.guarantee == .channelOrder,
        let totals = ledger.totals.firstIndex(where: { $0.queue == addition.queue })
      else { continue }
      ledger.totals[totals][.outOfOrder].messages = addition.violations
      ledger.totals[totals][.outOfOrder].deliveries = addition.violations
      ledger.measures = ledger.totals.flatMap(\.measures)
    }
  }

  /// On an attached cluster without polls, a lost session may be the only sign of a failed node.
  private func unseenStops(in log: DeliveryLog) -> [Incident] {
    guard isAttached, !faults.isPolled else { return [] }
    return log.sessions.compactMap(\.lostAt).map(Instant.init(nanoseconds:)).map { lostAt in
      var stop = Incident(.nodeStopped, from: lostAt.earlier(by: QueueDrops.heartbeatTimeout))
      stop.settled = lostAt + QueueDrops.heartbeatTimeout
      return stop
    }
  }
}

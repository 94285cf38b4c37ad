import Environment
package import Harness
package import Operations

/// Checks that clients of healthy nodes get confirms and deliveries within a deadline, after a
/// fault and while a minority of the nodes is down.
///
/// It needs the plan and the polls of the nodes. O(n), plus one pass over the clients per second of
/// the history. Definitions are in docs/checkers.md.
package struct ProgressChecker: Checker {
  /// The name on the command line.
  package static let name = "progress"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.progress]

  private let header: HistoryHeader
  private let criteria: Criteria
  private var vacuity: VacuityGuard
  private var monitor: ProgressMonitor?
  private var lag = HarnessLag()

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    self.header = header
    self.criteria = criteria
    vacuity = VacuityGuard(criteria: criteria)
    monitor = criteria.liveness.flatMap { ProgressMonitor($0, header: header) }
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    if case .watched(let watch) = event.event { lag.observe(watch, at: event.at) }
    try monitor?.observe(event)
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    guard let monitor, let deadline = criteria.liveness?.progressDeadline else {
      let judgement = Judgement.notExercised("the plan of the run is not known")
      return CheckerReport(
        findings: header.queues.map {
          Finding(guarantee: .progress, queue: $0.id, judgement: judgement)
        }, measures: [])
    }
    let byQueue = Dictionary(grouping: monitor.stalls, by: \.queue)
    let findings = monitor.queues.enumerated().map { place, queue in
      finding(
        of: queue, byQueue[place] ?? [], isPolled: monitor.condition.isPolled, deadline: deadline)
    }
    return CheckerReport(findings: findings, measures: [])
  }

  private func finding(
    of queue: QueueProgress, _ stalls: [ProgressMonitor.Stall], isPolled: Bool, deadline: Duration
  ) -> Finding {
    var log = ViolationLog(limit: criteria.witnessLimit)
    var doubt: String?
    for stall in stalls {
      let (from, to) = (stall.witness.from, stall.witness.to)
      if let late = lag.doubt(from: from, to: to, unseen: deadline / 4, ignoring: deadline / 4) {
        doubt = "a client made no progress, but \(late)"
      } else if stall.mayBeAlarm {
        doubt = "no publisher got a confirm, but a resource alarm may have blocked them"
      } else {
        log.add(stall.witness)
      }
    }
    var untested: String?
    if !isPolled {
      untested = "the nodes were not polled"
    } else if !queue.isTested, doubt == nil {
      untested =
        "after the last fault the load did not run for \(deadline.roundedText) in a stable "
        + "cluster in which the queue promises progress"
    }
    return vacuity.finding(
      .progress, of: queue.plan.id, log, confirmed: queue.confirmed,
      exercises: [
        Exercise(.confirmedMessages, queue.confirmed), Exercise(.deliveries, queue.deliveries),
      ], untested: untested, doubt: doubt)
  }
}

import Environment
package import Harness
package import Operations
package import Record

/// Checks that clients of healthy nodes get confirms and deliveries within a deadline, after a
/// fault and while a minority of the nodes is down.
///
/// It needs the plan and the polls of the nodes. O(n), plus one pass over the clients per second of
/// the history. Definitions are in docs/reference/guarantees.md.
///
/// The symptoms, each for a whole deadline:
///
/// - No confirms: a publisher failed at least three times and got no confirm in any of its
///   sessions. Nacks count as progress if its own queue has `reject-publish`.
/// - A quorum queue answered later publishes on the same open channel, but not this one.
/// - A starved consumer holds nothing, while others got at least 100 messages and 10 per consumer,
///   or 50 more without a backlog.
/// - No deliveries: nobody gets any of 10 newly confirmed messages, or of those counted as ready.
///   Only this applies with a single active consumer, while all nodes are healthy and nobody holds
///   a message.
///
/// A quorum queue has to work even if Mnesia stays partitioned, but with a node down only if that
/// cannot cost it its majority. A classic or mirrored queue needs a healthy leader, no partition
/// among the healthy nodes and no automatic sync; it is not checked after `wipe`, `replace-node`,
/// `disk-full` or `disk-error`.
///
/// A publisher's stall during a logged alarm gives unknown. Unless all logs were read, a
/// stall of all publishers also does before the first fault, with a backlog of 10,000 messages, or
/// with the user's own memory or disk limit. So does a harness lag of a quarter of the deadline,
/// and a client that never recovers from a stall that a later fault or low traffic kept from being
/// judged.
package struct ProgressChecker: RecordChecker {
  /// The name on the command line.
  package static let name = "progress"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.progress]

  private let criteria: Criteria
  private let shared: Analyses

  package static func replays(_ header: HistoryHeader, criteria: Criteria) -> Bool {
    criteria.liveness != nil
  }

  package static func check(_ record: HistoryRecord, _ shared: Analyses) throws(CheckerFailure)
    -> CheckerReport
  {
    let (header, criteria) = (record.header, record.criteria)
    guard let plan = criteria.liveness, var monitor = ProgressMonitor(plan, of: record) else {
      let judgement = Judgement.notExercised("the plan of the run is not known")
      return CheckerReport(
        findings: header.queues.map {
          Finding(guarantee: .progress, queue: $0.id, judgement: judgement)
        }, measures: [])
    }
    try record.replay { step, row, now throws(CheckerFailure) in
      try monitor.take(step, row, at: now)
    }
    let byQueue = Dictionary(grouping: monitor.stalls, by: \.queue)
    let unrecovered = Dictionary(grouping: monitor.unrecovered, by: \.queue)
    let findings = monitor.queues.enumerated().map { place, queue in
      Self(criteria: criteria, shared: shared).finding(
        of: queue, byQueue[place] ?? [], isPolled: monitor.condition.isPolled,
        deadline: monitor.condition.progressDeadline
      ).doubting(for: unrecovered[place]?.first?.witness).exempting(
        [
          ExemptionCount(.rejectedPublishes, count: monitor.acceptedNacks[place], hasEvidence: true)
        ], under: criteria.rules)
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
      if let late = shared.lag.doubt(
        from: from, to: to, unseen: deadline / 4, ignoring: deadline / 4)
      {
        doubt = "a client made no progress, but \(late)"
      } else if let node = stall.alarmedNode {
        doubt = "a publisher got no confirm, but \(node) logged a resource alarm at the time"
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
    return shared.vacuity.finding(
      .progress, of: queue.plan.id, log, confirmed: queue.confirmed,
      exercises: [
        Exercise(.confirmedMessages, queue.confirmed), Exercise(.deliveries, queue.deliveries),
      ], untested: untested, doubt: doubt)
  }
}

extension Finding {
  /// Unknown, with the stall as its witness, unless it is violated anyway.
  fileprivate func doubting(for stall: Witness?) -> Finding {
    guard let stall, judgement != .violated else { return self }
    var finding = self
    finding.judgement = .unknown(
      "a client had not recovered when the run ended, but a fault in force or low traffic may "
        + "explain that: \(stall.text)")
    finding.witnesses = [stall]
    return finding
  }
}

import Checkers
import Environment
import Harness
import Judging
import Operations
import RunFiles

/// The signs of the bugs that need the behaviours of generated workloads.
extension BugEvidence {
  /// How a channel reports, to its client or in a crash, that a quorum queue's members are gone.
  private static let goneInErrors = ["failed consuming from quorum", "Cannot get a message from"]
  private static let goneInCrashes = [
    "{register_enqueuer,", "{rabbit_quorum_queue,consume,", "{case_clause,{error,noproc}}",
    "{case_clause,{error,shutdown}}", "{case_clause,{error,{shutdown,delete}}}",
  ]
  private static let clockSkew = Duration.seconds(2)

  private var events: [TimedEvent] { wholeHistory?.events ?? [] }

  func failsOnlyAtResubscriptions(_ queue: QueueResult) -> Bool {
    Resubscriptions(of: queue.description.id, in: events)
      .explain(queue, hasSkippedFirst: states.has(.firstDeliveryUnacked, in: queue.description.id))
  }

  func isBlockedSinceRemoval(_ queue: QueueResult) -> Bool {
    BlockedPublishers(of: queue.description.id, in: events).explain(queue)
  }

  func hasInterruptedCancels(_ queue: QueueResult) -> Bool {
    InterruptedRequests(cancelsOf: queue.description.id, in: events, under: effects)
      .explain(queue.finding(.deliveryProtocol)?.witnesses ?? [])
  }

  func hasRetriedConsumes(_ queue: QueueResult) -> Bool {
    InterruptedRequests(consumesOf: queue.description.id, in: events)
      .explain(queue.finding(.deliveryProtocol)?.witnesses ?? [])
  }

  /// A dead-letter queue shows what happened in its source.
  func hasStaleSettlements(_ queue: QueueResult) -> Bool {
    let own = queue.description.id
    let source = plan.queues.first { $0.options.deadLetters == own }?.id ?? own
    return StaleSettlements(of: source, in: events).explain(queue)
  }

  func hasResentSettlements(_ queue: QueueResult) -> Bool {
    let resent = ResentSettlements(
      of: queue.description.id, in: events, under: effects.only(.failures))
    return queue.hasViolations(onlyOf: resent.messages)
  }

  /// In these, a channel can miss what a quorum queue sends it.
  private var lossyPeriods: FaultEffects {
    effects.only(.failures + (plan.cluster.distributionBuffer == nil ? [] : [.delayed]))
  }

  func hasReversedBatches(_ queue: QueueResult) -> Bool {
    ReversedBatches(of: queue.description.id, in: events, after: lossyPeriods).explain(queue)
  }

  func hasMissedStatus(_ queue: QueueResult) -> Bool {
    MissedStatuses(of: queue.description.id, in: events, after: lossyPeriods).explain(queue)
  }

  func hasSkippedBacklog(_ queue: QueueResult) -> Bool {
    SkippedBacklogs(of: queue.description.id, in: events).explain(queue)
  }

  /// A purge accounts for a number of messages, so it can be taken for the cause of rejected ones,
  /// and those that it did remove then count as lost. The traces tell the two apart.
  func hasRejectedCommits(_ queue: QueueResult, lost: Set<MessageID>) -> Bool {
    guard let wholeHistory, !lost.isEmpty else { return false }
    var rejected = lost
    if let traces = try? directory.readTraces(of: plan) {
      let publishers = plan.transactionalPublishers(of: queue.description.id)
      let committed = (queue.account?.missing ?? []).map(\.message).filter {
        publishers.contains($0.client)
      }
      let missing = Array(lost.union(committed))
      let locations = LossLocator(traces).locate(missing, in: queue.description.name)
      rejected = Set(
        zip(missing, locations).filter { $1 == .neverApplied || $1 == nil && lost.contains($0) }
          .map(\.0))
    }
    return RejectedCommits(history: wholeHistory, plan: plan).explain(
      rejected, in: queue.description.id)
  }

  func hasMixedSettlements(_ queue: QueueResult) -> Bool {
    let promotions = log.filter {
      $0.line.contains("Promoting mirror") && $0.line.contains("'\(queue.description.name)'")
    }.map(\.at)
    guard !promotions.isEmpty, let wholeHistory else { return false }
    return MixedSettlements(of: queue.description.id, in: wholeHistory, promotions: promotions)
      .explain(queue, plan: plan)
  }

  private func deletes(of queue: QueueID) -> [ClosedRange<Instant>] {
    OperatorOutages.deletes(of: queue, in: events)
  }

  private func reportsGoneQueue(_ entry: LogLine) -> Bool {
    Self.goneInCrashes.contains { entry.line.contains($0) }
  }

  /// For a crash that names no queue.
  var hasCrashDuringDelete: Bool {
    let periods = plan.queues.filter { $0.kind == .quorum }.flatMap { deletes(of: $0.id) }
    return log.contains { entry in
      periods.contains { $0.contains(entry.at) } && reportsGoneQueue(entry)
    }
  }

  func failsOnlyDuringDeletes(_ queue: QueueResult) -> Bool {
    let periods = deletes(of: queue.description.id)
    let errors = queue.finding(.noInternalErrors)?.witnesses ?? []
    func isOfDelete(_ error: Witness) -> Bool {
      let (node, skew) = (node(of: error.client), Self.clockSkew)
      let near = error.to.earlier(by: skew)...error.to + skew
      let lines = log.filter { $0.node == node && near.contains($0.at) }
      if periods.contains(where: { $0.contains(error.to) }) {
        return Self.goneInErrors.contains { error.text.contains($0) }
          || lines.contains(where: reportsGoneQueue)
      }
      // A connection can report the crash of its channel much later, and logs it again then.
      return periods.contains { $0.upperBound <= error.to }
        && lines.contains { $0.line.contains("{shutdown,delete}") }
        && lines.contains { $0.line.contains("_\(queue.description.name)'") }
    }
    return !periods.isEmpty
      && queue.deciding.filter(queue.violates).allSatisfy {
        [.noInternalErrors, .cleanLogs].contains($0)
      }
      && errors.allSatisfy(isOfDelete)
  }

  func skipsOnlyDuringDeletes(_ queue: QueueResult) -> Bool {
    let periods = deletes(of: queue.description.id)
    return (queue.finding(.confirmProtocol)?.witnesses ?? []).allSatisfy { skipped in
      skipped.text.contains("never acked or nacked")
        && periods.contains { $0.contains(skipped.from) }
    }
  }

  func isDownSinceMaintenance(_ queue: QueueResult) -> Bool {
    let won = "queue '\(queue.description.name)' in vhost"
    let leaders = log.filter { $0.line.contains(won) && $0.line.contains("-> leader in term") }
      .map(\.node).uniqued()
    let failures = queue.deciding.filter { $0 != .cleanLogs && queue.violates($0) }
      .flatMap { queue.finding($0)?.witnesses ?? [] }
    return leaders.count == 1
      && OperatorOutages.outlastMaintenance(
        failures.map(\.to), log: log.filter { $0.node == leaders[0] }.map { ($0.at, $0.line) })
  }
}

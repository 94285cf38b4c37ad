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

  func hasReversedBatches(_ queue: QueueResult) -> Bool {
    let losses = effects.only(
      .failures + (plan.cluster.distributionBuffer == nil ? [] : [.delayed]))
    return ReversedBatches(of: queue.description.id, in: events, after: losses).explain(queue)
  }

  func hasRejectedCommits(_ queue: QueueResult, lost: Set<MessageID>) -> Bool {
    let locations = (try? directory.readTraces(of: plan)).map {
      LossLocator($0).locate(Array(lost), in: queue.description.name)
    }
    guard locations?.allSatisfy({ $0 == nil || $0 == .neverApplied }) != false, let wholeHistory
    else { return false }
    return RejectedCommits(history: wholeHistory, plan: plan).explain(
      lost, in: queue.description.id)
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
    func isOfGoneQueue(_ error: Witness) -> Bool {
      let (node, skew) = (node(of: error.client), Self.clockSkew)
      let near = error.to.earlier(by: skew)...error.to + skew
      return Self.goneInErrors.contains { error.text.contains($0) }
        || log.contains { $0.node == node && near.contains($0.at) && reportsGoneQueue($0) }
    }
    return !periods.isEmpty
      && queue.deciding.filter(queue.violates).allSatisfy {
        [.noInternalErrors, .cleanLogs].contains($0)
      }
      && errors.allSatisfy { error in
        periods.contains { $0.contains(error.to) } && isOfGoneQueue(error)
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

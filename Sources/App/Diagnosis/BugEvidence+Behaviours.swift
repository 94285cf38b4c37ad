import Checkers
import Environment
import Harness
import Judging
import Operations
import RunFiles
import Workloads

/// The signs of the bugs that need the behaviours of generated workloads.
extension BugEvidence {
  private var events: [TimedEvent] { wholeHistory?.events ?? [] }

  func failsOnlyAtResubscriptions(_ queue: QueueResult) -> Bool {
    let id = queue.description.id
    if let source = plan.source(ofDeadLetters: id) {
      return Resubscriptions(of: source.id, in: events).explain(deadLetters: queue)
    }
    return Resubscriptions(of: id, in: events)
      .explain(queue, hasSkippedFirst: states.has(.firstDeliveryUnacked, in: id))
  }

  func isBlockedSinceRemoval(_ queue: QueueResult) -> Bool {
    BlockedPublishers(of: queue.description.id, in: events).explain(queue)
  }

  func isBlockedSinceDelete(_ queue: QueueResult) -> Bool {
    let id = queue.description.id
    return BlockedPublishers(of: id, in: events, since: OperatorOutages.deletes(of: id, in: events))
      .explain(queue)
  }

  func hasInterruptedCancels(_ queue: QueueResult) -> Bool {
    InterruptedRequests(
      cancelsOf: queue.description.id, in: events, under: effects(on: queue.description.id)
    )
    .explain(queue.finding(.deliveryProtocol)?.witnesses ?? [])
  }

  func hasDeliveriesAfterClose(_ queue: QueueResult) -> Bool {
    TimeoutCloses(in: events).explain(queue.finding(.deliveryProtocol)?.witnesses ?? [])
  }

  func hasRetriedConsumes(_ queue: QueueResult) -> Bool {
    let id = queue.description.id
    let (moves, deletes) = (
      effects(on: queue.description.id).only([.leaderMoved]), deleteErrors(of: [id]).periods
    )
    let consumes = InterruptedRequests(consumesOf: id, in: events)
    let cancels = InterruptedRequests(repeatedCancelsOf: id, in: events) { wait in
      moves.occur(from: wait.lowerBound, to: wait.upperBound)
        || deletes.contains { $0.overlaps(wait) }
    }
    let breaches = queue.finding(.deliveryProtocol)?.witnesses ?? []
    return !breaches.isEmpty
      && breaches.allSatisfy { consumes.explain([$0]) || cancels.explain([$0]) }
  }

  func hasRecentSubscriptions(_ queue: QueueResult) -> Bool {
    RecentSubscriptions(
      of: queue.description.id, in: events, under: effects(on: queue.description.id)
    )
    .explain(queue.finding(.progress)?.witnesses ?? [])
  }

  func starvesSinceRequeues(_ queue: QueueResult) -> Bool {
    plan.consumerTimeouts[queue.description.id] != nil
      && LastRequeues(in: events).explain(queue.finding(.progress)?.witnesses ?? [])
  }

  /// A dead-letter queue shows what happened in its source.
  func hasStaleSettlements(_ queue: QueueResult) -> Bool {
    let own = queue.description.id
    let source = plan.source(ofDeadLetters: own)?.id ?? own
    return StaleSettlements(of: source, in: events).explain(queue)
  }

  func hasSettlementsAfterRelease(_ queue: QueueResult) -> Bool {
    let cause = StaleSettlements.Cause.resubscription(
      after: effects(on: queue.description.id).only(.failures))
    return StaleSettlements(of: queue.description.id, in: events, by: cause).explain(queue)
  }

  /// In these, a channel can miss what a quorum queue sends it.
  private func lossyPeriods(of queue: QueueResult) -> FaultEffects {
    let effects = effects(on: queue.description.id)
    guard plan.cluster.distributionBuffer != nil || run.hasStorms else {
      return effects.only(.failures)
    }
    let faulted = effects.only(.failures + [.delayed])
    return FaultEffects(faulted.incidents + busyLinks)
  }

  func hasReversedBatches(_ queue: QueueResult) -> Bool {
    ReversedBatches(of: queue.description.id, in: events, after: lossyPeriods(of: queue)).explain(
      queue)
  }

  func hasSilentSubscriptions(_ queue: QueueResult, isExposed: (NodeID) -> Bool) -> Bool {
    let silent = SilentSubscriptions(
      of: queue.description.id, in: events, under: lossyPeriods(of: queue), isExposed: isExposed)
    return remainder(of: queue).consists(of: silent.messages)
  }

  func hasSkippedDeliveries(_ queue: QueueResult) -> Bool {
    remainder(of: queue).consists(of: Resubscriptions(of: queue.description.id, in: events).skipped)
  }

  /// How many consumers a quorum queue can have had at once. One that is cancelled stays until it
  /// has settled its messages, so a client that changes its tag can have several.
  func consumers(of queue: QueuePlan) -> Int {
    guard queue.usage?.behaviours.contains(where: { $0.name == "cancels" }) == true else {
      return (plan.clients ?? []).map(\.description).count {
        $0.role == .consumer && $0.queue == queue.id
      }
    }
    return events.count { timed in
      guard case .invoked(let call) = timed.event, case .consume = call.action else { return false }
      return call.queue == queue.id
    }
  }

  func uncancelledConsumers(of queue: QueueResult) -> UncancelledConsumers {
    UncancelledConsumers(of: queue.description.id, in: events)
  }

  func hasForgottenPublishers(_ queue: QueueResult, isIgnored: (ClientID) -> Bool) -> Bool {
    let stalls = queue.finding(.progress)?.witnesses ?? []
    let skipped = queue.finding(.confirmProtocol)?.witnesses ?? []
    let starved = stalls.filter { $0.symptom == .starvedConsumer }
    return (starved.isEmpty || uncancelledConsumers(of: queue).explain(starved))
      && skipped.allSatisfy(\.isUnansweredPublish)
      && ForgottenPublishers(of: queue.description.id, in: events)
        .explain(skipped + stalls.filter { $0.symptom != .starvedConsumer }, isIgnored: isIgnored)
  }

  func hasForgottenDeliveries(_ queue: QueueResult) -> Bool {
    queue.hasViolations(onlyOf: ForgottenDeliveries(of: queue.description.id, in: events).messages)
  }

  func hasMixedAfterDelete(_ queue: QueueResult) -> Bool {
    let mixed = StaleSettlements(of: queue.description.id, in: events).mixed
    let stalls = queue.finding(.progress)?.witnesses ?? []
    return !mixed.isEmpty && stalls.allSatisfy { $0.client.map(mixed.contains) == true }
  }

  func hasDeleteDuringFailure(_ queue: QueueResult) -> Bool {
    let failures = effects(on: queue.description.id).only([
      .nodeStopped, .linkCut, .unrecordedCut, .processCrashed,
    ])
    return OperatorOutages.deletes(of: queue.description.id, in: events).contains {
      failures.occur(from: $0.lowerBound, to: $0.upperBound)
    }
  }

  func hasOverfullRestart(_ queue: QueueResult) -> Bool {
    let id = queue.description.id
    guard let planned = plan.queues.first(where: { $0.id == id }),
      planned.dropPolicy.rejectsPublishes
    else { return false }
    let policy = planned.dropPolicy
    // One message can reach a limit in bytes.
    let limit = policy.maxLengthBytes == nil ? max(1, policy.maxLength ?? 1) : 1
    let restarts = OverfullRestarts(
      of: id, limit: limit, hasPriorities: planned.usage?.marks.priorities ?? 0 > 1, in: events,
      under: effects(on: queue.description.id).only(.failures))
    return queue.hasViolations(onlyOf: restarts.messages)
  }

  func isUnknownToReplica(_ queue: QueueResult) -> Bool {
    let errors = queue.finding(.noInternalErrors)?.witnesses ?? []
    return !errors.isEmpty && errors.allSatisfy { $0.text.contains(": consumer_not_found") }
  }

  func hasMissedStatus(_ queue: QueueResult) -> Bool {
    MissedStatuses(of: queue.description.id, in: events, after: lossyPeriods(of: queue)).explain(
      queue)
  }

  func hasSkippedBacklog(_ queue: QueueResult) -> Bool {
    let name = queue.description.name
    let crashes = run.timeline.unexplainedCrashRecords.filter { record in
      let report = CrashReport(record.event, queues: [name])
      return report?.concerns(name) == true && report?.hasInReason("{badmatch,false}") == true
    }
    return SkippedBacklogs(of: queue.description.id, in: events)
      .explain(queue, crashedAt: crashes.map(\.at).min())
  }

  func hasOverlappingPolicies(_ queue: QueueResult) -> Bool {
    OverlappingPolicies(of: queue.description.id, in: events)
      .explain(queue.finding(.queueLimits)?.witnesses ?? [])
  }

  func hasRejectedCommits(_ queue: QueueResult, lost: Set<MessageID>, coversStalls: Bool = false)
    -> Bool
  {
    guard let wholeHistory, !lost.isEmpty else { return false }
    let version = run.identity.systemVersion
    let maintenance = maintenanceOfLeader(of: queue, at: .never)
    let commits = RejectedCommits(
      history: wholeHistory, plan: plan,
      isDown: { OperatorOutages.outlastMaintenance([$0], log: maintenance) },
      keepsRemovedLimits: KnownBug.named("removed-limit", on: version)?.affects(version) == true,
      coversStalls: coversStalls)
    let traced = (try? directory.readTraces(of: plan)).map { traces in
      commits.rejected(in: queue, lost: lost) {
        LossLocator(traces).locate($0, in: queue.description.name)
      }
    }
    return commits.explain(traced ?? lost, in: queue.description.id, after: lossyPeriods(of: queue))
  }

  func hasMixedSettlements(_ queue: QueueResult) -> Bool {
    let own = promotions.filter { $0.line.contains("'\(queue.description.name)'") }.map(\.at)
    guard !own.isEmpty, let wholeHistory else { return false }
    return MixedSettlements(of: queue.description.id, in: wholeHistory, promotions: own)
      .explain(queue, plan: plan)
  }

  /// A rollback is known to cause only internal errors and crashes of channels.
  private func deleteErrors(of queues: [QueueID], withRollbacks: Bool = false) -> DeleteErrors {
    let periods = queues.flatMap {
      OperatorOutages.deletes(of: $0, in: events)
        + (withRollbacks ? OperatorOutages.rollbacks(of: $0, in: events) : [])
    }
    return DeleteErrors(periods: periods, log: log)
  }

  var hasCrashDuringDelete: Bool {
    deleteErrors(of: plan.queues.filter { $0.kind == .quorum }.map(\.id), withRollbacks: true)
      .hasCrash
  }

  func failsOnlyDuringDeletes(_ queue: QueueResult) -> Bool {
    let deletes = deleteErrors(of: [queue.description.id], withRollbacks: true)
    return !deletes.periods.isEmpty
      && queue.deciding.filter(queue.violates).allSatisfy {
        [.noInternalErrors, .cleanLogs].contains($0)
      }
      && (queue.finding(.noInternalErrors)?.witnesses ?? []).allSatisfy {
        deletes.explain($0, on: node(of: $0), of: queue.description.name)
      }
  }

  func skipsOnlyDuringDeletes(_ queue: QueueResult) -> Bool {
    let deletes = deleteErrors(of: [queue.description.id])
    return (queue.finding(.confirmProtocol)?.witnesses ?? []).allSatisfy(deletes.explain(skipped:))
  }

  func stallsOnlySinceDeletes(_ queue: QueueResult) -> Bool {
    let deletes = deleteErrors(of: [queue.description.id])
    let stalls = queue.finding(.progress)?.witnesses ?? []
    return !stalls.isEmpty && stalls.allSatisfy { deletes.explain(stall: $0, in: events) }
  }

  /// Such a queue recovers only when it is deleted, which can cause errors of its own.
  func isLeaderlessSinceDeclare(_ queue: QueueResult) -> Bool {
    let (id, name) = (queue.description.id, queue.description.name)
    let outages = OperatorOutages.interruptedDeclares(
      of: id, in: events,
      log: log.filter { $0.line.contains("queue '\(name)' in vhost") }.map { ($0.at, $0.line) })
    let failures = queue.clientFailures
    let others = failures.filter { failure in !outages.contains { $0.contains(failure.to) } }
    let (deletes, errors) = (deleteErrors(of: [id]), queue.finding(.noInternalErrors)?.witnesses)
    return others.count < failures.count
      && others.allSatisfy {
        errors?.contains($0) == true && deletes.explain($0, on: node(of: $0), of: name)
      }
  }

  func failsSinceUnsavedDeclare(_ queue: QueueResult) -> Bool {
    let (id, name) = (queue.description.id, queue.description.name)
    let size = plan.queues.first { $0.id == id }?.groupSize ?? 0
    let lives = OperatorOutages.unsavedDeclares(
      of: id, members: size > 0 ? size : plan.cluster.nodes, in: events,
      kills: effects(on: id).only([.nodeKilled]),
      log: log.filter { $0.line.contains("queue '\(name)' in vhost") })
    return !lives.isEmpty
      && queue.clientFailures.allSatisfy { failure in lives.contains { $0.contains(failure.to) } }
  }

  func isDownSinceMaintenance(_ queue: QueueResult) -> Bool {
    let failures = queue.clientFailures.map(\.to)
    return OperatorOutages.outlastMaintenance(
      failures, log: maintenanceOfLeader(of: queue, at: failures.min() ?? .always))
  }

  /// What the node that led a queue at that time has logged about maintenance and boots since its
  /// election.
  private func maintenanceOfLeader(of queue: QueueResult, at time: Instant) -> [(Instant, String)] {
    let election = elections(of: queue.description.name).last { $0.at <= time }
    guard let election else { return [] }
    return log.filter {
      $0.node == election.node && $0.at >= election.at
        && ($0.line.contains("maintenance") || $0.line.contains("Server startup complete"))
    }.map { ($0.at, $0.line) }
  }
}

extension QueueResult {
  /// The witnesses of the deciding violations, except those in logs.
  fileprivate var clientFailures: [Witness] {
    deciding.filter { $0 != .cleanLogs && violates($0) }.flatMap { finding($0)?.witnesses ?? [] }
  }
}

extension TestPlan {
  func source(ofDeadLetters id: QueueID) -> QueuePlan? {
    queues.first { $0.options.deadLetters == id }
  }
}

import Checkers
import Environment
import Harness
import HistoryFormats
import Judging
import Operations
import RunFiles
import Store
import Systems
import Workloads

/// Looks for the signs of known bugs in the files of a run. It reads each file when it first needs
/// it, and a file that is missing shows no sign.
final class BugEvidence {
  typealias LogLine = (at: Instant, node: NodeID, line: String)

  private struct Question: Hashable {
    let sign: KnownBug.Sign
    let queue: QueueID
    let violated: [Guarantee]
  }

  /// How long after a reset Mnesia may report the partition.
  private static let reportDelay = Duration.seconds(10)
  private static let partition = "running_partitioned_network"
  /// Whatever else these forbid, another guarantee reports too.
  private static let orders: [Guarantee] = [.linearizableFIFO, .linearizableBag, .channelOrder]

  let run: RunResult
  let plan: TestPlan
  let directory: RunDirectory
  /// Triage asks for one sign many times, and some take a check of the whole history.
  private var answers: [Question: Bool] = [:]
  lazy var states = StateEvidence(in: directory, of: plan.nodes)
  private lazy var history = try? HistorySigns(in: directory)
  /// For the signs that check a corrected history.
  lazy var wholeHistory = try? HistoryFile.open(directory.history).readAll().history
  private lazy var traces = (try? directory.readTraces(of: plan)).map {
    TraceSigns.all(
      in: $0, of: plan.queues.filter { $0.kind == .quorum }.map(\.name),
      origin: run.identity.startedAtUnixNanoseconds)
  }
  private lazy var stormEffects: FaultEffects? = {
    guard run.hasStorms, let wholeHistory else { return nil }
    var tracker = FaultEffectTracker(header: wholeHistory.header, plan: LivenessPlan(plan))
    for event in wholeHistory.events { tracker.observe(event) }
    return tracker.effects
  }()
  /// The lines of all nodes' logs that have a time, in its order.
  lazy var log: [LogLine] = plan.nodes.flatMap(lines).sorted { $0.at < $1.at }
  lazy var promotions = log.filter { $0.line.contains("Promoting mirror") }
  lazy var busyLinks = BusyLinks.incidents(in: log)
  /// The run's queues with a witness of every violation; empty if the history cannot be read.
  private lazy var queues: [QueueResult] = {
    let plan = plan.withAllWitnesses
    guard let reader = try? HistoryFile.open(directory.history),
      let judged = try? HistoryCheck(path: directory.path, reader: reader, plan: plan).judged()
    else { return [] }
    return judged.run.queues
  }()

  /// By the name of their queue, which has no entry without one.
  private lazy var tracedLosses: [String: [MessageID]] =
    run.queues.allSatisfy { $0.unaccounted == 0 }
    ? [:]
    : queues.reduce(into: [:]) { found, queue in
      let lost = tracedLoss(of: queue)
      if !lost.isEmpty { found[queue.description.name] = lost }
    }

  init(_ run: RunResult, plan: TestPlan, in directory: RunDirectory) {
    self.run = run
    self.plan = plan
    self.directory = directory
  }

  /// Whether one of these queues shows a sign. Without queues, the finding is about the cluster.
  /// The sign has to account only for the violations of guarantees that `concerns` selects.
  func shows(_ sign: KnownBug.Sign, in names: [String], concerns: (Guarantee) -> Bool) -> Bool {
    switch sign {
    case .logged(let text): return firstLine(with: text) != nil
    case .partitionAtReset:
      return run.faultCourses.contains { course in
        guard course.step.name == FaultKind.resetLinks.rawValue, let reset = course.began,
          let report = partitionReport
        else { return false }
        return reset <= report && report <= reset + Self.reportDelay
      }
    case .partitionAfterPause:
      let lines = [
        "Cluster minority/secondary status detected", "Starting RabbitMQ", Self.partition,
      ]
      return plan.nodes.contains { node in
        var rest = log.filter { $0.node == node }[...]
        for text in lines { rest = rest.drop { !$0.line.contains(text) } }
        return !rest.isEmpty
      }
    case .errorsDuringDelete where names.isEmpty: return hasCrashDuringDelete
    default:
      return queues.filter { names.contains($0.description.name) }.contains { queue in
        var part = withTracedLoss(queue)
        part.findings.removeAll { $0.judgement == .violated && !concerns($0.guarantee) }
        let question = Question(
          sign: sign, queue: part.description.id, violated: part.deciding.filter(part.violates))
        let answer = answers[question] ?? shows(sign, in: part)
        answers[question] = answer
        return answer
      }
    }
  }

  /// Whether the traces show that an undelivered message is no longer in one of these queues,
  /// although its replicas agree about it. Without queues, all are meant.
  func hasTracedLoss(in names: [String]) -> Bool {
    tracedLosses.keys.contains { names.isEmpty || names.contains($0) }
  }

  private func tracedLoss(of queue: QueueResult) -> [MessageID] {
    let open = (queue.account?.missing ?? []).filter {
      $0.destination == .own && $0.placement == .unaccounted(.notDrained)
    }.map(\.message)
    let allowed = allowedRemovals(of: queue)
    return traces?[queue.description.name]?.gone(among: open, allowing: allowed) ?? []
  }

  /// A generated queue can stall by one bug and lose messages by another, whose sign must then
  /// account for what the traces show to be gone.
  private func withTracedLoss(_ queue: QueueResult) -> QueueResult {
    guard run.hasBehaviours, let lost = tracedLosses[queue.description.name],
      let place = queue.findings.firstIndex(where: { $0.guarantee == .atLeastOnce })
    else { return queue }
    var queue = queue
    if queue.findings[place].judgement != .violated { queue.findings[place].witnesses = [] }
    queue.findings[place].judgement = .violated
    queue.findings[place].witnesses += lost.map {
      Witness(message: $0, from: .never, to: .never, text: "")
    }
    return queue
  }

  /// A queue that was not drained has no account of what it dropped.
  private func allowedRemovals(of queue: QueueResult) -> TraceSigns.Removals {
    guard let planned = plan.queues.first(where: { $0.id == queue.description.id }) else {
      return []
    }
    let allowance = plan.queueAllowances.first { $0.queue == planned.id }
    var allowed: TraceSigns.Removals = []
    if planned.dropPolicy.canDrop || planned.options.deadLetters != nil
      || planned.usage?.isEmptied == true
    {
      allowed.insert(.drops)
    }
    if allowance?.acknowledgesAutomatically == true { allowed.insert(.acks) }
    if planned.usage?.redeclareInterval ?? .zero > .zero { allowed.insert(.deletes) }
    return allowed
  }

  func remainder(of queue: QueueResult) -> Remainder {
    let id = queue.description.id
    var left = Remainder(candidates: queue.undrainedMessages, count: history?.leftOver[id])
    if plan.queues.contains(where: { $0.id == id && $0.dropPolicy.deliveryLimit != nil }) {
      left.allowForDeliveryLimit(of: id, in: wholeHistory?.events ?? [])
    }
    return left
  }

  /// Whether one of these queues is not linearizable for another reason than its losses.
  func hasReordering(in names: [String]) -> Bool {
    queues.contains { queue in
      names.contains(queue.description.name) && queue.decides(.linearizableFIFO)
        && queue.finding(.linearizableFIFO)?.witnesses.contains {
          !$0.restates.contains(.atLeastOnce)
        } == true
    }
  }

  /// Whether more confirmed messages are missing from one of these queues than it still holds.
  /// Where a traced queue may remove messages, `hasTracedLoss` decides instead.
  func hidesLoss(in names: [String]) -> Bool {
    run.queues.contains { queue in
      names.contains(queue.description.name) && queue.kind != .stream && queue.unaccounted > 0
        && queue.unaccounted > history?.leftOver[queue.description.id] ?? .max
        && (allowedRemovals(of: queue).isEmpty
          || traces?[queue.description.name]?.isComplete != true)
    }
  }

  /// Where and when the broker closed a session of these queues with an internal error.
  func internalErrors(in names: [String]) -> [(node: NodeID, at: Instant)] {
    queues.filter { names.contains($0.description.name) }
      .flatMap { $0.finding(.noInternalErrors)?.witnesses ?? [] }
      .compactMap { witness in node(of: witness).map { ($0, witness.to) } }
  }

  private func shows(_ sign: KnownBug.Sign, in queue: QueueResult) -> Bool {
    func witnesses(of guarantee: Guarantee) -> [Witness] {
      queue.finding(guarantee)?.witnesses ?? []
    }
    var trace: TraceSigns? { traces?[queue.description.name] }
    let lost = Set(witnesses(of: .atLeastOnce).compactMap(\.message))
    let stalled = witnesses(of: .progress).compactMap(\.client)
    func eachStalled(_ holds: (ClientID) -> Bool) -> Bool {
      !stalled.isEmpty && stalled.allSatisfy(holds)
    }
    switch sign {
    case .divergentCommands: return trace?.hasDivergentCommands == true
    case .divergenceAtFailure: return trace?.divergesAtFailure == true
    case .outdatedAck: return queue.failedByOutdatedAck
    case .brokenStep, .harmAfterStep, .interruptedSnapshot, .checkpointBeyondLog, .suspendedPeer,
      .missedNodeUp, .flushedAck, .revertedEntry, .failedWrite, .divergenceAfterGap,
      .gapAfterWriterRestart, .failedStart, .partialSnapshot, .lateDown, .crashAfterFailedWrite:
      return trace.map { showsInSteps(sign, in: queue, $0) } == true
    case .replayedDeliveries, .requeuedBySnapshot, .substitutedDeliveries,
      .resubscribedDuringFailure:
      return accountsForMessages(sign, in: queue, trace)
    case .disputedMessages: return trace.map { disputes($0, queue, lost: lost) } == true
    case .ignoredPublishes: return eachStalled { trace?.hasIgnoredPublish(of: $0) == true }
    case .disconnectedConsumer:
      return trace?.hasDisconnection == true
        && eachStalled { node(of: $0).map { trace?.hasReplica(on: $0) } == false }
    case .state(let sign): return states.has(sign, in: queue.description.id)
    case .reelection:
      let winners = elections(of: queue.description.name).suffix(2).map(\.node)
      return winners.count == 2 && winners[0] == winners[1]
    case .lateConfirms: return history?.confirmedLate.isSuperset(of: lost) == true
    case .lossesAfterResend: return history?.followResends(lost) == true
    case .backlogLostInMaintenance:
      return run.faultCourses.contains { course in
        guard course.step.name == FaultKind.drain.rawValue, let from = course.began,
          let to = course.last?.at
        else { return false }
        return history?.isBacklog(lost, during: from...to) == true
      }
    case .skipAtSubscription:
      return history?.firstDeliveries.isSuperset(of: witnesses(of: .noSkips).map(\.to)) == true
    case .starvedSinceElection:
      let elections = run.timeline.effects?.only([.leaderMoved]) ?? FaultEffects()
      return eachStalled { client in
        history?.lastDeliveries[client].map { elections.occur(from: $0, to: $0 + .seconds(1)) }
          == true
      }
    case .starvedOnRemovedReplica:
      let removed = run.faultCourses.filter { $0.step.name == FaultKind.removeMember.rawValue }
      return eachStalled { node(of: $0).map(removed.flatMap(\.nodes).contains) == true }
    case .missedRoutes(let trait):
      return (witnesses(of: .routing) + witnesses(of: .atLeastOnce)).allSatisfy {
        $0.routeTrait == trait
      }
    case .logged, .partitionAtReset, .partitionAfterPause: return shows(sign, in: []) { _ in true }
    default: return showsThroughBehaviours(sign, in: queue, lost: lost)
    }
  }

  private func showsThroughBehaviours(
    _ sign: KnownBug.Sign, in queue: QueueResult, lost: Set<MessageID>
  ) -> Bool {
    switch sign {
    case .rejectedCommits: return hasRejectedCommits(queue, lost: lost)
    case .idleAfterRejectedCommits:
      return queue.violates(.progress) && hasRejectedCommits(queue, lost: lost, coversStalls: true)
    case .mixedSettlements: return hasMixedSettlements(queue)
    case .errorsDuringDelete: return failsOnlyDuringDeletes(queue)
    case .resubscribedWithDeliveries: return failsOnlyAtResubscriptions(queue)
    case .blockedSinceRemoval: return isBlockedSinceRemoval(queue)
    case .cancelDuringFailure: return hasInterruptedCancels(queue)
    case .deliveryAfterClose: return hasDeliveriesAfterClose(queue)
    case .retriedConsumes: return hasRetriedConsumes(queue)
    case .staleSettlements: return hasStaleSettlements(queue)
    case .unansweredDuringDelete: return skipsOnlyDuringDeletes(queue)
    case .stalledSinceDelete: return stallsOnlySinceDeletes(queue)
    case .blockedSinceDelete: return isBlockedSinceDelete(queue)
    case .missedStatus: return hasMissedStatus(queue)
    case .skippedBacklog: return hasSkippedBacklog(queue)
    case .overlappingPolicies: return hasOverlappingPolicies(queue)
    case .subscribedBeforeKill: return hasRecentSubscriptions(queue)
    case .cancelledAfterSilence:
      return hasSilentSubscriptions(queue) {
        traces?[queue.description.name]?.hasReplica(on: $0) == false
      }
    case .skippedAfterLateDelivery: return hasSkippedDeliveries(queue)
    case .starvedSinceRequeue: return starvesSinceRequeues(queue)
    case .uncancelledAtDelete: return !uncancelledConsumers(of: queue).sessions.isEmpty
    case .starvedSinceDelete:
      return uncancelledConsumers(of: queue).explain(queue.finding(.progress)?.witnesses ?? [])
    case .unconfirmedSinceDelete:
      return hasForgottenPublishers(queue) {
        traces?[queue.description.name]?.hasIgnoredPublish(of: $0) == true
      }
    case .flaggedAfterDelete: return hasForgottenDeliveries(queue)
    case .mixedAfterDelete: return hasMixedAfterDelete(queue)
    case .deleteDuringFailure: return hasDeleteDuringFailure(queue)
    case .unknownToReplica: return isUnknownToReplica(queue)
    case .overfullRestart: return hasOverfullRestart(queue)
    case .settledAfterRelease: return hasSettlementsAfterRelease(queue)
    case .reversedBatches: return hasReversedBatches(queue)
    case .leaderlessSinceDeclare: return isLeaderlessSinceDeclare(queue)
    case .incompleteStart:
      return OperatorOutages.startedIncompletely(queue.description.name, log: log.map(\.line))
    case .restartedAsNew: return failsSinceUnsavedDeclare(queue)
    case .downSinceMaintenance: return isDownSinceMaintenance(queue)
    // Listed, so that the compiler reports a new sign without a check.
    case .divergentCommands, .divergenceAtFailure, .outdatedAck, .disputedMessages,
      .ignoredPublishes, .disconnectedConsumer, .state, .reelection, .lateConfirms,
      .lossesAfterResend, .backlogLostInMaintenance, .skipAtSubscription, .starvedSinceElection,
      .starvedOnRemovedReplica, .missedRoutes, .logged, .partitionAtReset, .partitionAfterPause,
      .brokenStep, .harmAfterStep, .interruptedSnapshot, .suspendedPeer, .missedNodeUp,
      .replayedDeliveries, .checkpointBeyondLog, .flushedAck, .revertedEntry, .requeuedBySnapshot,
      .substitutedDeliveries, .resubscribedDuringFailure, .failedWrite, .failedStart,
      .gapAfterWriterRestart, .divergenceAfterGap, .partialSnapshot, .lateDown,
      .crashAfterFailedWrite:
      return false
    }
  }

  private func disputes(_ trace: TraceSigns, _ queue: QueueResult, lost: Set<MessageID>) -> Bool {
    !lost.contains(where: trace.isSettledLocally)
      && queue.deciding.filter(queue.violates).allSatisfy { guarantee in
        // Replicas that differ can delay any message, and deliver it out of order.
        let isExplained = Self.orders.contains(guarantee) ? trace.outlastsAgreement : trace.disputes
        let witnesses = queue.finding(guarantee)?.witnesses ?? []
        return witnesses.compactMap(\.message).allSatisfy(isExplained)
      }
  }

  private func lines(of node: NodeID) -> [LogLine] {
    // A control run's lines are in the logs of the run that followed it.
    let path = [directory.path, directory.path + "/.."].lazy.compactMap {
      LogFile.brokerLog(of: node, in: $0)
    }.first
    let lines = path.flatMap(LogFile.lines(of:)) ?? []
    let origin = run.identity.startedAtUnixNanoseconds
    return lines.compactMap { line in
      guard let time = RabbitMQLogTime.unixNanoseconds(of: line[...]), time >= origin else {
        return nil
      }
      return (Instant(nanoseconds: time - origin), node, line)
    }
  }

  /// A result has the faults of a storm only for all queues together.
  func effects(on queue: QueueID) -> FaultEffects {
    guard let stormEffects else { return run.timeline.effects ?? FaultEffects() }
    return FaultEffects(stormEffects.incidents.filter { $0.queue ?? queue == queue })
  }

  /// The lines in which a node has won an election of a quorum queue.
  func elections(of name: String) -> [LogLine] {
    log.filter { $0.line.contains("queue '\(name)'") && $0.line.contains("-> leader in term") }
  }

  private var partitionReport: Instant? { firstLine(with: Self.partition) }

  private func firstLine(with text: String) -> Instant? { log.first { $0.line.contains(text) }?.at }

  /// A client that fails over leaves the node of its plan, so its session counts if it is named.
  func node(of witness: Witness) -> NodeID? {
    for case .session(_, let owner?) in witness.statement.parts { return owner.node }
    return node(of: witness.client)
  }

  private func node(of client: ClientID?) -> NodeID? {
    plan.clients?.map(\.description).first { $0.id == client }?.node
  }
}

extension QueueResult {
  /// The confirmed messages that were not delivered, and that a failed drain can have left behind.
  var undrainedMessages: [MessageID] {
    (account?.missing ?? []).filter { $0.placement == .unaccounted(.notDrained) }.map(\.message)
  }

  /// Such an ack explains other violations only if a leader then lacked committed entries.
  var failedByOutdatedAck: Bool {
    let found = finding(.stateMachineSafety)?.witnesses.map(\.raftFailure) ?? []
    return found.compactMap(\.self) == [.lostCommit, .outdatedAck]
      || found == [.outdatedAck] && deciding.filter(violates) == [.stateMachineSafety]
  }
}

import Checkers
import Environment
import Harness
import Operations

/// What RabbitMQ documents that classic and mirrored queues violate when nodes stop or separate.
struct DocumentedLosses {
  /// What a mirrored queue also violates with a leader on each side of a partition.
  private static let splits: [Guarantee] = [.singleActive, .linearizableFIFO, .linearizableBag]

  /// How long a stream replica is given to catch up in a cluster without faults.
  private static let catchUp = Duration.seconds(10)

  /// From when on nodes may have stopped or been separated; nil if they never were.
  private let failedFrom: Instant?
  /// The classic queues of the embedded broker sync before they confirm.
  private let includesClassic: Bool
  private let includesSplits: Bool
  /// The power losses after which a majority of the nodes lacked their unsynced data.
  private let outages: [Instant]
  /// What the faults did; nil before rules 4, and in the simulator, which names each loss's cause.
  private let effects: FaultEffects?
  /// Nil before rules 5, and for the generated schedules of the simulator, whose faults outpace
  /// its polls.
  private let mirrorFailures: [MirrorFailure]?
  /// The leader changes, which name the node of each classic queue.
  private let leaders: [BrokerEvent]

  init(_ run: RunResult, includesSplits: Bool) {
    let began = run.timeline.faults.filter { $0.event.stage == .began }
    let planned = began.first { FaultKind(rawValue: $0.event.name)?.disturbsClassicQueues == true }
    // Another fault, such as slow links, counts only if the nodes were then seen to fail.
    let failures: [BrokerEventKind] = [.nodeDown, .partitioned, .bootRetried]
    let seen = run.timeline.brokerEvents.first { failures.contains($0.event.kind) }
    let isUnplanned = seen.map { $0.at <= (planned?.at ?? $0.at) } ?? false
    // The simulator partitions nodes outside the schedule too, and itself reports any loss that
    // none of its failures caused.
    if run.identity.isSimulated, !run.schedule.steps.isEmpty {
      failedFrom = .zero
    } else {
      failedFrom = isUnplanned ? began.first?.at : planned?.at
    }
    includesClassic = !run.identity.isOwnBroker
    self.includesSplits = includesSplits
    outages = Self.majorityOutages(in: run)
    effects = run.identity.isSimulated ? nil : run.timeline.effects
    let isGenerated =
      run.schedule.name == TestPlan.drawnScheduleName
      || run.schedule.steps.contains(where: \.isOptional)
    mirrorFailures = run.identity.isSimulated && isGenerated ? nil : run.timeline.mirrorFailures
    leaders = run.timeline.brokerEvents.map(\.event).filter { $0.kind == .leader }
  }

  /// Power losses add up unless the replicas could catch up between them.
  private static func majorityOutages(in run: RunResult) -> [Instant] {
    let losses = run.timeline.faults.filter(\.event.completesPowerLoss)
    if losses.isEmpty { return [] }
    let spans = run.faultSpans
    let recoveries = spans.compactMap(\.over).filter { start in
      !spans.contains { $0.overlaps(start + .nanoseconds(1), start + catchUp) }
    }
    return losses.map(\.at).filter { now in
      let since = recoveries.filter { $0 < now }.max() ?? .zero
      let nodes = losses.filter { $0.at >= since && $0.at <= now }.flatMap(\.event.nodes)
      return Set(nodes).count * 2 > run.cluster.nodes
    }
  }

  /// A reader that was ahead of a truncated log waits until the log has reached its offset again.
  /// One that hangs for another reason fails the drain.
  private func includesStalledReaders(of stream: QueueResult) -> Bool {
    let symptoms: [LivenessSymptom?] = [.starvedConsumer, .noDeliveries]
    guard let powerLostAt = outages.first, let stalls = stream.finding(.progress)?.witnesses,
      stream.count(.droppedUnacknowledged) ?? 0 > 0, include(.atLeastOnce, of: stream)
    else { return false }
    return stalls.allSatisfy { $0.from >= powerLostAt && symptoms.contains($0.symptom) }
  }

  /// Whether a failure reached the queue between the beginning of a violation and its end.
  private func mayBeCaused(_ witness: Witness, in queue: QueueResult) -> Bool {
    guard let effects else { return true }
    // Churned and bound queues live on the nodes of their clients.
    let hasHome = queue.kind == .plain && witness.message != nil && witness.message != .foreign
    let home = leaders.filter { hasHome && $0.queue == queue.description.id }.compactMap(\.node)
    let scope = EffectScope(type: queue.kind, queue: queue.description.id, nodes: home)
    // A queue's inconsistency may show only after the failure that caused it.
    let start = witness.message == nil ? .always : witness.from
    return effects.only(Exemption.documentedLoss.causes, in: scope)
      .occur(from: start, to: witness.to)
  }

  /// Whether a mirrored queue lost a message while no documented cause was at work.
  func lacksCause(_ guarantee: Guarantee, of queue: QueueResult) -> Bool {
    guard queue.kind == .mirrored, let mirrorFailures else { return false }
    switch guarantee {
    case .atLeastOnce, .exactlyOnceEffect: return queue.undocumentedLosses > 0
    case .queueLifecycle, .routing:
      return (queue.finding(guarantee)?.witnesses ?? []).contains {
        !mirrorFailures.explainLoss(in: queue.description.id, publishedAt: $0.from, goneBy: $0.to)
      }
    // Dead-lettering is documented to lose messages in any failover.
    default: return false
    }
  }

  /// Whether every violation of a guarantee by a queue is documented.
  func include(_ guarantee: Guarantee, of queue: QueueResult) -> Bool {
    if queue.kind == .stream {
      if guarantee == .progress { return includesStalledReaders(of: queue) }
      // Streams confirm without a sync. The witnesses cover each period between power losses.
      guard !outages.isEmpty, let witnesses = queue.finding(guarantee)?.witnesses,
        [.atLeastOnce, .stableOffsets, .noSkips, .routing].contains(guarantee)
      else { return false }
      return witnesses.allSatisfy { witness in
        witness.message != nil && outages.contains { witness.from <= $0 && $0 <= witness.to }
      }
    }
    guard let failedFrom, queue.kind == .mirrored || (queue.kind == .plain && includesClassic),
      let finding = queue.finding(guarantee), finding.witnesses.allSatisfy({ $0.to >= failedFrom }),
      finding.witnesses.allSatisfy({ mayBeCaused($0, in: queue) })
    else { return false }
    if Self.splits.contains(guarantee) { return includesSplits && queue.kind == .mirrored }
    return queue.reportsOnlyLosses(guarantee) && !lacksCause(guarantee, of: queue)
  }
}

extension RunResult {
  /// Why a violation is not the documented loss that it resembles; nil if it resembles none.
  package func nearDocumentedLoss(_ signature: FindingSignature) -> String? {
    guard let kind = signature.queueType, kind != .quorum, !faultSpans.isEmpty,
      let guarantee = guarantees.first(where: { $0.rawValue == signature.guarantee }),
      queues(of: kind).contains(where: { $0.reportsOnlyLosses(guarantee) })
    else { return nil }
    let count = queues(of: kind).reduce(0) { $0 + $1.undocumentedLosses }
    guard count > 0 else {
      return "RabbitMQ documents losses of \(kind.displayName) queues, but not at that time."
    }
    return "For \(Readable.counted(count, "lost message")) there was no partition, "
      + "unsynchronised promotion or failure of every replica at the time."
  }
}

extension QueueResult {
  /// How many messages a mirrored queue lost without a documented cause.
  package var undocumentedLosses: Int { finding(.atLeastOnce)?.undocumentedLosses ?? 0 }

  /// Whether all violations of a guarantee are lost messages.
  func reportsOnlyLosses(_ guarantee: Guarantee) -> Bool {
    switch guarantee {
    case .atLeastOnce, .deadLetters: true
    case .exactlyOnceEffect: (count(.effectsAfterSettledAck) ?? 0) == 0
    // The other witnesses are about queues that vanished or came back, or about wrong routes.
    case .queueLifecycle, .routing:
      finding(guarantee)?.witnesses.allSatisfy { $0.message != nil } ?? false
    default: false
    }
  }
}

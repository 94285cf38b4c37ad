package import Environment
import Harness
package import Operations

/// A situation in which RabbitMQ documents that a mirrored queue can lose confirmed messages.
package struct MirrorFailure: Hashable, Sendable {
  /// The raw value is its name in results.json.
  package enum Cause: String, Hashable, Sendable, CaseIterable {
    case partition
    case unsynchronisedPromotion = "unsynchronised-promotion"
    case everyReplicaFailed = "every-replica-failed"
  }

  package var cause: Cause
  /// Nil for every mirrored queue.
  package var queue: QueueID?
  /// It cannot lose a message that had left the queue before this instant.
  package var from: Instant
  /// It cannot lose a message that was published after this instant. For a promotion, that is when
  /// the mirror joined the queue, which precedes `from`.
  package var lastPublish: Instant

  package init(_ cause: Cause, of queue: QueueID?, from: Instant, lastPublish: Instant) {
    self.cause = cause
    self.queue = queue
    self.from = from
    self.lastPublish = lastPublish
  }
}

extension [MirrorFailure] {
  /// Whether one of them can have lost a message that was in the queue at most for this period.
  package func explainLoss(in queue: QueueID, publishedAt: Instant, goneBy: Instant) -> Bool {
    contains { ($0.queue ?? queue) == queue && $0.from <= goneBy && publishedAt <= $0.lastPublish }
  }
}

/// Follows the synchronised replicas of each mirrored queue, to find when none was left or another
/// mirror was promoted.
struct MirrorTracker: Sendable {
  private struct Queue: Sendable {
    let id: QueueID
    /// Whether its policy refuses to promote an unsynchronised mirror at a graceful shutdown.
    let waitsForSync: Bool
    /// By leader, of which a partition can have several: its synchronised replicas in the last
    /// poll. Before the first poll, every node counts as one.
    var polled: [NodeID?: Set<NodeID>]
    /// Those that have failed since.
    var failed: Set<NodeID> = []
    /// Those of `failed` that still run, because their graceful shutdown has only begun.
    var stopping: Set<NodeID> = []
    /// When each current replica was first seen.
    var firstSeen: [NodeID: Instant] = [:]
    /// The index of its failure while it has no intact replica.
    var outage: Int?

    // order-free: a union
    var synchronised: Set<NodeID> { Set(polled.values.joined()) }
    var intact: Set<NodeID> { synchronised.subtracting(failed) }
  }

  private static let replicaFailures: [FaultEffect] = [
    .nodeStopped, .nodeKilled, .processCrashed, .diskFailed, .dataDestroyed,
  ]

  private(set) var failures: [MirrorFailure] = []
  private let nodes: Set<NodeID>
  private let restartsKeepMessages: Bool
  private var queues: [Queue]

  init(header: HistoryHeader, plans: [QueuePlan], rules: Rules) {
    restartsKeepMessages = rules.restartsKeepMessages
    let all = Set(header.nodes)
    nodes = all
    queues = header.queues.filter { $0.kind == .mirrored }.map { queue in
      let policy = plans.first { $0.id == queue.id }?.mirroring
      return Queue(
        id: queue.id, waitsForSync: policy.map { $0.promoteOnShutdown != .always } ?? false,
        polled: [nil: all])
    }
  }

  /// `planned` and `observed` have seen the event.
  mutating func observe(_ event: TimedEvent, planned: [Incident], observed: ObservedIncidents) {
    if queues.isEmpty { return }
    let now = event.at
    let current = (planned + observed.openIncidents).filter {
      $0.ended == .never && Self.replicaFailures.contains($0.effect)
    }
    var poll: BrokerEvent?
    if case .broker(let seen) = event.event { poll = seen }
    let start = poll == nil ? now : ObservedIncidents.onset(seenAt: now, in: FaultEffects(planned))
    for index in queues.indices where poll?.queue == nil || poll?.queue == queues[index].id {
      if let poll {
        let isHandover = isHandingOver(queues[index], among: planned, since: start)
        learn(poll, about: index, isHandover: isHandover, from: start, to: now)
      }
      let scope = EffectScope(type: .mirrored, queue: queues[index].id)
      func targets(_ isWanted: (Incident) -> Bool) -> [NodeID] {
        current.filter { isWanted($0) && scope.includes($0) }.flatMap {
          $0.nodes.isEmpty ? nodes : Set($0.nodes)
        }
      }
      let failed = targets { $0.effect != .nodeKilled }
      // A restarted mirror can rejoin the leader before it sees the other nodes. If the leader
      // fails then, the survivors are partitioned and each promotes itself.
      let queue = queues[index]
      let losesLeader = failed.contains { queue.polled[$0] != nil && !queue.failed.contains($0) }
      let hasPartlyJoinedMirror = observed.openIncidents.contains {
        $0.effect == .nodeStopped && $0.verified?.lowerBound ?? now < now
          && !queue.synchronised.isDisjoint(with: $0.nodes)
      }
      if losesLeader, hasPartlyJoinedMirror {
        let end = now + PlannedIncidents.settlingTime
        failures.append(MirrorFailure(.partition, of: queue.id, from: start, lastPublish: end))
      }
      let isAbrupt =
        !restartsKeepMessages
        || !queue.synchronised.isDisjoint(with: targets { $0.effect != .nodeStopped })
      let down = targets {
        $0.effect != .nodeStopped || $0.verified != nil || observed.openIncidents.contains($0)
      }
      queues[index].stopping = queue.stopping.union(queue.intact.intersection(failed)).subtracting(
        down)
      remove(failed, of: index, isAbrupt: isAbrupt, from: start, to: now)
    }
  }

  /// Whether the leader is in maintenance or shuts down gracefully, and may so be replaced only by
  /// a synchronised mirror.
  private func isHandingOver(_ queue: Queue, among planned: [Incident], since start: Instant)
    -> Bool
  {
    let ofLeader = planned.filter {
      start <= $0.ended && $0.nodes.contains { queue.polled[$0] != nil }
    }
    let isAbrupt = ofLeader.contains {
      $0.effect != .nodeStopped && Self.replicaFailures.contains($0.effect)
    }
    // A step that moves only mirrored queues changes their policy.
    let keepsPolicy = !planned.contains {
      $0.effect == .leaderMoved && $0.queueTypes == [.mirrored]
    }
    return !isAbrupt
      && ofLeader.contains {
        $0.effect == .leaderMoved && $0.ended == .never && !queue.intact.isDisjoint(with: $0.nodes)
          || $0.effect == .nodeStopped && start <= $0.from && queue.waitsForSync && keepsPolicy
      }
  }

  private mutating func learn(
    _ poll: BrokerEvent, about index: Int, isHandover: Bool, from start: Instant, to now: Instant
  ) {
    guard poll.kind == .leader || poll.kind == .replicas, let node = poll.node else { return }
    let queue = queues[index]
    var leaders = [node]
    if case .leaders(let all)? = poll.evidence { leaders = all }
    if poll.kind == .leader { queues[index].polled = [:] }
    for leader in leaders {
      queues[index].polled[leader] = queue.polled[leader] ?? queue.intact.union([leader])
      guard queue.polled[leader] == nil, !queue.intact.contains(leader) else { continue }
      // A mirror that is about to stop still has every message.
      let isComplete = queue.stopping.contains(leader) && queue.synchronised.contains(leader)
      if restartsKeepMessages, isHandover || isComplete { continue }
      failures.append(
        MirrorFailure(
          .unsynchronisedPromotion, of: queue.id, from: start,
          lastPublish: queue.firstSeen[leader] ?? now))
    }
    guard case .replicas(let replicas)? = poll.evidence else { return }
    let online = replicas.filter(\.isOnline)
    queues[index].polled[nil] = nil
    queues[index].polled[node] = Set(online.filter(\.isSynchronised).map(\.node) + [node])
    queues[index].failed.subtract(online.map(\.node))
    queues[index].firstSeen = [:]
    for replica in online {
      queues[index].firstSeen[replica.node] = queue.firstSeen[replica.node] ?? now
    }
  }

  /// `isAbrupt` says that a synchronised replica ended without a graceful shutdown.
  private mutating func remove(
    _ failed: [NodeID], of index: Int, isAbrupt: Bool, from start: Instant, to now: Instant
  ) {
    queues[index].failed.formUnion(failed)
    // order-free: each node by itself
    for node in failed { queues[index].firstSeen[node] = nil }
    // Polls report only changes, so replicas that come back as they were leave no event.
    if queues[index].intact.isEmpty, queues[index].synchronised.isDisjoint(with: failed) {
      queues[index].failed = Set(failed)
    }
    let queue = queues[index]
    if queue.intact.isEmpty, queue.outage == nil, isAbrupt {
      queues[index].outage = failures.count
      failures.append(
        MirrorFailure(.everyReplicaFailed, of: queue.id, from: start, lastPublish: .never))
    } else if !queue.intact.isEmpty, let outage = queues[index].outage.take() {
      failures[outage].lastPublish = now
    }
  }
}

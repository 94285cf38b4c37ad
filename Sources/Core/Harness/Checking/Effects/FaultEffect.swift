package import Operations

/// What a fault, or a failure that nobody planned, does to a cluster.
package enum FaultEffect: String, Hashable, Sendable, CaseIterable {
  /// A node's process or application ended, or is starting.
  case nodeStopped = "node-stopped"
  /// A node ended without a graceful shutdown. It is also stopped.
  case nodeKilled = "node-killed"
  /// Running nodes cannot reach each other.
  case linkCut = "link-cut"
  /// The simulator cuts links at times that the history does not record.
  case unrecordedCut = "unrecorded-cut"
  /// A process of a queue ended while its node kept running.
  case processCrashed = "process-crashed"
  /// A queue changed its leader or its replicas, or has several leaders.
  case leaderMoved = "leader-moved"
  case connectionBroken = "connection-broken"
  case publishersBlocked = "publishers-blocked"
  /// Links, disks or queues are slow, but lose nothing.
  case delayed
  case clockChanged = "clock-changed"
  /// Reads or writes fail.
  case diskFailed = "disk-failed"
  /// A disk has failed or was erased before, so its queues may need an operator.
  case diskDamaged = "disk-damaged"
  case dataDestroyed = "data-destroyed"
}

extension [FaultEffect] {
  /// The effects under which a queue may lose what is in flight, or requeue what consumers hold.
  package static let failures: Self = [
    .nodeStopped, .linkCut, .unrecordedCut, .processCrashed, .leaderMoved, .diskFailed,
    .diskDamaged,
  ]
  /// The effects that can change what a consumer receives, or when.
  package static let disturbances: Self = failures + [.connectionBroken, .delayed]
}

extension FaultKind {
  /// What it does while it is in force.
  package var effects: [FaultEffect] {
    if self == .storm { return [.linkCut, .processCrashed, .leaderMoved, .delayed] }
    let table: [(FaultEffect, Bool)] = [
      (.nodeStopped, stopsNode || startsNode),
      (.nodeKilled, killsProcess),
      (.linkCut, disconnectsPeers),
      (.processCrashed, has(.killsErlangProcess) && !affectsOnlyClients),
      (.leaderMoved, movesReplicas),
      (.connectionBroken, affectsOnlyClients || [.pause, .drain, .crashAtCall].contains(self)),
      (.publishersBlocked, form.tries == [.alarms]),
      (.delayed, onlyDelays),
      (.clockChanged, form.tries == [.clocks]),
      (.diskFailed, damagesDisk && !killsProcess),
      (.diskDamaged, damagesDisk),
      (.dataDestroyed, destroysData),
    ]
    return table.filter(\.1).map(\.0)
  }

  private var onlyDelays: Bool {
    [.slowLinks, .slowDisk, .synchronise, .enableFeatureFlags, .holdAtCall, .checkpoint].contains(
      self)
  }

  private var movesReplicas: Bool {
    has(.changesMembers) || [.setMirroring, .transferLeader, .drain, .crashAtCall].contains(self)
  }

  /// The queue types that one of its effects reaches; empty for all.
  package func queueTypes(reachedBy effect: FaultEffect) -> [QueueKind] {
    if has(.changesMembers) { return [.quorum, .stream] }
    // The caller may be the only process of a classic queue.
    if self == .crashAtCall { return [] }
    if effect == .leaderMoved, form.queues.isEmpty { return [.mirrored, .quorum, .stream] }
    return form.queues
  }
}

extension Exemption {
  /// The effects that can cause what it excuses. It is empty if a policy, a client or the user is
  /// the cause.
  package var causes: [FaultEffect] {
    switch self {
    case .deadLetterHandover, .requeuedMessages, .lostAck, .consumerFailover, .documentedLoss:
      .failures
    case .automaticAcks, .deliveryLimit, .transientQueue: .failures + [.connectionBroken]
    case .transientMessages: [.nodeStopped, .leaderMoved, .diskFailed, .diskDamaged]
    case .unreachableQueue: [.nodeStopped, .linkCut, .leaderMoved, .diskFailed, .diskDamaged]
    case .metadataPartition, .undoneDeclare: [.linkCut, .diskDamaged, .dataDestroyed]
    case .destroyedReplicas: [.dataDestroyed]
    case .manualRecovery: [.linkCut, .diskDamaged, .dataDestroyed]
    case .messageTTL, .lengthLimit, .rejectedPublishes, .cancelledConsumer, .consumerTimeout,
      .streamRetention, .deletedQueue, .discarded, .unroutedDeadLetter, .purged, .expectation:
      []
    }
  }
}

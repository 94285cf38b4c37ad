import Environment
package import Operations

/// Explains why a mirrored queue lost a confirmed message.
///
/// It follows the succession of masters back from the last one, to the first that lacked the
/// message, and asks whether the algorithm allowed that replica to lack it. A replica that the
/// confirm had to wait for has no excuse, and neither has any loss in a run whose nodes broke a
/// rule of the algorithm.
package struct LossAttribution: Sendable {
  var lineages: [QueueID: MasterLineage] = [:]
  var failures = FailureLog()
  var clients = ClientRecord()
  /// How long a channel may take to learn of a new mirror.
  var detectionTime = Duration.zero
  var nodes: [NodeID] = []
  /// Whether a node broke a rule on which the causes depend; see `SuccessionRules`.
  var hasBrokenRule = false
  var isAutohealing = false
  /// The queues whose policy has always said `ha-promote-on-shutdown: when-synced`.
  var keepingMasterOnShutdown: [QueueID] = []
  var acknowledgesAutomatically = false
  /// For each queue that dead-letters what it drops, the target.
  var deadLetterTargets: [QueueID: QueueID] = [:]

  /// Nil if nothing that mirrored queues allow explains the loss.
  package func cause(ofLosing message: MessageID, from queue: QueueID) -> LossCause? {
    guard !hasBrokenRule, let lineage = lineages[queue], let publish = clients.confirmed[message],
      let enqueue = lineage.enqueues[message]
    else { return nil }
    if let removedAt = lineage.removed[message] {
      if acknowledgesAutomatically { return .automaticAck }
      return mayLoseDeadLetter(from: queue, at: removedAt) ? .deadLettering : nil
    }
    let chain = lineage.survivors
    let survivors = chain.map { lineage.terms[$0] }
    guard let holder = survivors.firstIndex(where: { $0.held[message] != nil }) else {
      return cause(ofAbandoning: message, in: lineage)
    }
    guard holder > 0 else { return nil }
    let (master, successor) = (survivors[holder], survivors[holder - 1])
    if let mirror = successor.mirror {
      if keepingMasterOnShutdown.contains(queue), forbids(successor, afterShutdownOf: master) {
        return nil
      }
      return cause(ofPromoting: mirror, to: successor, after: master, publish, enqueue)
    }
    let wasEnqueuer = enqueue.term == chain[holder]
    return cause(ofRestarting: master, as: successor, publish, wasEnqueuer: wasEnqueuer)
      ?? cause(ofAbandoning: message, in: lineage)
  }

  /// A dead letter is lost on its way if a node or link fails, or with a master of its target.
  private func mayLoseDeadLetter(from queue: QueueID, at time: Instant) -> Bool {
    guard let target = deadLetterTargets[queue] else { return false }
    let start = max(clients.loadStartedAt, time + (Duration.zero - detectionTime))
    guard let terms = lineages[target]?.terms else { return true }
    return terms.dropFirst().contains { $0.startedAt >= start }
      || !failures.wereJoined(nodes, from: start, until: time + detectionTime)
  }

  /// A master that shuts down without a synchronised mirror drops its mirrors, unless it is cut off
  /// from them.
  private func forbids(
    _ successor: MasterLineage.Term, afterShutdownOf master: MasterLineage.Term
  ) -> Bool {
    guard successor.wasPromoted, !master.hasSynchronisedMirror, let end = master.endedAt else {
      return false
    }
    return failures.happened(.shutDown, on: master.node, from: end, until: end)
      && !failures.wasDisrupted(from: end, until: successor.startedAt)
  }

  /// The message was on masters that have no successor.
  private func cause(ofAbandoning message: MessageID, in lineage: MasterLineage) -> LossCause? {
    let (terms, chain) = (lineage.terms, lineage.survivors)
    let abandoned = terms.indices.filter { !chain.contains($0) && terms[$0].held[message] != nil }
    let isExcused = abandoned.contains { index in
      guard let fork = lineage.fork(of: index) else { return false }
      return mayFork(fork.origin, into: fork.branches)
    }
    guard isExcused else { return nil }
    let isSplit = abandoned.contains { index in
      chain.contains { terms[$0].overlaps(terms[index]) }
    }
    return isSplit ? .splitBrain : .singleSurvivor
  }

  /// Whether a failure kept masters from knowing of each other. Killed processes do not: a replica
  /// that restarts waits for those that may have outlived it.
  private func mayFork(_ origin: MasterLineage.Term, into branches: [MasterLineage.Term]) -> Bool {
    let starts = branches.map(\.startedAt)
    guard let first = starts.min(), let last = starts.max() else { return false }
    let start = min(first, origin.endedAt ?? first) + (Duration.zero - detectionTime)
    let involved = [origin.node] + branches.map(\.node)
    return failures.wasDisrupted(among: involved, from: start, until: last)
      || branches.contains { $0.wasPromoted && failures.hadUnknownPeer($0.node, at: $0.startedAt) }
  }

  private func cause(
    ofPromoting mirror: MasterLineage.Mirror, to successor: MasterLineage.Term,
    after master: MasterLineage.Term, _ publish: ClientRecord.Publish,
    _ enqueue: MasterLineage.Enqueue
  ) -> LossCause? {
    let node = successor.node
    if failures.happened(.lostDisk, on: node, from: mirror.joinedAt, until: successor.startedAt) {
      return .singleSurvivor
    }
    if enqueue.at > successor.startedAt {
      return mayFork(master, into: [successor]) ? .splitBrain : nil
    }
    if !mirror.isSynchronised {
      if let purgedAt = mirror.purgedAt, purgedAt >= enqueue.at { return .interruptedSync }
      if enqueue.at <= mirror.joinedAt {
        if let former = mirror.discarded, !mayDiscard(former) { return nil }
        return mirror.hasRejoined ? .rollingRestart : .unsynchronisedPromotion
      }
    }
    // A synchronised mirror holds the messages from before the master admitted it.
    let wasAdmitted = enqueue.mirrors.contains(node)
    guard enqueue.at + (wasAdmitted ? detectionTime : .zero) >= mirror.joinedAt else { return nil }
    if isCutOff(mirror, becoming: successor, from: master, publish, wasAdmitted: wasAdmitted) {
      return master.overlaps(successor) ? .splitBrain : .singleSurvivor
    }
    // A channel on another node learns of a mirror some time after the join, or after connecting.
    let recently = max(clients.loadStartedAt, publish.invokedAt + (Duration.zero - detectionTime))
    let meetings: [FailureLog.Kind] = [.connected(to: node), .joined(peer: node)]
    let hasJustMet = meetings.contains { kind in
      failures.happened(kind, on: publish.node, from: recently, until: publish.confirmedAt)
    }
    let isNew = mirror.joinedAt > recently || hasJustMet
    return isNew && publish.node != master.node ? .mirrorNotReady : nil
  }

  /// Whether a running, synchronised mirror had a reason to discard its messages.
  private func mayDiscard(_ lifetime: ClosedRange<Instant>) -> Bool {
    let start = max(lifetime.lowerBound, lifetime.upperBound + (Duration.zero - detectionTime))
    return failures.mayHaveExcludedMirror(from: start, until: lifetime.upperBound)
  }

  /// Whether a partition let the publish be confirmed without the mirror.
  private func isCutOff(
    _ mirror: MasterLineage.Mirror, becoming successor: MasterLineage.Term,
    from master: MasterLineage.Term, _ publish: ClientRecord.Publish, wasAdmitted: Bool
  ) -> Bool {
    let (node, start, end) = (successor.node, publish.invokedAt, publish.confirmedAt)
    // A policy can drop a mirror before anyone has detected that it is cut off.
    if let droppedAt = mirror.droppedAt, droppedAt <= end,
      failures.wasDisrupted(
        among: [node, master.node], from: droppedAt, until: successor.startedAt)
    {
      return true
    }
    // A pause or an autoheal ends a partition without a boot, as the master's admission shows.
    let admittedAt = mirror.joinedAt + (Duration.zero - detectionTime)
    let isOwnMirror = wasAdmitted && master.startedAt <= admittedAt
    let rejoinedAt = isOwnMirror ? admittedAt : Instant.zero
    if failures.isCutOff(node, from: master.node, start: start, end: end, rejoinedAt: rejoinedAt) {
      return true
    }
    return failures.joinTime(of: node, on: publish.node, start: start, end: end) == nil
      && publish.node != master.node
      && failures.isCutOff(node, from: publish.node, start: start, end: end)
  }

  /// The successor was no mirror: it started from its disk, or empty.
  private func cause(
    ofRestarting master: MasterLineage.Term, as successor: MasterLineage.Term,
    _ publish: ClientRecord.Publish, wasEnqueuer: Bool
  ) -> LossCause? {
    let (node, start, end) = (master.node, master.startedAt, successor.startedAt)
    if master.wasDiscarded, isAutohealing { return .splitBrain }
    if failures.happened(.lostDisk, on: node, from: start, until: end) { return .singleSurvivor }
    guard let storedAt = master.held[publish.message],
      failures.mayHaveLostWrite(on: node, madeAt: storedAt, until: end)
    else { return nil }
    // Other replicas confirmed the message before this one had synced it, and then failed too.
    let isCutOff = failures.isCutOff(
      node, from: publish.node, start: publish.invokedAt, end: publish.confirmedAt)
    return !wasEnqueuer || isCutOff ? .singleSurvivor : nil
  }
}

extension MasterLineage.Term {
  fileprivate func overlaps(_ other: MasterLineage.Term) -> Bool {
    let start = max(startedAt, other.startedAt)
    return [endedAt, other.endedAt].allSatisfy { end in end.map { $0 > start } ?? true }
  }
}

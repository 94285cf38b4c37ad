import Environment
import Harness
import Operations

extension FaultInjector {
  /// The pause before a rejected membership change is requested again.
  private static let retryInterval = Duration.milliseconds(500)

  /// The names of the plan's quorum queues, dead-letter queues included.
  private var quorumQueueNames: [String] { queues.filter { $0.kind == .quorum }.map(\.name) }

  /// Adds the node to every quorum queue, or removes it from every one.
  func changeMembership(of node: NodeID, isMember: Bool) async throws(SystemFailure) -> Proof {
    let broker: any MembershipChanges = try capability("changing the members of queues")
    let names = quorumQueueNames
    guard !names.isEmpty else { throw SystemFailure(.failed, "the plan has no quorum queue") }
    let before = await awaitMembers(of: names, broker)
    let changing = zip(names, before).filter { $0.1?.contains(node) != isMember }.map { $0.0 }
    guard !changing.isEmpty else {
      throw SystemFailure(
        .failed, "\(node) is already a member of \(isMember ? "every" : "no") quorum queue")
    }
    if !isMember {
      guard !before.contains(where: { $0 == [node] }) else {
        throw SystemFailure(.failed, "\(node) is the last member of a quorum queue")
      }
      changes.noteRemoval(of: node, from: changing)
    }
    try await setMembership(of: node, in: changing, isMember: isMember, broker)
    let wasMember = before.count { $0?.contains(node) == true }
    let wasOpposite = before.contains { $0?.contains(node) == !isMember }
    return {
      await repeatUntilEvidence {
        let now = await members(of: names, broker).lists
        let count = now.count { $0?.contains(node) == true }
        return Sighting(
          wasOpposite && now.allSatisfy { $0?.contains(node) == isMember },
          "\(node) was a member of \(wasMember) of \(names.count) quorum queues before, "
            + "and of \(count) after",
          FaultEvidence(figures: [
            FaultFigure(.queues, Int64(names.count)),
            FaultFigure(.before, Int64(wasMember), of: node),
            FaultFigure(.after, Int64(count), of: node),
          ]))
      }
    }
  }

  /// Kills the node, removes it from the cluster, erases its data, joins it as a new node and adds
  /// it to the quorum queues that it belonged to.
  func replace(_ node: NodeID) async throws(SystemFailure) -> Proof {
    let broker: any NodeReplacement = try capability("replacing nodes")
    let all = quorumQueueNames
    let lists = await awaitMembers(of: all, broker)
    let names = zip(all, lists).filter { $0.1?.contains(node) != false }.map { $0.0 }
    let before = try await broker.incarnation(of: node)
    changes.noteRemoval(of: node, from: names)
    if before != nil { try await broker.kill(node) }
    try await setMembership(of: node, in: names, isMember: false, broker)
    let peer = try await forget(node, broker)
    try await broker.reset(node)
    try await broker.launch(node)
    try await awaitBoot(of: [node], broker)
    try await setMembership(of: node, in: names, isMember: true, broker)
    return {
      await repeatUntilEvidence { () async throws(SystemFailure) in
        let now = try await broker.incarnation(of: node)
        let hasJoined = try await broker.clusterMembers(via: peer).contains(node)
        let serves = await broker.acceptsClients(node)
        let count = await members(of: names, broker).lists.count { $0?.contains(node) == true }
        let isNew = now != nil && now != before
        return Sighting(
          isNew && hasJoined && serves && count == names.count,
          "\(node) left the cluster and \(hasJoined ? "joined" : "did not join") again; it is a "
            + "member of \(count) of \(names.count) quorum queues",
          FaultEvidence(
            figures: [
              FaultFigure(.portOpen, serves ? 1 : 0, of: node),
              FaultFigure(.queues, Int64(names.count)), FaultFigure(.after, Int64(count), of: node),
            ],
            incarnations: [
              IncarnationChange(node: node, before: before?.description, after: now?.description)
            ]))
      }
    }
  }

  /// Repeats the change until every queue shows it. Throws if one does not within `patience`.
  /// A new member has to copy the queue's backlog first, so a change that the broker has accepted
  /// gets up to `catchUp` instead, if that is longer.
  func setMembership(
    of node: NodeID, in names: [String], isMember: Bool, catchUp: Duration = .zero,
    _ broker: any MembershipChanges
  ) async throws(SystemFailure) {
    let began = clock.now()
    var deadline = began + patience
    var pending = names
    var reason = "no request was sent"
    var attempt = 0
    while !pending.isEmpty {
      let (peer, lists) = await members(of: pending, broker, skipping: attempt)
      pending = zip(pending, lists).filter { $0.1?.contains(node) != isMember }.map { $0.0 }
      guard let first = pending.first else { return }
      if clock.now() >= deadline || Task.isCancelled {
        throw SystemFailure(
          .timedOut,
          "\(node) could not be \(isMember ? "added to" : "removed from") \(pending.count) quorum "
            + "queues, such as \(first): \(reason)")
      }
      if attempt > 0 { try? await clock.sleep(for: Self.retryInterval) }
      attempt += 1
      do throws(SystemFailure) {
        guard let peer else { throw SystemFailure(.failed, "no node answers") }
        if isMember {
          try await broker.addMember(node, to: pending, via: peer)
        } else {
          try await broker.removeMember(node, from: pending, via: peer)
        }
        deadline = began + max(patience, catchUp)
        reason = "the request was accepted, but the change was not committed in time"
      } catch {
        reason = error.description
      }
    }
  }

  /// Removes a stopped node from the cluster, and returns the peer that no longer lists it. Peers
  /// reject that until they have noticed that the node is down.
  private func forget(
    _ node: NodeID, _ broker: any NodeReplacement
  ) async throws(SystemFailure) -> NodeID {
    let deadline = clock.now() + patience
    var reason = "no other node is running"
    while clock.now() < deadline, !Task.isCancelled {
      for peer in await runningNodes() where peer != node {
        do throws(SystemFailure) {
          try await broker.forget(node, via: peer)
          let remaining = try await broker.clusterMembers(via: peer)
          if !remaining.contains(node) { return peer }
          reason = "\(peer) still lists it"
        } catch {
          reason = error.description
        }
      }
      try? await clock.sleep(for: Self.retryInterval)
    }
    throw SystemFailure(.timedOut, "\(node) could not be removed from the cluster: \(reason)")
  }

  /// The members of each queue, after waiting for elections that are in progress.
  private func awaitMembers(
    of names: [String], _ broker: any MembershipChanges
  ) async -> [[NodeID]?] {
    let deadline = clock.now() + evidenceWithin
    while true {
      let lists = await members(of: names, broker).lists
      let isComplete = lists.allSatisfy { $0 != nil }
      if isComplete || clock.now() >= deadline || Task.isCancelled { return lists }
      try? await clock.sleep(for: Self.probeInterval)
    }
  }

  /// The members of each queue, from the running node that reaches the most leaders. `skipping`
  /// rotates the order of the nodes, so that retries get past one on the minority side.
  private func members(
    of names: [String], _ broker: any MembershipChanges, skipping: Int = 0
  ) async -> (peer: NodeID?, lists: [[NodeID]?]) {
    var bestPeer: NodeID?
    var best = [[NodeID]?](repeating: nil, count: names.count)
    if names.isEmpty { return (nil, []) }
    let peers = await runningNodes()
    for index in peers.indices {
      let peer = peers[(index + skipping) % peers.count]
      guard let lists = try? await broker.members(of: names, via: peer) else { continue }
      let known = lists.count { $0 != nil }
      let knownBefore = best.count { $0 != nil }
      if bestPeer == nil || known > knownBefore { (bestPeer, best) = (peer, lists) }
      if known == names.count { break }
    }
    return (bestPeer, best)
  }
}

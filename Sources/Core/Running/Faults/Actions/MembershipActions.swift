import Environment
import Harness
import Operations
import SystemControl

/// Adds the node to every quorum queue, or removes it from every one. The evidence is the number of
/// queues whose Raft leader lists the node.
struct ChangeMembership: FaultAction {
  let step: ActiveStep
  let isMember: Bool
  let requirement = NodeRequirement.serving
  let dependsOnQueues = true

  func affectedQueues(of targets: [NodeID], in snapshot: ClusterSnapshot) -> [QueuePlan]? {
    isMember ? changing(targets, in: snapshot) : nil
  }

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    for kind in [QueueKind.quorum, .stream] where !isMember {
      if let reason = snapshot.obstacle(toLosing: targets, from: kind) { return reason }
    }
    guard changing(targets, in: snapshot).isEmpty else { return nil }
    return "the target is a member of "
      + (isMember ? "every quorum queue that has a leader" : "no quorum queue")
  }

  private func changing(_ targets: [NodeID], in snapshot: ClusterSnapshot) -> [QueuePlan] {
    [QueueKind.quorum, .stream].flatMap { kind in
      snapshot.queues(of: kind) { $0.replicas.contains { targets.contains($0.node) } != isMember }
    }
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let node = nodes[0]
    let broker: any MembershipChanges = try cluster.capability("changing the members of queues")
    let members = QuorumMembers(cluster: cluster, broker: broker)
    let names = members.queueNames
    guard !names.isEmpty else { throw SystemFailure(.failed, "the plan has no quorum queue") }
    let before = await members.awaitLists(of: names)
    let changing = zip(names, before).filter { $0.1?.contains(node) != isMember }.map { $0.0 }
    guard !changing.isEmpty else {
      throw SystemFailure(
        .failed, "\(node) is already a member of \(isMember ? "every" : "no") quorum queue")
    }
    if !isMember {
      guard !before.contains(where: { $0 == [node] }) else {
        throw SystemFailure(.failed, "\(node) is the last member of a quorum queue")
      }
      state.update {
        $0.damage.removals.append(NodeDamage.Membership(node: node, queues: changing))
      }
    }
    try await members.set(node, in: changing, isMember: isMember)
    let wasMember = before.count { $0?.contains(node) == true }
    let wasOpposite = before.contains { $0?.contains(node) == !isMember }
    return {
      await cluster.poll {
        let now = await members.query(names).lists
        let count = now.count { $0?.contains(node) == true }
        var result = VerificationResult(
          wasOpposite && now.allSatisfy { $0?.contains(node) == isMember },
          "\(node) was a member of \(wasMember) of \(names.count) quorum queues before, "
            + "and of \(count) after")
        result.record([.queues: names.count])
        result.record([.before: wasMember, .after: count], of: node)
        return result
      }
    }
  }

  /// Adds removed members back. A wiped node may have left its queues in order to rejoin.
  static func undoAll(wiped: [NodeID], catchUp: Duration, _ cleanup: inout FaultCleanup) async {
    let cluster = cleanup.step.cluster
    guard let broker = cluster.system as? any MembershipChanges else { return }
    let size = cluster.system.nodes.count
    let everywhere = cluster.queues.filter {
      $0.kind.usesMajority && $0.replicas(among: size) == size
    }
    let members = QuorumMembers(cluster: cluster, broker: broker)
    for removal in cleanup.step.state.current.damage.removals
    where !cluster.lost.contains(removal.node) {
      let action = "restore the members on \(removal.node)"
      await cleanup.attempt(action) { () async throws(SystemFailure) in
        try await members.set(removal.node, in: removal.queues, isMember: true, catchUp: catchUp)
      }
    }
    let (names, streams) = (everywhere.map(\.name), everywhere.filter { $0.kind == .stream })
    for node in wiped {
      await cleanup.attempt("restore the members on \(node)") { () async throws(SystemFailure) in
        // A stream may still list its replica on the node, which RabbitMQ does not restart.
        try await members.set(node, in: streams.map(\.name), isMember: false)
        if try await members.set(node, in: names, isMember: true, catchUp: catchUp) {
          cluster.setup.add(.operatorStep, "added the replicas on \(node) back after the load")
        }
      }
    }
  }
}

/// Kills the node, removes it from the cluster, erases its data, joins it as a new node and adds it
/// to the quorum queues that it belonged to.
struct ReplaceNode: FaultAction {
  let step: ActiveStep

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    snapshot.obstacle(toLosing: targets)
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let node = nodes[0]
    let broker: any NodeReplacement = try cluster.capability("replacing nodes")
    let members = QuorumMembers(cluster: cluster, broker: broker)
    let all = members.queueNames
    let lists = await members.awaitLists(of: all)
    let names = zip(all, lists).filter { $0.1?.contains(node) != false }.map { $0.0 }
    let before = try await broker.incarnation(of: node)
    state.update { $0.damage.removals.append(NodeDamage.Membership(node: node, queues: names)) }
    if before != nil { try await broker.kill(node) }
    let streams = cluster.queues.filter { $0.kind == .stream }.map(\.name).filter(names.contains)
    try await members.set(node, in: names.filter { !streams.contains($0) }, isMember: false)
    let peer = try await forget(node, broker)
    try await broker.reset(node)
    state.update { $0.damage.erase(node) }
    try await broker.launch(node)
    try await step.awaitBoot(of: [node], broker)
    // RabbitMQ does not complete the removal of a stream replica while its node is down.
    try await members.set(node, in: streams, isMember: false)
    try await members.set(node, in: names, isMember: true)
    return {
      await cluster.poll { () async throws(SystemFailure) in
        let now = try await broker.incarnation(of: node)
        let hasJoined = try await broker.clusterMembers(via: peer).contains(node)
        let serves = await broker.acceptsClients(node)
        let count = await members.query(names).lists.count { $0?.contains(node) == true }
        let isNew = now != nil && now != before
        var result = VerificationResult(
          isNew && hasJoined && serves && count == names.count,
          "\(node) left the cluster and \(hasJoined ? "joined" : "did not join") again; it is a "
            + "member of \(count) of \(names.count) quorum queues")
        result.record([.portOpen: serves ? 1 : 0], of: node)
        result.record([.queues: names.count])
        result.record([.after: count], of: node)
        result.recordProcess(of: node, before: before, after: now)
        return result
      }
    }
  }

  /// Completes a replacement that failed after the node had left the cluster.
  func resetIfForgotten(_ node: NodeID) async throws(SystemFailure) {
    guard let broker = cluster.system as? any NodeReplacement,
      state.current.damage.removals.contains(where: { $0.node == node })
    else { return }
    var isForgotten = false
    for peer in await cluster.runningNodes() {
      guard let members = try? await broker.clusterMembers(via: peer) else { continue }
      if members.contains(node) { return }
      isForgotten = true
    }
    if isForgotten { try await broker.reset(node) }
  }

  /// Removes a stopped node from the cluster, and returns the peer that no longer lists it. Peers
  /// reject that until they have noticed that the node is down.
  private func forget(
    _ node: NodeID, _ broker: any NodeReplacement
  ) async throws(SystemFailure) -> NodeID {
    let deadline = cluster.clock.now() + cluster.patience
    var reason = "no other node is running"
    while cluster.clock.now() < deadline, !Task.isCancelled {
      for peer in await cluster.runningNodes() where peer != node {
        do throws(SystemFailure) {
          try await broker.forget(node, via: peer)
          let remaining = try await broker.clusterMembers(via: peer)
          if !remaining.contains(node) { return peer }
          reason = "\(peer) still lists it"
        } catch {
          // The node is gone but a queue still has it as a member, which a retry would hide.
          if error.kind == .failed,
            (try? await broker.clusterMembers(via: peer))?.contains(node) == false
          {
            throw error
          }
          reason = error.description
        }
      }
      try? await cluster.clock.sleep(for: QuorumMembers.retryInterval)
    }
    throw SystemFailure(.timedOut, "\(node) could not be removed from the cluster: \(reason)")
  }
}

import Environment
import Harness
import Operations
import Simulator
import SystemControl

/// What is done to a scripted cluster.
extension ScriptedCluster {
  func declare(_ plan: QueuePlan) {
    guard !queues.contains(where: { $0.name == plan.name }) else { return }
    let leader = script.ledBy[plan.name] ?? nodes[0]
    let others = nodes.filter { $0 != leader }
    let members =
      switch plan.kind {
      case .plain: [leader]
      case .mirrored:
        plan.mirroring.replicas == 0
          ? nodes : [leader] + others.prefix(max(0, plan.mirroring.replicas - 1))
      case .quorum, .stream: [leader] + others.prefix(max(0, plan.groupSize - 1))
      }
    queues.append(ScriptedQueue(name: plan.name, kind: plan.kind, members: members))
  }

  func kill(_ node: NodeID) {
    guard state(node).isUp else { return }
    states[node]?.isUp = false
    states[node]?.isSuspended = false
    states[node]?.isDrained = false
    states[node]?.alarms = []
    // Who restarts has forgotten what it held against others.
    partitioned.removeAll { $0.contains(node) }
    for queue in queues where queue.kind == .plain {
      // What is on disk comes back; who held something has lost its connection.
      for copy in queue.copies where copy.leader == node {
        for holder in copy.holders { copy.requeue(holder.session) }
        copy.consumers = []
        copy.pending = []
      }
    }
    var hit = sessions.filter { $0.node == node }
    if script.isNondeterministic {
      // The planted wrong: the order of a Set is another one in every process.
      let order = Array(Set(hit.indices))
      hit = order.map { hit[$0] }
    }
    for session in hit { session.close("\(node) was killed") }
    changed()
  }

  func launch(_ node: NodeID) {
    states[node]?.isUp = true
    states[node]?.isSilent = false
    states[node]?.isBooting = true
    let life = state(node).lives + 1
    states[node]?.lives = life
    if hangingBoots[node, default: 0] > 0 {
      hangingBoots[node, default: 0] -= 1
      return
    }
    executor.schedule(at: executor.now + script.boot) { [self] in
      guard state(node).isUp, state(node).lives == life else { return }
      states[node]?.isBooting = false
      changed()
    }
  }

  func suspend(_ node: NodeID, _ isSuspended: Bool) {
    states[node]?.isSuspended = isSuspended
    changed()
  }

  func cut(_ ways: [LinkWay], onlyStream: Bool) {
    for way in ways {
      cuts[way] = executor.now
      if !onlyStream, cuts[way.reversed] == nil { cuts[way.reversed] = executor.now }
      passed[way] = 0
    }
    executor.schedule(at: executor.now + netTick) { [self] in giveUp() }
    changed()
  }

  /// Nodes whose link has carried nothing for the net-tick give each other up.
  private func giveUp() {
    for a in nodes {
      for b in nodes where a < b && !areSplit(a, b) {
        let way = LinkWay(from: .node(a), to: .node(b))
        let since = [cuts[way], cuts[way.reversed]].compactMap(\.self).min()
        guard let since, executor.now >= since + netTick, state(a).isUp, state(b).isUp else {
          continue
        }
        partitioned.append([a, b])
      }
    }
    if handling == .pauseMinority {
      let lonely = minority
      paused += lonely
      for node in lonely { kill(node) }
    }
    changed()
  }

  /// The nodes that see no majority.
  private var minority: [NodeID] {
    nodes.filter { node in
      state(node).isUp && nodes.count { !areSplit(node, $0) } * 2 <= nodes.count
    }
  }

  func open(_ ways: [LinkWay]) {
    for way in ways {
      cuts[way] = nil
      cuts[way.reversed] = nil
      passed[way] = 1_000
    }
    if cuts.isEmpty { endPartition() }
    changed()
  }

  /// Who has lost restarts and joins the others; under `ignore` nobody does.
  private func endPartition() {
    if handling == .autoheal {
      let losers = minority
      for node in losers { kill(node) }
      for node in losers { launch(node) }
    }
    let back = paused
    paused = []
    for node in back where !state(node).isUp { launch(node) }
  }

  /// Gives a mirrored queue so many replicas; new ones lack what is in it, unless they are brought
  /// up to date at once.
  func mirror(_ queue: ScriptedQueue, as mirroring: Mirroring) {
    guard queue.kind == .mirrored, let copy = queue.copies.first else { return }
    queue.replicas = mirroring.replicas == 0 ? nodes.count : mirroring.replicas
    let missing = max(0, queue.replicas - copy.members.count)
    let joining = nodes.filter { !copy.members.contains($0) && state($0).serves }.prefix(missing)
    if mirroring.syncMode == .manual, !joining.isEmpty {
      copy.unmirrored = copy.messages
      unsynchronised.formUnion(joining)
    }
    copy.members = Array((copy.members + joining).prefix(queue.replicas))
    changed()
  }

  /// Brings all mirrors up to date.
  func synchronise() {
    unsynchronised = []
    isSynchronised = true
    for queue in queues { for copy in queue.copies { copy.unmirrored = [] } }
  }

  func reset(_ node: NodeID) {
    let hit = sessions.filter { $0.node == node }
    resets[node, default: 0] += hit.count
    for session in hit { session.close("connection reset") }
  }

  /// What one node says of a queue; nil if it does not know it.
  func view(of queue: ScriptedQueue, on node: NodeID) -> QueueState? {
    guard let copy = queue.copies.first(where: { $0.members.contains(node) }) ?? queue.copies.first
    else { return nil }
    let leader = copy.leader.flatMap { state($0).serves ? $0 : nil }
    let counts = leader != nil && !script.countless.contains(node)
    let isRefilled =
      script.refilled.map { refilled in
        executor.now >= refilled.from && executor.now < refilled.from + refilled.for
      } ?? false
    let extra = isRefilled ? 1 : 0
    return QueueState(
      name: queue.name, leader: leader,
      replicas: copy.members.map { member in
        ReplicaState(
          node: member, online: state(member).isUp && !state(member).isBooting,
          synchronised: !lacks(member, of: queue),
          depth: script.countless.contains(node) ? nil : copy.depth + extra)
      },
      ready: counts ? copy.ready.count + extra : nil,
      unacknowledged: counts ? copy.unacknowledged : nil)
  }

  /// What one node says of the cluster.
  func view(of node: NodeID) -> ClusterView {
    let running = nodes.filter { other in
      state(other).serves && (other == node || (!isCut(node, other) && !areSplit(node, other)))
    }
    let partitioned = nodes.filter { areSplit(node, $0) }
    let isIll =
      script.illness.map { illness in
        executor.now >= illness.from && executor.now < illness.from + illness.for
      } ?? false
    if script.partitionStays || isIll, partitioned.isEmpty, node == nodes[0] {
      return ClusterView(running: running, partitioned: Array(nodes.suffix(1)))
    }
    return ClusterView(running: running, partitioned: partitioned)
  }

  /// Whether a mirror lacks something.
  private func lacks(_ member: NodeID, of queue: ScriptedQueue) -> Bool {
    if queue.kind != .mirrored { return false }
    let isLate = script.lackingFrom.map { executor.now >= $0 && !isSynchronised } ?? false
    return unsynchronised.contains(member) || isLate && member == nodes.last
  }
}

import DequeModule
import Environment
import Harness
import Operations
import Simulator
import SystemControl

/// A node of a scripted cluster.
struct ScriptedNode {
  var isUp = true
  var isSuspended = false
  var isSilent = false
  /// It runs and serves nobody yet.
  var isBooting = false
  /// How often it was started.
  var lives = 1
  /// It goes on as the next version.
  var isUpgraded = false
  var disk = DiskProbe()
  var dataEntries = 1
  var hasNewFlag = false
  var isDrained = false
  /// It was removed from the cluster and has not been reset.
  var isForgotten = false
  var alarms: [ResourceAlarm] = []

  var serves: Bool { isUp && !isBooting && !isSuspended }
}

/// The nodes of a cluster, which are numbered from 1.
struct ScriptedNodes {
  private var all: [ScriptedNode]

  init(count: Int) { all = Array(repeating: ScriptedNode(), count: count) }

  subscript(_ node: NodeID) -> ScriptedNode? {
    get {
      let place = Int(node.rawValue) - 1
      return all.indices.contains(place) ? all[place] : nil
    }
    set {
      let place = Int(node.rawValue) - 1
      if let newValue, all.indices.contains(place) { all[place] = newValue }
    }
  }
}

/// A small model of a cluster with plain, mirrored and quorum queues, in virtual time: enough of
/// what brokers do for every branch of a run to be taken, and no more.
///
/// Mirrored queues split with the cluster once a link has been cut for the net-tick, and what a
/// copy without replicas held is gone; quorum queues need a majority; plain ones wait for their
/// node. Everything happens on the executor's thread.
final class ScriptedCluster {
  let executor: VirtualExecutor
  let nodes: [NodeID]
  let netTick: Duration
  let handling: PartitionHandling
  let script: Script
  var states: ScriptedNodes
  var queues: [ScriptedQueue] = []
  var sessions: [ScriptedSession] = []
  /// The ways that carry nothing, each with when that began.
  var cuts: [LinkWay: Instant] = [:] {
    didSet { silentPairs = Set(cuts.keys.map(\.pair)) }
  }
  /// The ends of those ways, in either order; asked for every message.
  private var silentPairs: Set<Int> = []
  var shapes: [LinkWay: LinkConditions] = [:]
  /// How many bytes wait in cut ways, in words of the probe.
  var passed: [LinkWay: Int] = [:]
  var resets: [NodeID: Int] = [:]
  var peerResets: [NodeID: Int] = [:]
  /// Mirrors that lack something.
  var unsynchronised: Set<NodeID> = []
  /// Somebody has asked for the mirrors to be brought up to date.
  var isSynchronised = false
  /// How often each method was called.
  var calls: [String: Int] = [:]
  var hangingBoots: [NodeID: Int]
  /// Pairs of nodes that gave each other up and have not restarted since.
  var partitioned: [[NodeID]] = []
  /// Nodes of a minority that went down by themselves until the partition is over.
  var paused: [NodeID] = []
  /// Work that waits for a way or a leader, oldest first.
  private var parked: [(ScriptedCluster) -> Bool] = []

  init(executor: VirtualExecutor, plan: ClusterPlan, script: Script) {
    self.executor = executor
    nodes = (1...UInt32(plan.nodes)).map { NodeID($0) }
    netTick = plan.netTick
    handling = plan.partitionHandling
    self.script = script
    hangingBoots = script.hangingBoots
    unsynchronised = script.unsynchronised
    states = ScriptedNodes(count: plan.nodes)
  }

  func state(_ node: NodeID) -> ScriptedNode { states[node] ?? ScriptedNode(isUp: false) }

  // MARK: - Who sees whom

  /// Whether bytes pass from one node to the other and back.
  func isCut(_ a: NodeID, _ b: NodeID) -> Bool {
    if a == b { return false }
    return isCut(LinkWay(from: .node(a), to: .node(b)))
      || state(a).isSuspended || state(b).isSuspended
  }

  /// Whether two nodes have given each other up.
  func areSplit(_ a: NodeID, _ b: NodeID) -> Bool {
    partitioned.contains { $0 == [min(a, b), max(a, b)] }
  }

  func clientsAreCut(from node: NodeID) -> Bool {
    isCut(LinkWay(from: .clients(node), to: .node(node)))
  }

  private func isCut(_ way: LinkWay) -> Bool {
    !silentPairs.isEmpty && silentPairs.contains(way.pair)
  }

  /// The copy of a queue that a node uses now; nil while there is none that answers.
  func copy(of queue: ScriptedQueue, seenBy node: NodeID) -> QueueCopy? {
    guard state(node).serves else { return nil }
    let reachable = queue.copies.lazy.filter { [self] copy in
      guard let leader = copy.leader, state(leader).serves else { return false }
      if queue.kind == .quorum {
        return !isCut(node, leader) && majority(of: queue, around: leader)
      }
      return copy.members.contains(node) || (!isCut(node, leader) && !areSplit(node, leader))
    }
    return reachable.first { $0.members.contains(node) } ?? reachable.first
  }

  func majority(of queue: ScriptedQueue, around node: NodeID) -> Bool {
    guard let members = queue.copies.first?.members else { return false }
    return members.count { state($0).serves && !isCut(node, $0) } > members.count / 2
  }

  // MARK: - Work

  /// Does something now or as soon as it can be done; `work` says whether it was.
  func perform(_ work: @escaping (ScriptedCluster) -> Bool) {
    if !work(self) { parked.append(work) }
  }

  /// Something has changed: leaders follow, then what was parked is tried again.
  func changed() {
    for queue in queues { reconsider(queue) }
    let waiting = parked
    parked = []
    for work in waiting { perform(work) }
    for queue in queues { for copy in queue.copies { deliver(queue, copy) } }
  }

  func reconsider(_ queue: ScriptedQueue) {
    switch queue.kind {
    case .plain: break
    case .mirrored: reconsiderMirrors(queue)
    case .quorum, .stream: reconsiderQuorum(queue)
    }
    for copy in queue.copies { confirm(queue, copy) }
  }

  private func reconsiderMirrors(_ queue: ScriptedQueue) {
    for copy in queue.copies {
      let before = copy.leader
      copy.members.removeAll { !state($0).isUp }
      guard let leader = copy.leader else { continue }
      if leader != before {
        lead(copy)
        if unsynchronised.contains(leader) { copy.forgetUnmirrored() }
      }
      let lost = copy.members.filter { areSplit(leader, $0) }
      if lost.isEmpty { continue }
      copy.members.removeAll { lost.contains($0) }
      queue.copies.append(copy.split(members: lost))
    }
    // What only dead nodes had is gone.
    queue.copies.removeAll { $0.members.isEmpty }
    let lone = nodes.filter { node in
      state(node).isUp && !state(node).isBooting
        && !queue.copies.contains { $0.members.contains(node) }
    }
    for node in lone {
      if let copy = queue.copies.first(where: { copy in
        copy.leader.map { !isCut(node, $0) && !areSplit(node, $0) } ?? false
      }) {
        if copy.members.count < queue.replicas { copy.members.append(node) }
      } else if queue.copies.isEmpty {
        queue.copies.append(QueueCopy(members: [node]))
      }
    }
  }

  /// Consumers and unacked messages are replicated, so they survive an election.
  private func reconsiderQuorum(_ queue: ScriptedQueue) {
    guard let copy = queue.copies.first, let leader = copy.leader else { return }
    if state(leader).serves, majority(of: queue, around: leader) { return }
    guard
      let next = copy.members.first(where: {
        $0 != leader && state($0).serves && majority(of: queue, around: $0)
      })
    else { return }
    copy.members.removeAll { $0 == next }
    copy.members.insert(next, at: 0)
    // What no majority has is forgotten, without an answer.
    copy.pending = []
  }

  /// A promoted mirror cancels all consumers and requeues unacked messages.
  private func lead(_ copy: QueueCopy) {
    // Cancel first: requeueing removes the session's consumer.
    for consumer in copy.consumers { consumer.session.cancelConsumer(consumer.incarnation) }
    copy.consumers = []
    for holder in copy.holders { copy.requeue(holder.session) }
  }

  /// Confirms what all replicas that count have.
  func confirm(_ queue: ScriptedQueue, _ copy: QueueCopy) {
    guard let leader = copy.leader, state(leader).serves, !copy.pending.isEmpty else { return }
    if nodes.contains(where: { !state($0).alarms.isEmpty }) { return }
    let isReplicated =
      switch queue.kind {
      case .plain: true
      case .mirrored: copy.members.allSatisfy { !isCut(leader, $0) }
      case .quorum, .stream: majority(of: queue, around: leader)
      }
    guard isReplicated else { return }
    let pending = copy.pending
    copy.pending = []
    let delay = queue.kind == .plain ? .zero : slowness(of: copy, around: leader)
    for publish in pending {
      copy.ready.append(QueuedMessage(message: publish.message))
      if delay == .zero {
        publish.confirm()
      } else {
        executor.schedule(at: executor.now + delay) { publish.confirm() }
      }
    }
    deliver(queue, copy)
  }

  /// How long the slowest replica takes to answer the leader.
  private func slowness(of copy: QueueCopy, around leader: NodeID) -> Duration {
    if shapes.isEmpty { return .zero }
    return copy.members.reduce(.zero) { slowest, member in
      let way = LinkWay(from: .node(leader), to: .node(member))
      let delays = [shapes[way], shapes[way.reversed]].compactMap { $0?.delay }
      return max(slowest, delays.reduce(.zero, +))
    }
  }

  /// Hands ready messages to consumers with room, in turn.
  func deliver(_ queue: ScriptedQueue, _ copy: QueueCopy) {
    guard let leader = copy.leader, state(leader).serves, !script.holdsBack(queue.name) else {
      return
    }
    var turn = 0
    while !copy.ready.isEmpty, turn < copy.consumers.count {
      let consumer = copy.consumers[turn]
      let session = consumer.session
      guard session.isOpen(consumer.incarnation), !isCut(session.node, leader),
        copy.count(heldBy: session) < consumer.prefetch, let next = copy.ready.popFirst()
      else {
        turn += 1
        continue
      }
      copy.hold(next, as: session.deliver(next), by: session)
      copy.consumers.remove(at: turn)
      copy.consumers.append(consumer)
      turn = 0
    }
  }
}

extension LinkWay {
  /// A number for both directions of a link.
  fileprivate var pair: Int {
    max(from.number, to.number) << 20 | min(from.number, to.number)
  }
}

extension LinkEnd {
  fileprivate var number: Int {
    switch self {
    case .node(let node): 2 * Int(node.rawValue)
    case .clients(let node): 2 * Int(node.rawValue) + 1
    }
  }
}

import Environment
import Harness
package import Operations
package import SystemControl

/// Watches the cluster from outside the protocol and reports what changes: leaders, partitions,
/// nodes that stop or begin to answer, and what can be seen of them.
package struct ClusterMonitor: Sendable {
  private let system: any QueueInspection
  private let queues: [QueueDescription]
  /// By queue: every leader that some node saw when any was seen last.
  private var leaders: [[NodeID]]
  private var partitioned = false
  private var up: [Bool]
  private var unsynchronised: [Bool]
  /// By queue: the replicas that each of its leaders saw last; mirrored queues only.
  private var replicas: [[NodeID: [ReplicaSight]]]
  private let states: NodeStateLog
  private let lost: LostNodes

  /// A monitor of these queues; all nodes are taken to be up. What they are seen to be goes into a
  /// log that others may write to as well.
  package init(
    system: any QueueInspection, queues: [QueueDescription], states: NodeStateLog = NodeStateLog(),
    lost: LostNodes = LostNodes()
  ) {
    self.system = system
    self.queues = queues
    self.states = states
    self.lost = lost
    leaders = Array(repeating: [], count: queues.count)
    up = Array(repeating: true, count: system.nodes.count)
    unsynchronised = Array(repeating: false, count: queues.count)
    replicas = Array(repeating: [:], count: queues.count)
  }

  /// Asks every node once and returns what has changed since the last time.
  package mutating func poll() async -> [Event] {
    var events: [BrokerEvent] = []
    var anyPartition = false
    var answers = 0
    let seen = await look()
    let gone = lost.all
    for (index, (node, state)) in seen.enumerated() {
      let isServing = state.serves(as: node)
      answers += isServing ? 1 : 0
      anyPartition = anyPartition || (state.partitioned ?? []).contains { !gone.contains($0) }
      if isServing != up[index] {
        up[index] = isServing
        events.append(
          BrokerEvent(
            kind: isServing ? .nodeUp : .nodeDown, node: node, detail: "",
            evidence: .node(state)))
      }
    }
    events += states.changes(seen)
    if anyPartition != partitioned, anyPartition || answers >= system.nodes.count - gone.count {
      partitioned = anyPartition
      events.append(BrokerEvent(kind: anyPartition ? .partitioned : .healed))
    }
    if !queues.isEmpty { await events.append(contentsOf: queueChanges()) }
    return events.map { .broker($0) }
  }

  /// What each node is seen to be.
  private func look() async -> [(node: NodeID, state: NodeState)] {
    let system = system
    let states = await askAll { node in
      var state = await NodeState.outside(of: node, in: system)
      state.see(try? await system.clusterView(of: node), of: system.nodes)
      return state
    }
    return zip(system.nodes, states).map { ($0, $1 ?? NodeState()) }
  }

  /// Asks all nodes at the same time, so that those that do not answer delay nobody.
  private func askAll<Answer: Sendable>(
    _ question: @escaping @Sendable (NodeID) async -> Answer?
  ) async -> [Answer?] {
    await withTaskGroup(of: (Int, Answer?).self) { group in
      for (index, node) in system.nodes.enumerated() {
        group.addTask { (index, await question(node)) }
      }
      var answers: [Answer?] = Array(repeating: nil, count: system.nodes.count)
      for await (index, answer) in group { answers[index] = answer }
      return answers
    }
  }

  /// Each side of a partition may have a leader of its own: all of them are named.
  private mutating func queueChanges() async -> [BrokerEvent] {
    var seen: [[NodeID]] = Array(repeating: [], count: queues.count)
    var lacking: [[NodeID]] = Array(repeating: [], count: queues.count)
    var rosters: [BrokerEvent] = []
    var answers = 0
    let (system, names) = (system, queues.map(\.name))
    let all =
      if let joint = system as? any JointQueueInspection {
        await joint.queueStates(names, onEach: system.nodes)
      } else {
        await askAll { try? await system.queueStates(names, on: $0) }
      }
    for (node, states) in zip(system.nodes, all) {
      guard let states else { continue }
      answers += 1
      for (index, queue) in queues.enumerated() {
        guard let state = states.first(where: { $0.name == queue.name }) else { continue }
        if let leader = state.leader, !seen[index].contains(leader) { seen[index].append(leader) }
        if queue.kind == .mirrored { rosters += replicaChanges(state, of: index, on: node) }
        for replica in state.replicas where replica.online && !replica.synchronised {
          if !lacking[index].contains(replica.node) { lacking[index].append(replica.node) }
        }
      }
    }
    let changes = leaderChanges(seen) + rosters
    return answers == 0 ? changes : changes + synchronisationChanges(lacking)
  }

  /// What a node sees of a queue that it leads itself: others may see what was.
  private mutating func replicaChanges(
    _ state: QueueState, of queue: Int, on node: NodeID
  ) -> [BrokerEvent] {
    guard let leader = state.leader else { return [] }
    guard leader == node else {
      replicas[queue][node] = nil
      return []
    }
    let now = state.replicas.map {
      ReplicaSight(node: $0.node, isOnline: $0.online, isSynchronised: $0.synchronised)
    }
    if replicas[queue].updateValue(now, forKey: node) == now { return [] }
    return [
      BrokerEvent(kind: .replicas, node: node, queue: queues[queue].id, evidence: .replicas(now))
    ]
  }

  private mutating func synchronisationChanges(_ lacking: [[NodeID]]) -> [BrokerEvent] {
    var events: [BrokerEvent] = []
    for (index, queue) in queues.enumerated() where lacking[index].isEmpty == unsynchronised[index]
    {
      unsynchronised[index].toggle()
      events.append(
        BrokerEvent(
          kind: unsynchronised[index] ? .unsynchronised : .synchronised, node: lacking[index].first,
          queue: queue.id, evidence: .lacking(lacking[index])))
    }
    return events
  }

  /// What has changed, given every leader that some node sees. That several nodes lead a queue is
  /// told once, and again only when they are others; the event names one that is new.
  private mutating func leaderChanges(_ seen: [[NodeID]]) -> [BrokerEvent] {
    var events: [BrokerEvent] = []
    for (index, queue) in queues.enumerated() {
      let now = seen[index].sorted { $0.rawValue < $1.rawValue }
      guard let first = now.first, now != leaders[index] else { continue }
      let leader = now.first { !leaders[index].contains($0) } ?? first
      leaders[index] = now
      events.append(
        BrokerEvent(kind: .leader, node: leader, queue: queue.id, evidence: .leaders(now)))
    }
    return events
  }
}

/// Whether all nodes serve clients, see each other and agree that there is no partition.
package struct ClusterHealth: Sendable {
  /// What each node was seen to be, in the order of the nodes; nothing where nobody can ask.
  package private(set) var states: [(node: NodeID, state: NodeState)] = []
  /// What is not well, for people; empty when all is well.
  package private(set) var complaints: [String] = []

  /// Whether all is well.
  package var isWell: Bool { complaints.isEmpty }

  /// Asks every node of `system`. The `lost` ones are neither asked nor missed.
  package static func ask(_ system: any System, without lost: [NodeID] = []) async -> ClusterHealth
  {
    var health = ClusterHealth()
    for node in system.nodes where !lost.contains(node) {
      var state = await NodeState.outside(of: node, in: system)
      var failure: SystemFailure?
      if let inspected = system as? any QueueInspection {
        do throws(SystemFailure) {
          let view = try await inspected.clusterView(of: node)
          state.see(view, of: system.nodes)
        } catch {
          state.see(nil, of: system.nodes)
          failure = error
        }
      }
      health.add(node, state, failure, without: lost)
    }
    return health
  }

  private mutating func add(
    _ node: NodeID, _ state: NodeState, _ failure: SystemFailure?, without lost: [NodeID]
  ) {
    states.append((node, state))
    if state.isPortOpen == false { complaints.append("\(node) does not accept clients") }
    if let unseen = state.unseen?.filter({ !lost.contains($0) }), !unseen.isEmpty {
      complaints.append("\(node) does not see \(unseen)")
    }
    if let partitioned = state.partitioned?.filter({ !lost.contains($0) }), !partitioned.isEmpty {
      complaints.append("\(node) reports a partition from \(partitioned)")
    }
    if let failure { complaints.append("\(node) does not answer: \(failure.description)") }
  }
}

extension NodeState {
  /// What can be seen of a node without asking it; nothing where its process is somebody else's.
  fileprivate static func outside(of node: NodeID, in system: any System) async -> NodeState {
    guard let processes = system as? any ProcessFaults else { return NodeState() }
    var state = NodeState()
    do throws(SystemFailure) {
      if !(system is any DelayedInspection) {
        state.hasProcess = try await processes.incarnation(of: node) != nil
      }
    } catch {
      // Whether it runs is not known then, which is what nil says.
    }
    state.isPortOpen = await processes.acceptsClients(node)
    return state
  }

  /// Notes what the node's view of the cluster shows; nil if it did not answer.
  fileprivate mutating func see(_ view: ClusterView?, of nodes: [NodeID]) {
    isServing = view != nil
    partitioned = view?.partitioned
    unseen = view.map { view in nodes.filter { !view.running.contains($0) } }
  }
}

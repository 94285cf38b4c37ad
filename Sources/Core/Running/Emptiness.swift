import ClientLogic
import Harness
package import Operations
package import SystemControl

/// The proof that queues are empty: on every node's view, and on every replica that can be asked,
/// nothing is ready and nothing is unacknowledged.
///
/// An empty get proves nothing: an unacknowledged or unreplicated message is not in sight of it.
package struct Emptiness: Hashable, Sendable {
  /// By queue id: what the nodes said at this look.
  private var seen: [EmptinessEvidence]
  /// By queue id: whether it cannot work without the lost nodes.
  private var isStranded: [Bool]

  /// Whether this look found the queue empty.
  package func isVerified(_ queue: QueueID) -> Bool { seen[Int(queue.rawValue)].isEmptyEverywhere }

  /// Whether it found all of them empty, except those that lost nodes have made unavailable.
  package var allProved: Bool {
    zip(seen, isStranded).allSatisfy { $0.0.isEmptyEverywhere || $0.1 }
  }

  /// Checks a node's counts, which may be stale, against those that it gives over AMQP now.
  mutating func refresh(with counts: [PassiveQueueCount?], from node: NodeID) {
    for (index, count) in counts.enumerated() {
      guard let place = seen[index].queues.firstIndex(where: { $0.seenBy == node }) else {
        continue
      }
      let stale = seen[index].queues[place].ready
      seen[index].queues[place].ready =
        if case .counted(let ready, _) = count { stale.map { max($0, ready) } } else { nil }
    }
  }

  /// A stream is never empty. It counts as drained when the clients on its replicas have finished,
  /// so its counts become what those have left. Returns them.
  mutating func countUnread(of stream: QueueID, _ laggards: [StreamLaggard]) -> [StreamLaggard] {
    let index = Int(stream.rawValue)
    // Only a node with a replica serves readers. The management API gives no list here.
    let members =
      seen[index].replicas.isEmpty
      ? seen[index].queues.map(\.seenBy) : seen[index].replicas.map(\.replica)
    let awaited = laggards.filter { members.contains($0.node) }
    seen[index].replicas = []
    for place in seen[index].queues.indices {
      seen[index].queues[place].ready = awaited.reduce(0) { $0 + $1.remaining }
      seen[index].queues[place].unacknowledged = 0
    }
    return awaited
  }

  /// Stops waiting for the queues that no node knows.
  mutating func abandonDeletedQueues() {
    for index in seen.indices where seen[index].unasked.isEmpty && seen[index].queues.isEmpty {
      isStranded[index] = true
    }
  }

  /// By queue id: the most messages that a node counted; nil if none could count them.
  var backlogs: [Int?] {
    seen.map { evidence in
      evidence.queues.compactMap { count in count.ready.map { $0 + (count.unacknowledged ?? 0) } }
        .max()
    }
  }

  /// Whether messages were counted in every queue that the drain still waits for.
  var showsMessagesLeft: Bool {
    zip(seen, isStranded).allSatisfy { $0.0.isEmptyEverywhere || $0.1 || $0.0.hasMessages }
  }

  /// Takes down what the nodes said; `views` holds one entry a node, nil for one that did not
  /// answer. Replicas on `lost` nodes are left out.
  package init(
    queues: [QueueDescription], nodes: [NodeID], views: [[QueueState]?], lost: [NodeID] = []
  ) {
    isStranded = queues.map { queue in
      views.contains { view in
        let state = view?.first(where: { $0.name == queue.name })
        return state?.isStranded(queue.kind, without: lost) == true
      }
    }
    seen = queues.map { queue in
      var evidence = EmptinessEvidence(looks: nil, isOpen: false, isWell: nil)
      for (node, view) in zip(nodes, views) {
        guard let view else {
          evidence.unasked.append(node)
          continue
        }
        guard let state = view.first(where: { $0.name == queue.name }) else {
          evidence.strangers.append(node)
          continue
        }
        evidence.add(state, seenBy: node, without: lost)
      }
      return evidence
    }
  }

  /// The evidence for a queue after this look, in a cluster that was well or not; `before` is the
  /// look before if the cluster was well then. Two looks in a row prove the queue empty.
  package func evidence(
    for queue: QueueID, isWell: Bool, before: Emptiness?
  ) -> EmptinessEvidence {
    var evidence = seen[Int(queue.rawValue)]
    let wasProved = before?.isVerified(queue) == true
    evidence.isWell = isWell
    evidence.looks = isWell && evidence.isEmptyEverywhere ? (wasProved ? 2 : 1) : 0
    evidence.isOpen =
      evidence.looks != 2
      && (!isWell || evidence.isUncounted || evidence.isEmptyEverywhere)
    return evidence
  }

  /// The `drained` or `undrained` event of a queue after this look.
  package func event(
    for queue: QueueID, _ health: ClusterHealth, before: Emptiness?
  ) -> BrokerEvent {
    let evidence = evidence(for: queue, isWell: health.isWell, before: before)
    let isDrained = evidence.looks == 2
    let others = health.complaints.isEmpty ? "" : "; " + health.complaints.joined(separator: "; ")
    return BrokerEvent(
      kind: isDrained ? .drained : .undrained, queue: queue,
      detail: evidence.description + others, evidence: .emptiness(evidence))
  }

  /// Asks every node that is not `lost`.
  package static func ask(
    _ system: any QueueInspection, queues: [QueueDescription], without lost: [NodeID] = []
  ) async -> Emptiness {
    var views: [[QueueState]?] = []
    let nodes = system.nodes.filter { !lost.contains($0) }
    if let joint = system as? any JointQueueInspection {
      views = await joint.queueStates(queues.map(\.name), onEach: nodes)
    } else {
      for node in nodes {
        views.append(try? await system.queueStates(queues.map(\.name), on: node))
      }
    }
    if system is any DelayedInspection {
      // Its replicas cannot be counted.
      views = views.map {
        $0?.map {
          QueueState(
            name: $0.name, leader: $0.leader, replicas: [], ready: $0.ready,
            unacknowledged: $0.unacknowledged)
        }
      }
    }
    return Emptiness(queues: queues, nodes: nodes, views: views, lost: lost)
  }
}

extension QueueState {
  /// Whether too few replicas remain for the queue ever to have a leader again.
  fileprivate func isStranded(_ kind: QueueKind, without lost: [NodeID]) -> Bool {
    let remaining = replicas.count { !lost.contains($0.node) }
    guard leader == nil, remaining < replicas.count else { return false }
    return kind.usesMajority ? remaining * 2 <= replicas.count : remaining == 0
  }
}

extension EmptinessEvidence {
  fileprivate mutating func add(_ state: QueueState, seenBy node: NodeID, without lost: [NodeID]) {
    queues.append(
      QueueCount(seenBy: node, ready: state.ready, unacknowledged: state.unacknowledged))
    replicas += state.replicas.filter { !lost.contains($0.node) }.map { replica in
      ReplicaCount(
        seenBy: node, replica: replica.node, depth: replica.depth, isOnline: replica.online)
    }
  }

  /// Whether everybody was asked and nobody counted anything.
  fileprivate var isEmptyEverywhere: Bool {
    unasked.isEmpty && strangers.isEmpty && !lacksCounts && !hasMessages
  }

  /// Whether nobody counted a message and some count is missing, so that the queue may as well be
  /// empty.
  fileprivate var isUncounted: Bool { (!unasked.isEmpty || lacksCounts) && !hasMessages }
}

import Checkers
import Environment
import Harness
import Operations

/// Replicas of a queue that do not hold the same once nothing moves.
extension HistoryMutator {
  /// For how long nothing moves before the replicas are counted.
  private static let quiet = Duration.seconds(5)

  /// Lets every node count different numbers of messages on two replicas of a queue.
  static let splitReplicas = HistoryMutator(
    "split-replicas",
    where: "the queue has replicas, the load phase is over, the queue is not proved empty later, "
      + "and nothing happens for five seconds before the replicas are counted",
    violates: [.replicasAgree, .eventualDrain], surely: .replicasAgree
  ) { facts, draws in
    guard let (queue, place) = draws.element(of: facts.lastCounts) else { return nil }
    var depths = facts.history.header.nodes.map { _ in 1 + draws.index(of: 3) }
    let (first, second) = (draws.index(of: depths.count), draws.index(of: depths.count - 1))
    // A replica that holds nothing is not compared: both hold something.
    depths[second < first ? second : second + 1] = depths[first] + 1 + draws.index(of: 3)
    var editor = HistoryEditor(facts)
    let at = editor.insert([facts.undrained(queue, depths: depths)], at: place, after: quiet)
    return HistoryChange(
      editor, .instant(at), "the replicas of queue \(queue) held \(depths) messages")
  }

  /// Lets a replica of a queue lack messages although nothing moves any more.
  static let keepLacking = HistoryMutator(
    "keep-lacking",
    where: "the queue has replicas, the load phase is over, the queue is not proved empty later, "
      + "and a replica has lacked messages for five seconds in which nothing happened",
    violates: [.replicasAgree, .eventualDrain], surely: .replicasAgree
  ) { facts, draws in
    guard let (queue, place) = draws.element(of: facts.lastCounts),
      let node = draws.element(of: facts.history.header.nodes)
    else { return nil }
    let depth = 1 + draws.index(of: 3)
    let depths = facts.history.header.nodes.map { $0 == node ? 0 : depth }
    var editor = HistoryEditor(facts)
    let at = editor.insert(
      [.broker(BrokerEvent(kind: .unsynchronised, node: node, queue: queue))], at: place)
    editor.insert([facts.undrained(queue, depths: depths)], at: place + 1, after: quiet)
    return HistoryChange(
      editor, .instant(at), "the replica of queue \(queue) on \(node) lacked messages for good")
  }
}

/// A mirror that takes a place that is not its own.
extension HistoryMutator {
  /// Lets the leader of a mirrored queue end, and the youngest mirror lead it.
  static let promoteYoungest = HistoryMutator(
    "promote-youngest",
    where: "the queue is mirrored, and there are three nodes or more",
    violates: [.oldestPromoted], surely: .oldestPromoted
  ) { facts, draws in
    let nodes = facts.history.header.nodes
    let queues = facts.history.header.queues.filter { $0.kind == .mirrored }
    guard nodes.count > 2, let queue = draws.element(of: queues) else { return nil }
    let youngest = [nodes[nodes.count - 1]] + nodes[1..<(nodes.count - 1)]
    func listed(_ replicas: [NodeID]) -> Event {
      .broker(
        BrokerEvent(
          kind: .replicas, node: replicas[0], queue: queue.id,
          evidence: .replicas(replicas.map { ReplicaSight(node: $0) })))
    }
    let place = facts.load.lowerBound + 1 + draws.index(of: max(1, facts.load.count - 1))
    var editor = HistoryEditor(facts)
    let at = editor.insert(
      [
        listed(nodes), .broker(BrokerEvent(kind: .nodeDown, node: nodes[0])), listed(youngest),
      ], at: place)
    return HistoryChange(editor, .instant(at), "\(youngest[0]) led queue \(queue.id) too soon")
  }
}

/// What is unacknowledged although nobody has it.
extension HistoryMutator {
  /// Lets every node count unacknowledged messages that no session holds.
  static let forgetHolder = HistoryMutator(
    "forget-holder",
    where:
      "the load phase is over, the queue is not proved empty later, and nothing happens and no "
      + "session is lost for so long that every broker has noticed",
    violates: [.noOrphans, .eventualDrain], surely: .noOrphans
  ) { facts, draws in
    guard let (queue, place) = draws.element(of: facts.lastCounts) else { return nil }
    let (orphans, held) = (1 + draws.index(of: 3), facts.received)
    let counted = orphans + held
    var editor = HistoryEditor(facts)
    let event = facts.undrained(
      queue, depths: facts.history.header.nodes.map { _ in counted }, unacknowledged: counted)
    let at = editor.insert([event], at: place, after: Orphans.forgetting)
    return HistoryChange(
      editor, .instant(at), "queue \(queue) counted \(counted) unacknowledged messages")
  }
}

extension HistoryFacts {
  /// How many messages were received, and may be in somebody's hands.
  fileprivate var received: Int {
    history.events.count { event in
      switch event.event {
      case .delivered, .completed(_, .ok(.message)): true
      default: false
      }
    }
  }

  /// The queues with several replicas, each with the places after the load phase at which the last
  /// count of its messages may be put in.
  fileprivate var lastCounts: [(queue: QueueID, place: Int)] {
    guard history.header.nodes.count > 1 else { return [] }
    return history.header.queues.filter { $0.kind != .plain }.flatMap { queue in
      let last = history.events.lastIndex {
        if case .broker(let event) = $0.event { event.queue == queue.id } else { false }
      }
      let first = max(last ?? 0, load.upperBound) + 1
      return first <= done ? (first...done).map { (queue.id, $0) } : []
    }
  }

  /// A proof of emptiness that failed: every node counts so many messages on each replica.
  fileprivate func undrained(
    _ queue: QueueID, depths: [Int], unacknowledged: Int = 0
  ) -> Event {
    let nodes = history.header.nodes
    var evidence = EmptinessEvidence(looks: 0, isOpen: false, isWell: true)
    for node in nodes {
      evidence.queues.append(
        QueueCount(
          seenBy: node, ready: (depths.max() ?? 0) - unacknowledged, unacknowledged: unacknowledged)
      )
      evidence.replicas += zip(nodes, depths).map { replica, depth in
        ReplicaCount(seenBy: node, replica: replica, depth: depth)
      }
    }
    return .broker(BrokerEvent(kind: .undrained, queue: queue, evidence: .emptiness(evidence)))
  }
}

import Environment
import Harness
import Operations

/// A node's replica of a mirrored queue after a step.
struct ReplicaView: Equatable {
  enum Role { case master, mirror, absent }

  var role: Role
  /// The master that it follows, if that can be reached.
  var master: NodeID?
  /// Oldest first.
  var mirrors: [NodeID] = []
  var isSynchronised = false
  var hasSynchronisedMirror = false
  /// The nodes that it must wait for after a restart.
  var members: [NodeID] = []
}

/// What a replica did in a step.
enum ReplicaEvent {
  case joined(holding: Int)
  case enqueued(MessageID)
  case removed(MessageID)
  case purgedForSync
  /// `candidates` are the mirrors that it could reach, itself included, oldest first.
  case promoted(candidates: [NodeID], synchronised: [NodeID])
  case recovered
  case discarded
}

/// Checks the invariants of one mirrored queue, and records the succession of its masters.
struct MirroredQueueWatch {
  /// What a synchronised mirror and its master were last seen to differ in.
  private struct Pair {
    var master: NodeID
    var comparison = MirrorComparison()
  }

  let queue: QueuePlan
  /// False if publishers resend, or if the queue receives dead letters.
  private let receivesMessagesOnce: Bool
  /// Whether every policy so far says `ha-promote-on-failure: when-synced`.
  var requiresSynchronisedMirror: Bool
  private(set) var lineage = MasterLineage()
  private(set) var views: [NodeID: ReplicaView] = [:]
  private var pairs: [NodeID: Pair] = [:]
  /// By master and mirror: what the master held when it admitted the mirror, and still holds.
  private var backlogs: [NodeID: [NodeID: Set<MessageID>]] = [:]
  private var violations: [Violation] = []

  init(_ queue: QueuePlan, receivesMessagesOnce: Bool) {
    self.queue = queue
    self.receivesMessagesOnce = receivesMessagesOnce
    requiresSynchronisedMirror = queue.mirroring.promoteOnFailure == .whenSynced
  }

  mutating func takeViolations() -> [Violation] {
    defer { violations = [] }
    return violations
  }

  private mutating func fail(_ invariant: Invariant, _ text: String, at now: Instant) {
    violations.append(Violation(invariant: invariant, at: now, words: "\(queue.name): \(text)"))
  }

  // MARK: - Steps

  /// Takes one step of a node. `contents` lists what its replica holds after the step.
  mutating func observe(
    _ events: [ReplicaEvent], on node: NodeID, view: ReplicaView, at now: Instant,
    contents: () -> [MessageID]
  ) {
    func inherited() -> Set<MessageID> { Self.undoing(events, in: contents()) }
    var backlog: [NodeID: Set<MessageID>] = [:]
    let earlier = backlogs.removeValue(forKey: node)
    for mirror in view.mirrors where view.role == .master {
      backlog[mirror] = earlier?[mirror] ?? inherited()
      for case .removed(let message) in events { backlog[mirror]?.remove(message) }
    }
    backlogs[node] = backlog
    let wasRunning = (views[node]?.role ?? .absent) != .absent
    for event in events {
      switch event {
      case .joined(let count):
        lineage.join(node, at: now)
        pairs[node] = nil
        if count > 0 { fail(.emptyJoin, "\(node) joined with \(count) messages", at: now) }
      case .enqueued(let message):
        if !lineage.isMaster(node) {
          lineage.startTerm(on: node, holding: inherited(), wasSynchronised: nil, at: now)
        }
        let isNew = lineage.enqueue(message, on: node, mirrors: view.mirrors, at: now)
        if !isNew, receivesMessagesOnce {
          fail(.enqueuedOnce, "\(node) enqueued message \(message) twice", at: now)
        }
      case .removed(let message): lineage.remove(message, at: now)
      case .purgedForSync: lineage.purge(node, at: now)
      case .promoted(let candidates, let synchronised):
        checkPromotion(of: node, among: candidates, synchronised: synchronised, at: now)
        lineage.startTerm(
          on: node, holding: inherited(), wasSynchronised: synchronised.contains(node), at: now)
      case .recovered: lineage.recover(node, holding: inherited(), at: now)
      case .discarded: lineage.discard(node, wasRunning: wasRunning, at: now)
      }
    }
    if view.role == .master, let previous = views[node], previous.role == .master {
      for mirror in previous.mirrors where !view.mirrors.contains(mirror) {
        lineage.drop(mirror, by: node, at: now)
      }
    }
    views[node] = view
    if view.role != .master {
      lineage.endTerm(of: node, at: now)
    } else if !lineage.isMaster(node) {
      lineage.startTerm(on: node, holding: inherited(), wasSynchronised: nil, at: now)
    }
    if wasRunning || view.role != .absent { lineage.store(view, on: node, at: now) }
    if view.role == .mirror {
      lineage.follow(view.master, on: node, isSynchronised: view.isSynchronised, at: now)
    }
    if let master = master(ofSynchronised: node),
      let missing = backlogs[master]?[node]?.subtracting(contents()).min()
    {
      fail(.equalMirrors, "\(node) counts as synchronised without message \(missing)", at: now)
    }
  }

  /// What a replica held before the events of a step.
  private static func undoing(_ events: [ReplicaEvent], in contents: [MessageID]) -> Set<MessageID>
  {
    var messages = contents
    for event in events.reversed() {
      switch event {
      case .removed(let message): messages.append(message)
      case .enqueued(let message):
        if let index = messages.lastIndex(of: message) { messages.remove(at: index) }
      case .joined, .purgedForSync, .promoted, .recovered, .discarded: break
      }
    }
    return Set(messages)
  }

  private mutating func checkPromotion(
    of node: NodeID, among candidates: [NodeID], synchronised: [NodeID], at now: Instant
  ) {
    if candidates.first != node {
      fail(.promotion, "\(node) was promoted, but the mirrors by age are \(candidates)", at: now)
    }
    // As in RabbitMQ, one synchronised mirror lets the oldest take over, synchronised or not.
    if requiresSynchronisedMirror, synchronised.isEmpty {
      fail(.promotion, "\(node) was promoted unsynchronised under when-synced", at: now)
    }
  }

  mutating func endProcess(on node: NodeID, at now: Instant) {
    views[node] = nil
    backlogs[node] = nil
    pairs[node] = nil
    lineage.endTerm(of: node, at: now)
  }

  // MARK: - Comparisons

  /// The master of the synchronised mirror on `node`, if the master also counts it as a mirror.
  func master(ofSynchronised node: NodeID) -> NodeID? {
    guard let view = views[node], view.role == .mirror, view.isSynchronised,
      let master = view.master, let other = views[master], other.role == .master,
      other.mirrors.contains(node)
    else { return nil }
    return master
  }

  mutating func compare(
    mirror: (node: NodeID, contents: [MessageID]), master: (node: NodeID, contents: [MessageID]),
    at now: Instant, limit: Duration
  ) {
    var pair = pairs[mirror.node] ?? Pair(master: master.node)
    if pair.master != master.node { pair = Pair(master: master.node) }
    let message = pair.comparison.compare(
      master: master.contents, mirror: mirror.contents, at: now, limit: limit)
    pairs[mirror.node] = pair
    guard let message else { return }
    fail(
      .equalMirrors,
      "master \(master.node) and its synchronised mirror \(mirror.node) differ in message "
        + "\(message) for more than \(limit)", at: now)
  }

  mutating func stopComparing(_ mirror: NodeID) { pairs[mirror] = nil }

  /// Masters that started after `deadline` may not have learnt of each other yet.
  mutating func checkMasters(on side: [NodeID], startedBefore deadline: Instant, at now: Instant) {
    let terms = lineage.terms.filter { $0.endedAt == nil && $0.startedAt <= deadline }
    let masters = terms.map(\.node).filter { side.contains($0) }
    if masters.count > 1 { fail(.oneMaster, "\(masters) are all masters", at: now) }
  }

  /// Compares what the masters did with what the clients saw.
  mutating func check(against clients: ClientRecord, removesWithoutAck: Bool) {
    let id = queue.id
    let missing = clients.confirmed.values.filter { publish in
      publish.queue == id && lineage.enqueues[publish.message] == nil
        && !clients.delivered.contains(publish.message)
    }
    // A channel confirms what it had sent to a queue that is deleted.
    let isDeleted = queue.usage?.redeclareInterval ?? .zero > .zero
    if !isDeleted, let first = missing.min(by: { $0.message < $1.message }) {
      fail(
        .enqueuedOnce, "message \(first.message) was confirmed, but no master enqueued it",
        at: first.confirmedAt)
    }
    if removesWithoutAck { return }
    let unacknowledged = lineage.removed.filter { entry in
      clients.settled[entry.key].map { $0 > entry.value } ?? true
    }
    if let first = unacknowledged.min(by: { ($0.value, $0.key) < ($1.value, $1.key) }) {
      fail(
        .matchingAck, "a master removed message \(first.key), which no consumer had acknowledged",
        at: first.value)
    }
  }
}

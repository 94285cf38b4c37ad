import Broker
import Environment
import Mirroring
import Operations

/// Checks the rules by which mirrored queues prevent a loss.
///
/// After a node has broken one, the succession of masters looks like that of a documented loss: a
/// minority that keeps serving is a split brain, and a stale replica is the only survivor.
struct SuccessionRules {
  private struct Node {
    /// The peers that the simulator has reported to it as connected.
    var peers: [NodeID] = []
    /// A node that boots into a minority does not pause.
    var hasSeenMajority = false
    /// The queues for which it owed a synchronisation at the last check.
    var owedSyncs: [String] = []
  }

  private let nodeCount: Int
  private let pausesMinority: Bool
  /// The queues whose policy has always said `ha-sync-mode: automatic`.
  var syncingAutomatically: [String]
  private var nodes: [NodeID: Node] = [:]
  /// The first violation of each rule.
  private(set) var violations: [Violation] = []

  init(nodeCount: Int, pausesMinority: Bool, syncingAutomatically: [String]) {
    self.nodeCount = nodeCount
    self.pausesMinority = pausesMinority
    self.syncingAutomatically = syncingAutomatically
  }

  private mutating func fail(_ invariant: Invariant, _ text: String, at time: Instant) {
    if violations.contains(where: { $0.invariant == invariant }) { return }
    violations.append(Violation(invariant: invariant, at: time, words: text))
  }

  mutating func endProcess(on node: NodeID) { nodes[node] = nil }

  // MARK: - pause_minority

  mutating func setConnected(_ isConnected: Bool, to peer: NodeID, on node: NodeID) {
    nodes[node, default: Node()].peers.removeAll { $0 == peer }
    if isConnected { nodes[node]?.peers.append(peer) }
  }

  mutating func noteJoined(peers: Int, on node: NodeID) {
    if isMajority(peers: peers) { nodes[node, default: Node()].hasSeenMajority = true }
  }

  private func isMajority(peers: Int) -> Bool { 2 * (peers + 1) > nodeCount }

  /// Takes a step of a node. One that has lost its majority must stop before its replicas react.
  mutating func checkPause(
    of node: NodeID, reports: [MirrorReport], notices: [MirrorNotice], at now: Instant
  ) {
    guard pausesMinority, let state = nodes[node], state.hasSeenMajority,
      !isMajority(peers: state.peers.count)
    else { return }
    let running = reports.first { $0.role == .master || $0.role == .mirror }
    let reacted = notices.first { notice in
      switch notice.kind {
      case .enqueued, .promoted, .recovered, .mirrorLost: true
      case .removed, .joined, .discarded: false
      }
    }
    guard let queue = running?.queue ?? reacted?.queue else { return }
    fail(
      .minorityPause,
      "\(queue): \(node) ran its replica while it reached \(state.peers.count + 1) of "
        + "\(nodeCount) nodes", at: now)
  }

  // MARK: - Synchronisation

  /// To be called once a second. A master starts an automatic synchronisation as soon as it has an
  /// unsynchronised mirror, so it cannot owe one twice in a row.
  mutating func checkSyncs(on node: NodeID, reports: [MirrorReport], at now: Instant) {
    let owed = reports.filter { report in
      report.role == .master && !report.isSyncing && syncingAutomatically.contains(report.queue)
        && report.synchronised.count < report.mirrors.count
    }.map(\.queue)
    if let queue = nodes[node]?.owedSyncs.first(where: { owed.contains($0) }) {
      fail(.automaticSync, "\(queue): master \(node) does not synchronise a mirror", at: now)
    }
    nodes[node, default: Node()].owedSyncs = owed
  }

  // MARK: - Recovery

  /// A restarted replica must wait for the members of its last view, and leave the queue to one
  /// that has the messages of a later master.
  mutating func checkRecoveries(
    of queue: String, in lineage: MasterLineage, failures: FailureLog, detectionTime: Duration
  ) {
    for (index, term) in lineage.terms.enumerated() {
      guard let view = term.recoveredView, let known = term.parent,
        failures.keptWrite(on: term.node, madeAt: view.since, until: term.startedAt)
      else { continue }
      for member in view.members where member != term.node {
        guard let later = lineage.terms[..<index].lastIndex(where: { $0.node == member }),
          lineage.ancestry(of: later).contains(known),
          failures.keptWrite(
            on: member, madeAt: lineage.terms[later].startedAt, until: term.startedAt),
          !lineage.wasSuperseded(later, before: term.startedAt, detectionTime: detectionTime)
        else { continue }
        fail(
          .recoveryOrder,
          "\(queue): \(term.node) became master from its disk, although \(member) had been master "
            + "after it", at: term.startedAt)
      }
    }
  }
}

extension FailureLog {
  fileprivate func keptWrite(on node: NodeID, madeAt time: Instant, until end: Instant) -> Bool {
    !mayHaveLostWrite(on: node, madeAt: time, until: end)
      && !happened(.lostDisk, on: node, from: time, until: end)
  }
}

extension MasterLineage {
  /// Whether a former master has discarded its messages, and another master gave it a reason to.
  fileprivate func wasSuperseded(_ index: Int, before time: Instant, detectionTime: Duration)
    -> Bool
  {
    let term = terms[index]
    guard let discardedAt = term.discardedAt, discardedAt <= time else { return false }
    let start = (term.endedAt ?? discardedAt) + (Duration.zero - detectionTime)
    return terms.indices.contains { other in
      guard terms[other].node != term.node, terms[other].startedAt <= discardedAt else {
        return false
      }
      return (terms[other].endedAt ?? discardedAt) >= max(start, term.startedAt)
    }
  }
}

import Environment
import Harness
import Operations

/// Names each verified fault by the role of its target (`fault:kill@leader`) and by the faults that
/// were in force when it happened (`overlap:isolate+kill`).
struct FaultSituations: Sendable {
  private struct Leader: Sendable {
    var node: NodeID
    /// Nil for a queue's first leader.
    var electedAt: Instant?
  }

  private struct Roles: Sendable {
    var leaders: [NodeID] = []
    var newLeaders: [NodeID] = []
  }

  /// How long a leader counts as new.
  private static let newLeaderPeriod = Duration.seconds(3)

  private let nodeCount: Int
  /// By the queue's index in the header.
  private var leaders: [Leader?]
  /// A fault is verified only after it may have moved the leaders.
  private var rolesAtStart: [FaultID: Roles] = [:]
  private var inForce: [(kind: FaultKind, nodes: [NodeID])] = []

  init(header: HistoryHeader) {
    nodeCount = header.nodes.count
    leaders = Array(repeating: nil, count: header.queues.count)
  }

  /// Records the leader of a queue, and returns whether it replaces another.
  mutating func setLeader(_ node: NodeID, ofQueue queue: Int, at instant: Instant) -> Bool {
    let previous = leaders[queue]?.node
    guard previous != node else { return false }
    leaders[queue] = Leader(node: node, electedAt: previous == nil ? nil : instant)
    return previous != nil
  }

  mutating func observe(_ event: FaultEvent, at instant: Instant, into found: inout Situations) {
    if event.stage == .began { rolesAtStart[event.fault] = roles(at: instant) }
    guard event.stage == .proved, let kind = FaultKind(rawValue: event.name) else { return }
    let before = rolesAtStart.removeValue(forKey: event.fault) ?? roles(at: instant)
    guard !kind.isRestoring else { return end(by: kind, on: event.nodes) }
    found.record(SituationName("fault:\(kind.rawValue)@\(role(of: event.nodes, before))"))
    for other in inForce {
      let pair = [other.kind.rawValue, kind.rawValue].sorted().joined(separator: "+")
      found.record(SituationName("overlap:\(pair)"))
    }
    if kind.lasts { inForce.append((kind, event.nodes)) }
  }

  /// A history does not say which step a heal undoes, so every heal counts as undoing them all.
  private mutating func end(by cure: FaultKind, on nodes: [NodeID]) {
    inForce.removeAll { fault in
      fault.kind.endedBy == cure && (cure == .heal || fault.nodes.contains { nodes.contains($0) })
    }
  }

  private func roles(at instant: Instant) -> Roles {
    var roles = Roles()
    for case let leader? in leaders {
      roles.leaders.append(leader.node)
      if let electedAt = leader.electedAt, instant - electedAt <= Self.newLeaderPeriod {
        roles.newLeaders.append(leader.node)
      }
    }
    return roles
  }

  private func role(of nodes: [NodeID], _ roles: Roles) -> String {
    if nodes.isEmpty || nodes.count >= nodeCount { return "all" }
    if nodes.count * 2 > nodeCount { return "majority" }
    if roles.leaders.isEmpty { return "node" }
    if nodes.contains(where: { roles.newLeaders.contains($0) }) { return "new-leader" }
    return nodes.contains(where: { roles.leaders.contains($0) }) ? "leader" : "follower"
  }
}

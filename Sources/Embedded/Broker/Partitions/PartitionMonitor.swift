package import Environment

/// Decides which peers take part in mirroring, and when this node stops because of a partition.
///
/// Two nodes are partitioned if each kept its mirrored replicas running after it lost the other,
/// which is Mnesia's rule for `inconsistent_database`. They stay so until one of them restarts its
/// replicas: with its process, after a pause, or as the loser of an autoheal. Raft groups are not
/// affected. Under `ignore`, a cluster without mirrored queues exchanges no message here.
///
/// Under `autoheal`, the side with the most client connections wins, then the larger one, then the
/// first name. A node that boots into a minority does not pause, and a partial partition in which
/// no node paused stays as under `ignore`.
package struct PartitionMonitor: Sendable {
  private struct Link: Sendable {
    /// The peer's incarnation; nil while it is not connected.
    var life: UInt64?
    /// The incarnation that this node's mirrored replicas have run without.
    var lostLife: UInt64?
    /// The last status received on this connection.
    var status: PartitionMessage.Status?
    var hasSentStatus = false
    /// Whether the last action for the peer was `peerUp`.
    var isJoined = false

    var isConnected: Bool { life != nil }
    var isAwaitingStatus: Bool { hasSentStatus && status == nil }
    var isPartitioned: Bool { lostLife != nil && status == .diverged }
    var mayJoin: Bool { isConnected && !isAwaitingStatus && !isPartitioned && status != .stopped }
  }

  /// The least time that a node stays stopped. All losers of an autoheal stop within it, so that
  /// none rejoins another's old master.
  private static let stopTime = Duration.seconds(1)

  private let mode: NodeConfiguration.PartitionHandling
  private let own: UInt32
  /// By node number. The node's own link is never connected.
  private var links: [Link]
  /// A node that boots into a minority does not pause.
  private var hasSeenMajority = false
  /// The earliest restart of a stopped node; nil while it runs.
  private var restartsAt: Instant?
  private var round: UInt64 = 0
  /// The peers' reports in the autoheal round that this node leads; nil if it leads none.
  private var reports: [AutohealReport]?

  /// The monitor of node `own` in a cluster of `nodeCount` nodes, none of them connected.
  package init(mode: NodeConfiguration.PartitionHandling, own: UInt32, nodeCount: Int) {
    self.mode = mode
    self.own = own
    links = Array(repeating: Link(), count: nodeCount)
  }

  /// Whether the node serves no clients and runs no mirrored replicas.
  package var isStopped: Bool { restartsAt != nil }

  /// The connected peers that this node is partitioned from.
  package var partitioned: [UInt32] { peers { $0.isPartitioned } }

  /// Whether a connected peer has not yet said if it takes part in mirroring.
  var isAwaitingStatus: Bool { links.contains { $0.isAwaitingStatus } }

  /// Whether a node takes part in mirroring with this one.
  package func isJoined(_ node: UInt32) -> Bool {
    if node == own { return !isStopped }
    return Int(node) < links.count && links[Int(node)].isJoined
  }

  /// A peer has introduced itself as incarnation `life`.
  package mutating func peerConnected(
    _ node: UInt32, life: UInt64, hasMirroredQueues: Bool
  ) -> [PartitionAction] {
    let index = Int(node)
    precondition(node != own && !links[index].isConnected, "node \(node) is connected already")
    links[index].life = life
    if links[index].lostLife != life { links[index].lostLife = nil }
    reports = nil
    if hasMajority { hasSeenMajority = true }
    var actions: [PartitionAction] = []
    if hasMirroredQueues || status(for: node) != .fresh { sendStatus(to: node, &actions) }
    update(node, &actions)
    return actions
  }

  /// The connection to a peer is lost.
  package mutating func peerLost(
    _ node: UInt32, hasMirroredQueues: Bool, at now: Instant
  ) -> [PartitionAction] {
    let old = links[Int(node)]
    precondition(old.isConnected, "node \(node) is not connected")
    links[Int(node)] = Link()
    links[Int(node)].lostLife = old.isJoined && hasMirroredQueues ? old.life : old.lostLife
    reports = nil
    // The node stops before its replicas hear of the loss, so none is promoted or confirms alone.
    if mode == .pauseMinority, hasSeenMajority, !hasMajority, !isStopped { return stop(at: now) }
    return old.isJoined ? [.peerDown(node)] : []
  }

  /// Handles a peer's message. `clients` is the number of this node's client connections.
  package mutating func receive(
    _ message: PartitionMessage, from node: UInt32, clients: Int, at now: Instant
  ) -> [PartitionAction] {
    guard links[Int(node)].isConnected else { return [] }
    switch message {
    case .status(let status): return handleStatus(status, from: node)
    case .healRequest: return beginRound()
    case .healQuery(let number):
      return [.send(.healReport(round: number, ownReport(clients: clients)), to: node)]
    case .healReport(let number, let report):
      guard number == round, report.node == node else { return [] }
      return handleHealReport(report, clients: clients, at: now)
    case .healRestart: return mode == .autoheal && !isStopped ? stop(at: now) : []
    }
  }

  /// Restarts a stopped node, or asks for an autoheal. To be called about once a second.
  package mutating func tick(at now: Instant) -> [PartitionAction] {
    if let due = restartsAt {
      return due <= now && (mode != .pauseMinority || hasMajority) ? start() : []
    }
    guard mode == .autoheal, !partitioned.isEmpty else { return [] }
    if let leader = connected.first, leader < own { return [.send(.healRequest, to: leader)] }
    return beginRound()
  }

  // MARK: - Peers

  private func peers(where isIncluded: (Link) -> Bool) -> [UInt32] {
    links.indices.filter { isIncluded(links[$0]) }.map { UInt32($0) }
  }

  private var connected: [UInt32] { peers { $0.isConnected } }

  private var hasMajority: Bool { 2 * (connected.count + 1) > links.count }

  private func status(for node: UInt32) -> PartitionMessage.Status {
    if isStopped { return .stopped }
    return links[Int(node)].lostLife == nil ? .fresh : .diverged
  }

  private mutating func sendStatus(to node: UInt32, _ actions: inout [PartitionAction]) {
    links[Int(node)].hasSentStatus = true
    actions.append(.send(.status(status(for: node)), to: node))
  }

  private mutating func handleStatus(
    _ status: PartitionMessage.Status, from node: UInt32
  ) -> [PartitionAction] {
    let index = Int(node)
    var actions: [PartitionAction] = []
    if !links[index].hasSentStatus { sendStatus(to: node, &actions) }
    links[index].status = status
    if status != .diverged { links[index].lostLife = nil }
    if links[index].isPartitioned { actions.append(.partitioned(node)) }
    update(node, &actions)
    return actions
  }

  /// Reports a peer as up or down, if that has changed.
  private mutating func update(_ node: UInt32, _ actions: inout [PartitionAction]) {
    let joins = !isStopped && links[Int(node)].mayJoin
    guard joins != links[Int(node)].isJoined else { return }
    links[Int(node)].isJoined = joins
    actions.append(joins ? .peerUp(node) : .peerDown(node))
  }

  // MARK: - Stopping and starting

  private mutating func stop(at now: Instant) -> [PartitionAction] {
    precondition(!isStopped, "the node is stopped already")
    restartsAt = now + Self.stopTime
    for index in links.indices {
      links[index].lostLife = nil
      links[index].isJoined = false
    }
    var actions: [PartitionAction] = [.stop]
    for node in connected { sendStatus(to: node, &actions) }
    return actions
  }

  private mutating func start() -> [PartitionAction] {
    restartsAt = nil
    var actions: [PartitionAction] = []
    // Every status goes out before anything that the replicas send.
    for node in connected { sendStatus(to: node, &actions) }
    for node in connected { update(node, &actions) }
    actions.append(.start)
    return actions
  }

  // MARK: - Autoheal

  private func ownReport(clients: Int) -> AutohealReport {
    let settled = peers { $0.isConnected && !$0.isAwaitingStatus }
    return AutohealReport(
      node: own, clients: UInt32(clamping: clients), reachable: (settled + [own]).sorted(),
      partitioned: partitioned)
  }

  /// Queries all peers, if this is the first of the connected nodes.
  private mutating func beginRound() -> [PartitionAction] {
    let others = connected
    guard mode == .autoheal, reports == nil, let first = others.first, own < first else {
      return []
    }
    round += 1
    reports = []
    let query = PartitionMessage.healQuery(round: round)
    return others.map { PartitionAction.send(query, to: $0) }
  }

  private mutating func handleHealReport(
    _ report: AutohealReport, clients: Int, at now: Instant
  ) -> [PartitionAction] {
    reports?.append(report)
    guard let received = reports, received.count == connected.count else { return [] }
    reports = nil
    let losers = Autoheal.losers(among: received + [ownReport(clients: clients)])
    var actions: [PartitionAction] = []
    for node in losers where node != own { actions.append(.send(.healRestart, to: node)) }
    if losers.contains(own), !isStopped { actions += stop(at: now) }
    return actions
  }
}

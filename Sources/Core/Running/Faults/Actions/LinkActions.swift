import Environment
import Harness
import Operations
import SystemControl

/// Verified once every cut link stalls, nothing passed, and something waits or was dropped: the cut
/// hit live traffic. The reverse direction stalls too, unless only the stream was cut or packets
/// are dropped.
struct CutLinks: FaultAction {
  let step: ActiveStep

  private var onlyStream: Bool { step.fault.kind == .oneWayStream }

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    guard let ways = try? ways(around: targets) else {
      return "the target leaves no link to affect"
    }
    let other = state.current.conflict(ways, .cut(onlyStream: onlyStream))?.step
    return other.map { "step \($0) cuts one of its links in another way" }
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let links: any LinkFaults = try cluster.capability("cutting links")
    let ways = try ways(around: nodes)
    try state.update { (state) throws(SystemFailure) in
      try state.impose(.cut(onlyStream: onlyStream), on: ways, by: step.id)
    }
    try await links.cut(ways, onlyStream: onlyStream)
    if step.isOptionalOrRepair {
      return { await verify(links, ways, wanted: "stalled", of: step.id) { $0.stalled == $0.ways } }
    }
    let isAlone = onlyStream || links.dropsPackets
    let back = isAlone ? [] : ways.map(\.reversed).filter { !ways.contains($0) }
    return {
      var result = await verify(links, ways + back, wanted: "stalled", of: step.id) { probe in
        probe.stalled == probe.ways && probe.passedBytes == 0
          && (probe.heldBytes > 0 || probe.reportedDown == probe.ways)
      }
      if !result.isVerified, step.fault.kind == .cutClients,
        result.evidence?.figures.contains(FaultFigure(.connections, 0)) == true
      {
        result.detail += "; the target has no clients (after a failover they do not return)"
      }
      return result
    }
  }

  private func ways(around nodes: [NodeID]) throws(SystemFailure) -> [LinkWay] {
    switch step.fault {
    case .partition(let partition):
      let all = cluster.system.nodes
      let layout = PartitionLayout(
        nodes: all, draws: TargetDraws(seed: cluster.seed, step: step.id))
      let ways = layout.ways(of: partition, target: nodes)
      if !ways.isEmpty { return ways }
      throw SystemFailure(
        .failed, "\(all.count) nodes are too few for the partition \(step.fault.name)")
    case .cutLink:
      guard nodes.count == 2 else {
        throw SystemFailure(
          .failed, "cut-link needs two nodes, but its target resolved to \(nodes)")
      }
      let way = LinkWay(from: .node(nodes[0]), to: .node(nodes[1]))
      return [way, way.reversed]
    default:
      let ways = nodes.map { LinkWay(from: .clients($0), to: .node($0)) }
      return ways + ways.map(\.reversed)
    }
  }
}

struct SlowLinks: FaultAction {
  let step: ActiveStep
  let conditions: LinkConditions

  func obstacle(onAll targets: [NodeID], in snapshot: ClusterSnapshot) -> String? {
    targets.count < snapshot.nodes.count ? nil : "the target leaves no link to affect"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let links: any LinkFaults = try cluster.capability("shaping links")
    let others = links.nodes.filter { !nodes.contains($0) }
    let out = nodes.flatMap { from in others.map { LinkWay(from: .node(from), to: .node($0)) } }
    let ways = out + out.map(\.reversed)
    guard !ways.isEmpty else {
      throw SystemFailure(.failed, "there is no link between \(nodes) and other nodes")
    }
    try state.update { (state) throws(SystemFailure) in
      try state.impose(.shape(conditions), on: ways, by: step.id)
    }
    try await links.shape(ways, conditions)
    if step.isOptionalOrRepair {
      return { await verify(links, ways, wanted: conditions.words) { $0.shaped == $0.ways } }
    }
    return {
      await verify(links, ways, wanted: conditions.words) { conditions.isSeen(in: $0) }
    }
  }
}

/// Verified by any reset connection. A node that is still coming back, and has no clients yet,
/// loses them when they connect.
struct ResetClients: FaultAction {
  let step: ActiveStep
  var idle: [NodeID] = []

  mutating func inspect() async {
    guard let links = cluster.system as? any LinkFaults else { return }
    for node in links.nodes {
      let probe = try? await links.probe([LinkWay(from: .clients(node), to: .node(node))])
      if probe?.connections ?? 0 == 0 { idle.append(node) }
    }
  }

  func obstacle(on node: ClusterSnapshot.Node, in snapshot: ClusterSnapshot) -> String? {
    idle.contains(node.id) ? "\(node.id) has no client connections" : nil
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let links: any LinkFaults = try cluster.capability("resetting connections")
    var before: [Int] = []
    for node in nodes { before.append(try await links.resetConnections(of: [node])) }
    try await links.resetClients(of: nodes)
    let served = cluster.clients.map(\.node)
    return { [before] in
      var result = await cluster.poll(
        within: !step.isOptionalOrRepair ? cluster.patience : Duration.zero
      ) {
        () async throws(SystemFailure) in
        var counts: [Int] = []
        for (node, earlier) in zip(nodes, before) {
          counts.append(try await links.resetConnections(of: [node]) - earlier)
        }
        let missed = zip(nodes, counts).filter { $1 == 0 }.map(\.0)
        if !missed.isEmpty { try await links.resetClients(of: missed) }
        let words = zip(nodes, counts).map { "\($1) client connections of \($0) were reset" }
        return VerificationResult(
          missed.count < nodes.count && !missed.contains(where: served.contains),
          words.joined(separator: "; "),
          FaultEvidence(
            figures: [FaultFigure(.resetConnections, Int64(counts.reduce(0, +)))]
              + zip(nodes, counts).map { FaultFigure(.resetConnections, Int64($1), of: $0) }))
      }
      if result.evidence?.figure(.resetConnections) ?? 0 > 0 { result.isVerified = true }
      return result
    }
  }
}

/// Verified if every target lost a connection to a peer. A target without one is tried again.
struct ResetLinks: FaultAction {
  let step: ActiveStep
  let peers: ResetPeers
  let requirement = NodeRequirement.running

  func obstacle(on node: ClusterSnapshot.Node, in snapshot: ClusterSnapshot) -> String? {
    snapshot.running.count > 1 ? nil : "no peer is running"
  }

  func inject(on nodes: [NodeID]) async throws(SystemFailure) -> Verification {
    let links: any PeerResets = try cluster.capability("resetting connections between nodes")
    guard peers == .all || nodes.count > 1 else {
      throw SystemFailure(.failed, "peers: targets needs at least two targets, such as [n2, n3]")
    }
    let others = peers == .all ? links.nodes : nodes
    var before: [Int] = []
    for node in nodes { before.append(try await links.peerResets(of: node)) }
    try await links.resetPeers(of: nodes, among: others)
    return { [before] in
      await cluster.poll { () async throws(SystemFailure) in
        var resets: [Int] = []
        for (node, earlier) in zip(nodes, before) {
          resets.append(try await links.peerResets(of: node) - earlier)
        }
        let missed = zip(nodes, resets).filter { $1 == 0 }.map(\.0)
        if !missed.isEmpty { try await links.resetPeers(of: missed, among: others) }
        let words = zip(nodes, resets).map { "\($1) peer connections of \($0) were reset" }
        return VerificationResult(
          missed.isEmpty, words.joined(separator: "; "),
          FaultEvidence(
            figures: zip(nodes, resets).map { FaultFigure(.affected, Int64($1), of: $0) }))
      }
    }
  }
}

extension FaultAction {
  fileprivate func verify(
    _ links: any LinkFaults, _ ways: [LinkWay], wanted: String, of cut: FaultID? = nil,
    until isSeen: @Sendable (LinkProbe) -> Bool
  ) async -> VerificationResult {
    await cluster.poll { () async throws(SystemFailure) in
      // After its heal, what a packet filter shows belongs to a later cut.
      let isOver = links.dropsPackets && cut.map(state.current.isImposed) == false
      let probe = try await links.probe(ways)
      return VerificationResult(
        isSeen(probe) && !isOver, "\(probe.words) (wanted: \(wanted))", probe.evidence)
    }
  }
}

import Environment
import Harness
import Operations

extension FaultInjector {
  func split(
    _ partition: Partition, _ step: FaultStep, on nodes: [NodeID]
  ) async throws(SystemFailure) -> Proof {
    let links: any LinkFaults = try capability("cutting links")
    let layout = PartitionLayout(
      nodes: links.nodes, draws: TargetDraws(seed: seed, step: step.id))
    let ways = layout.ways(of: partition, target: nodes)
    guard !ways.isEmpty else {
      throw SystemFailure(
        .failed, "\(links.nodes.count) nodes are too few for the partition \(step.fault.name)")
    }
    var onlyStream = false
    if case .oneWay(_, let chosen) = partition { onlyStream = chosen }
    try board.take(ways, .cut(onlyStream: onlyStream), by: step.id)
    try await links.cut(ways, onlyStream: onlyStream)
    return await cutProof(links, ways, onlyStream: onlyStream)
  }

  func cutLink(_ step: FaultStep, between nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let links: any LinkFaults = try capability("cutting links")
    guard nodes.count == 2 else {
      throw SystemFailure(.failed, "cut-link needs two nodes, but its target resolved to \(nodes)")
    }
    let way = LinkWay(from: .node(nodes[0]), to: .node(nodes[1]))
    let both = [way, way.reversed]
    try board.take(both, .cut(onlyStream: false), by: step.id)
    try await links.cut(both, onlyStream: false)
    return await cutProof(links, both, onlyStream: false)
  }

  func cutClients(_ step: FaultStep, of nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let links: any LinkFaults = try capability("cutting links")
    let ways = nodes.map { LinkWay(from: .clients($0), to: .node($0)) }
    let both = ways + ways.map(\.reversed)
    try board.take(both, .cut(onlyStream: false), by: step.id)
    try await links.cut(both, onlyStream: false)
    return await cutProof(links, both, onlyStream: false)
  }

  /// Every cut way stalls, nothing passed, and something waits or was dropped: the cut hit live
  /// traffic. The way back stalls too, unless only the stream was cut or packets are dropped.
  private func cutProof(
    _ links: any LinkFaults, _ ways: [LinkWay], onlyStream: Bool
  ) async -> Proof {
    if optionalStep != nil {
      return { await look(links, ways, wanted: "stalled") { $0.stalled == $0.ways } }
    }
    let isAlone = onlyStream || links.dropsPackets
    let back = isAlone ? [] : ways.map(\.reversed).filter { !ways.contains($0) }
    return {
      await look(links, ways + back, wanted: "stalled") { probe in
        probe.stalled == probe.ways && probe.passedBytes == 0 && probe.heldBytes > 0
      }
    }
  }

  func slow(
    _ conditions: LinkConditions, _ step: FaultStep, around nodes: [NodeID]
  ) async throws(SystemFailure) -> Proof {
    let links: any LinkFaults = try capability("shaping links")
    let others = links.nodes.filter { !nodes.contains($0) }
    let out = nodes.flatMap { from in others.map { LinkWay(from: .node(from), to: .node($0)) } }
    let ways = out + out.map(\.reversed)
    guard !ways.isEmpty else {
      throw SystemFailure(.failed, "there is no link between \(nodes) and other nodes")
    }
    try board.take(ways, .shape(conditions), by: step.id)
    try await links.shape(ways, conditions)
    if optionalStep != nil {
      return { await look(links, ways, wanted: conditions.words) { $0.shaped == $0.ways } }
    }
    return {
      await look(links, ways, wanted: conditions.words) { conditions.isSeen(in: $0) }
    }
  }

  func restoreLinks(_ release: LinkRelease) async throws(SystemFailure) -> Proof {
    let links: any LinkFaults = try capability("cutting links")
    let (open, smooth) = (release.open, release.smooth)
    let before = (cut: try await links.probe(open), slow: try await links.probe(smooth))
    try await links.open(open)
    try await links.smooth(smooth)
    for shaped in release.shape { try await links.shape([shaped.way], shaped.conditions) }
    let wasHarmed = before.cut.stalled + before.slow.shaped > 0
    return {
      await repeatUntilEvidence { () async throws(SystemFailure) in
        let (cut, slow) = (try await links.probe(open), try await links.probe(smooth))
        let passed = cut.passedBytes + slow.passedBytes
        let connections = cut.connections + slow.connections
        let isShown = optionalStep != nil || (wasHarmed && (passed > 0 || connections == 0))
        return Sighting(
          isShown && cut.stalled == 0 && slow.shaped == 0,
          "\(before.cut.stalled) of \(cut.ways) stalled before, \(cut.stalled) now; "
            + "\(before.slow.shaped) of \(slow.ways) with conditions before, \(slow.shaped) now; "
            + "\(passed) bytes passed since",
          FaultEvidence(figures: [
            FaultFigure(.ways, Int64(cut.ways + slow.ways)),
            FaultFigure(.stalledBefore, Int64(before.cut.stalled)),
            FaultFigure(.stalled, Int64(cut.stalled)),
            FaultFigure(.shapedBefore, Int64(before.slow.shaped)),
            FaultFigure(.shaped, Int64(slow.shaped)),
            FaultFigure(.connections, Int64(connections)),
            FaultFigure(.passedBytes, Int64(passed)),
          ]))
      }
    }
  }

  /// A node that has no clients yet, since it is only just coming back, loses them when they come.
  func resetClients(of nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let links: any LinkFaults = try capability("resetting connections")
    var before: [Int] = []
    for node in nodes { before.append(try await links.resetConnections(of: [node])) }
    let earlier = before
    try await links.resetClients(of: nodes)
    return {
      await repeatUntilEvidence(within: optionalStep == nil ? patience : Duration.zero) {
        () async throws(SystemFailure) in
        var counts: [Int] = []
        for (node, earlier) in zip(nodes, earlier) {
          counts.append(try await links.resetConnections(of: [node]) - earlier)
        }
        let missed = zip(nodes, counts).filter { $1 == 0 }.map(\.0)
        if !missed.isEmpty { try await links.resetClients(of: missed) }
        let words = zip(nodes, counts).map { "\($1) client connections of \($0) were reset" }
        return Sighting(
          !counts.isEmpty && missed.isEmpty, words.joined(separator: "; "),
          FaultEvidence(
            figures: [FaultFigure(.resetConnections, Int64(counts.reduce(0, +)))]
              + zip(nodes, counts).map { FaultFigure(.resetConnections, Int64($1), of: $0) }))
      }
    }
  }

  /// Verified if every target lost a connection to a peer. A target without one is tried again.
  func resetLinks(of nodes: [NodeID]) async throws(SystemFailure) -> Proof {
    let links: any PeerResets = try capability("resetting connections between nodes")
    var counts: [Int] = []
    for node in nodes { counts.append(try await links.peerResets(of: node)) }
    let before = counts
    try await links.resetPeers(of: nodes)
    return {
      await repeatUntilEvidence { () async throws(SystemFailure) in
        var resets: [Int] = []
        for (node, earlier) in zip(nodes, before) {
          resets.append(try await links.peerResets(of: node) - earlier)
        }
        let missed = zip(nodes, resets).filter { $1 == 0 }.map(\.0)
        if !missed.isEmpty { try await links.resetPeers(of: missed) }
        let words = zip(nodes, resets).map { "\($1) peer connections of \($0) were reset" }
        return Sighting(
          missed.isEmpty, words.joined(separator: "; "),
          FaultEvidence(
            figures: zip(nodes, resets).map { FaultFigure(.affected, Int64($1), of: $0) }))
      }
    }
  }

  private func look(
    _ links: any LinkFaults, _ ways: [LinkWay], wanted: String,
    until isSeen: @Sendable (LinkProbe) -> Bool
  ) async -> Sighting {
    await repeatUntilEvidence { () async throws(SystemFailure) in
      let probe = try await links.probe(ways)
      return Sighting(isSeen(probe), "\(probe.words) (wanted: \(wanted))", probe.evidence)
    }
  }
}

extension LinkProbe {
  /// What was seen, as values.
  var evidence: FaultEvidence {
    var figures = [
      FaultFigure(.ways, Int64(ways)), FaultFigure(.stalled, Int64(stalled)),
      FaultFigure(.connections, Int64(connections)), FaultFigure(.heldBytes, Int64(heldBytes)),
      FaultFigure(.passedBytes, Int64(passedBytes)),
    ]
    if shaped > 0 {
      figures += [
        FaultFigure(.shaped, Int64(shaped)), FaultFigure(.delayedPieces, Int64(delayedChunks)),
        FaultFigure(.stalls, Int64(stalls)), FaultFigure(.highestRate, Int64(highestRate)),
        FaultFigure(.silentWays, Int64(silent)), FaultFigure(.unstalledWays, Int64(unstalled)),
        FaultFigure(.waitedPieces, Int64(waitedChunks)),
      ]
      if let greatestDelay {
        figures.append(FaultFigure(.greatestDelay, greatestDelay.nanoseconds))
      }
      if let leastDelay { figures.append(FaultFigure(.leastDelay, leastDelay.nanoseconds)) }
    }
    return FaultEvidence(figures: figures)
  }

  /// What was seen, for people.
  var words: String {
    var parts = [
      "\(stalled) of \(ways) directed links stalled", "\(heldBytes) bytes held",
      "\(passedBytes) bytes passed since",
    ]
    if shaped > 0 {
      parts.append("\(shaped) with conditions")
      let least = leastDelay.map { ", the shortest by \($0 / .milliseconds(1)) ms" } ?? ""
      let most = greatestDelay.map { ", the longest by \($0 / .milliseconds(1)) ms" } ?? ""
      parts.append("\(delayedChunks) pieces held back\(least)\(most)")
      parts.append("\(silent) silent")
      parts.append("\(stalls) stalls, \(unstalled) without")
      parts.append("at most \(highestRate) bytes/s, \(waitedChunks) pieces waited for the limit")
      if lostPackets > 0 { parts.append("\(lostPackets) packets lost") }
    }
    return parts.joined(separator: ", ")
  }
}

extension LinkConditions {
  /// Whether every way has the conditions and traffic on each of them showed that: nothing came
  /// early, something came late by what jitter alone adds, the limit held somebody up, and every
  /// way stood still.
  func isSeen(in probe: LinkProbe) -> Bool {
    guard probe.shaped == probe.ways, probe.ways > 0, probe.silent == 0 else { return false }
    // A kernel says only what it lost; that it has the conditions is all there is of the others.
    if packets.isHarmful { return packets.lost == 0 || probe.lostPackets > 0 }
    if delay > .zero || jitter > .zero {
      guard let least = probe.leastDelay, least >= delay else { return false }
    }
    // Half the jitter is exceeded by every second draw.
    if jitter > .zero, probe.greatestDelay ?? .zero < delay + jitter / 2 { return false }
    if bandwidth > 0, probe.highestRate > bandwidth || probe.waitedChunks == 0 { return false }
    return stallEvery == .zero || probe.unstalled == 0
  }

  /// The conditions, for people.
  var words: String {
    var parts: [String] = []
    if delay > .zero { parts.append("delay \(delay / .milliseconds(1)) ms") }
    if jitter > .zero { parts.append("jitter \(jitter / .milliseconds(1)) ms") }
    if bandwidth > 0 { parts.append("\(bandwidth) bytes/s") }
    if stallEvery > .zero {
      parts.append(
        "a stall of \(stallFor / .milliseconds(1)) ms every \(stallEvery / .milliseconds(1)) ms")
    }
    for (share, what) in [
      (packets.lost, "lost"), (packets.doubled, "doubled"), (packets.reordered, "reordered"),
    ] where share > 0 {
      parts.append("\(share / 10).\(share % 10) % of the packets \(what)")
    }
    return parts.joined(separator: ", ")
  }
}

package import Environment
package import Harness
import Relays
package import Operations
import Locks
package import SystemControl

/// A system whose links go through relays of its own.
package protocol RelayedSystem: PeerResets, LinkWatch {
  /// The relays and their links.
  var relays: LinkRelays { get }
  /// How much had passed each direction when it was restored last.
  var passedBefore: PassedBytes { get }
  /// What cuts the links between nodes instead of the relays; nil if nothing does.
  var filter: PacketFilter? { get }
  /// What the kernels do to packets; nil where they do nothing.
  var disorder: PacketDisorder? { get }
  /// Nil without streams.
  var streamLinks: StreamLinks? { get }
}

/// How many bytes had passed each direction when it was restored last.
package final class PassedBytes: Sendable {
  private let bytes = Lock<[Direction: UInt64]>([:])

  package init() {}

  /// What had passed `direction`; 0 if it was never restored.
  func before(_ direction: Direction) -> UInt64 { bytes.withLock { $0[direction] ?? 0 } }

  /// Notes what has passed now.
  func note(_ passed: [Direction: UInt64]) { bytes.withLock { $0.merge(passed) { $1 } } }
}

extension RelayedSystem {
  /// The relays alone.
  package var filter: PacketFilter? { nil }

  /// No kernel is asked for anything.
  package var disorder: PacketDisorder? { nil }

  package var streamLinks: StreamLinks? { nil }

  /// Whether there is a filter.
  package var dropsPackets: Bool { filter != nil }

  /// Cuts the ways at one moment.
  package func cut(_ ways: [LinkWay], onlyStream: Bool) async throws(SystemFailure) {
    async let replication: Void? = streamLinks?.cut(ways)
    try await cutPeers(ways, onlyStream: onlyStream)
    do { try await replication } catch { throw SystemFailure(.failed, "\(error)") }
  }

  private func cutPeers(_ ways: [LinkWay], onlyStream: Bool) async throws(SystemFailure) {
    if let filter, ways.allSatisfy(filter.has) {
      guard !onlyStream else {
        throw SystemFailure(
          .failed, "one-way-stream cannot be done with nftables: it needs the TCP proxy")
      }
      return try await filter.cut(ways)
    }
    let mode: CutMode = onlyStream ? .stream : .physical
    try await relays.change(ways.map(\.direction)) { (relay, directions) async throws(RelayError) in
      try await relay.cut(directions, mode: mode)
    }
  }

  /// Shapes the ways at one moment.
  package func shape(
    _ ways: [LinkWay], _ conditions: LinkConditions
  ) async throws(SystemFailure) {
    if let loss = disorder?.randomLoss {
      try await smooth(ways)
      if conditions.packets.isHarmful { try await loss.lose(conditions.packets.lost, of: ways) }
      // The proxies add any delay or limit.
      if conditions == LinkConditions(packets: conditions.packets) { return }
    } else if conditions.packets.isHarmful {
      guard let disorder else {
        throw SystemFailure(
          .unavailable, "the TCP proxy cannot drop, duplicate or reorder packets")
      }
      return try await disorder.shape(ways, conditions)
    }
    try await relays.change(ways.map(\.direction)) { (relay, directions) async throws(RelayError) in
      try await relay.shape(directions, try LinkShape(conditions))
    }
  }

  /// Ends the cuts of these ways.
  package func open(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await streamLinks?.open(ways)
    var ways = ways
    if let filter {
      try await filter.open(ways.filter(filter.has))
      ways.removeAll(where: filter.has)
    }
    // Cut ways let nothing pass, so that their counts are exact at the moment of the heal.
    try await restore(ways) { (relay, directions) async throws(RelayError) in
      try await relay.heal(directions)
    }
  }

  /// Ends the shapes of these ways.
  package func smooth(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await disorder?.smooth(ways)
    try await restore(ways) { (relay, directions) async throws(RelayError) in
      try await relay.unshape(directions)
    }
  }

  private func restore(
    _ ways: [LinkWay],
    _ body:
      @escaping @Sendable (RelayControl, [Direction]) async throws(RelayError)
      -> [FlowEvidence]
  ) async throws(SystemFailure) {
    let before = try await relays.evidence(ways.map(\.direction), isChange: true, body)
    passedBefore.note(before.reduce(into: [:]) { $0[$1.direction] = $1.flow.forwarded })
  }

  /// Resets the connections between these nodes and their clients at both ends.
  package func resetClients(of nodes: [NodeID]) async throws(SystemFailure) {
    let names = clientLinks(of: nodes).map(\.name)
    _ = try await relays.ask { (relay, part) async throws(RelayError) in
      let own = part.topology.links.map(\.name)
      try await relay.resetConnections(of: names.filter { own.contains($0) })
    }
  }

  /// What the relays counted.
  package func resetConnections(of nodes: [NodeID]) async throws(SystemFailure) -> Int {
    let found = try await evidence(clientLinks(of: nodes).map(\.direction))
    return Int(clamping: found.reduce(0) { $0 + $1.resets })
  }

  /// Resets the connections between these nodes and their peers, whichever side opened them.
  package func resetPeers(of nodes: [NodeID], among peers: [NodeID]) async throws(SystemFailure) {
    let outgoing = nodes.flatMap { directions(from: $0, to: peers) }
    let both = outgoing + outgoing.map(\.reversed)
    _ = try await relays.ask { (relay, part) async throws(RelayError) in
      let links = part.topology.links.filter { both.contains($0.direction) }
      return try await relay.resetConnections(of: links.map(\.name))
    }
  }

  /// What the proxies counted on the node's links to its peers.
  package func peerResets(of node: NodeID) async throws(SystemFailure) -> Int {
    let found = try await evidence(directions(from: node, to: nodes))
    return Int(clamping: found.reduce(0) { $0 + $1.resets })
  }

  private func directions(from node: NodeID, to peers: [NodeID]) -> [Direction] {
    peers.filter { $0 != node }.map { LinkWay(from: .node(node), to: .node($0)).direction }
  }

  /// What the relays and the kernels say about these ways.
  package func probe(_ ways: [LinkWay]) async throws(SystemFailure) -> LinkProbe {
    let filtered = filter.map { filter in ways.filter(filter.has) } ?? []
    let tallies = try await filter?.tallies(of: filtered) ?? []
    let disordered = ways.filter { disorder?.has($0) ?? false }
    let disorders = try await disorder?.tallies(of: disordered) ?? [:]
    let packets = Dictionary(
      zip(filtered.map(\.direction), tallies), uniquingKeysWith: { $1 })
    var start = LinkProbe()
    for way in disordered { start.add(disorders[way] ?? DisorderTally()) }
    let flows = try await evidence(ways.map(\.direction))
    if let loss = disorder?.randomLoss {
      let lossy = ways.filter(loss.has)
      for (way, tally) in try await zip(lossy, loss.filter.tallies(of: lossy)) where tally.isCut {
        start.lostPackets += tally.droppedPackets
        if flows.contains(where: { $0.direction == way.direction && $0.flow.shape != nil }) {
          continue
        }
        start.shaped += 1
        start.silent += tally.passed + tally.dropped == 0 ? 1 : 0
      }
    }
    var probe = flows.reduce(into: start) { probe, evidence in
      if let tally = packets[evidence.direction] {
        probe.add(evidence, tally)
      } else {
        probe.add(evidence, passedBefore: passedBefore.before(evidence.direction))
      }
    }
    try await streamLinks?.add(to: &probe, about: ways)
    return probe
  }

  private func evidence(
    _ directions: [Direction]
  ) async throws(SystemFailure) -> [FlowEvidence] {
    try await relays.evidence(directions) { (relay, directions) async throws(RelayError) in
      try await relay.probe(directions)
    }
  }

  /// The worst lag of any of the relays.
  package func worstLinkLag() async throws(SystemFailure) -> Duration {
    let found = try await relays.ask { (relay, _) async throws(RelayError) in
      try await relay.status().worstLoopLag
    }
    return found.max() ?? .zero
  }

  /// By how much one relay was ahead of another at worst.
  package var widestLinkSpread: Duration? { relays.widestSpread }

  /// Starts the relays among the auxiliaries of `processes`, and makes the links of each once it
  /// answers.
  package func startRelays(in processes: NodeProcesses) async throws(SystemFailure) {
    try await atOnce(relays.parts) { (part) async throws(SystemFailure) in
      let relay = part.relay
      let process = try await relay.start(in: processes)
      do throws(SystemFailure) {
        try await relay.awaitAnswer(of: process, in: processes)
        try await relay.install(part.topology)
        let links = self.clientLinks(of: self.nodes).filter { part.topology.links.contains($0) }
        try await relay.findEntrances(to: links)
      } catch {
        let log = await processes.told(by: relay.log, on: relay.host)
        throw SystemFailure(error.kind, "\(error) (TCP proxy log: \(log))")
      }
    }.check()
  }

  /// Where clients of `node` have to connect: to the relay, or nowhere for a node that is none.
  package func endpoint(of node: NodeID) -> Endpoint {
    guard let link = clientLinks(of: [node]).first,
      let part = relays.parts.first(where: { $0.topology.links.contains(link) })
    else { return Endpoint(host: NodeLayout.ownAddress, port: 0) }
    return part.relay.entrance(to: link)
  }

  private func clientLinks(of nodes: [NodeID]) -> [RelayLink] {
    nodes.compactMap { node in
      let client = NetworkTopology.clientName(of: node.description)
      return relays.parts.lazy.compactMap { part in
        part.topology.link(from: client, to: node.description)
      }.first
    }
  }
}

extension LinkWay {
  /// The way as the relay names it.
  var direction: Direction { Direction(from: from.name, to: to.name) }
}

extension LinkEnd {
  fileprivate var name: String {
    switch self {
    case .node(let node): node.description
    case .clients(let node): NetworkTopology.clientName(of: node.description)
    }
  }
}

extension LinkShape {
  /// The shape for these conditions.
  init(_ conditions: LinkConditions) throws(RelayError) {
    try self.init(
      delay: conditions.delay, jitter: conditions.jitter,
      bytesPerSecond: conditions.bandwidth > 0 ? conditions.bandwidth : nil,
      stallEvery: conditions.stallEvery > .zero ? conditions.stallEvery : nil,
      stallFor: conditions.stallFor)
  }
}

extension LinkProbe {
  /// Adds what the relay says about one direction.
  mutating func add(_ evidence: FlowEvidence, passedBefore: UInt64) {
    let flow = evidence.flow
    // A way without connections is cut if new ones hang.
    let stalls = flow.isStalled && (evidence.connectsHang || evidence.connections > 0)
    ways += 1
    connections += evidence.connections
    stalled += stalls ? 1 : 0
    heldBytes += Int(clamping: flow.held)
    if let shape = flow.shape { add(shape) }
    if stalls {
      passedBytes += Int(clamping: flow.forwardedSinceStall)
    } else if let shape = flow.shape {
      passedBytes += Int(clamping: shape.tally.bytes)
    } else {
      passedBytes += Int(clamping: flow.forwarded - min(flow.forwarded, passedBefore))
    }
  }

  /// Adds what the relay says about one direction, and what the kernel counted there, which alone
  /// knows of cuts.
  mutating func add(_ evidence: FlowEvidence, _ packets: PacketTally) {
    ways += 1
    connections += evidence.connections
    stalled += packets.isCut ? 1 : 0
    heldBytes += packets.isCut ? packets.dropped : 0
    if let shape = evidence.flow.shape { add(shape) }
    passedBytes +=
      packets.isCut
      ? packets.passed
      : evidence.flow.shape.map { Int(clamping: $0.tally.bytes) } ?? packets.passed
  }

  /// Adds the conditions of packets on one way.
  mutating func add(_ tally: DisorderTally) {
    shaped += 1
    silent += tally.packets == 0 ? 1 : 0
    lostPackets += tally.lost
  }

  private mutating func add(_ status: ShapeStatus) {
    shaped += 1
    delayedChunks += Int(clamping: status.tally.chunks)
    stalls += Int(clamping: status.stalls)
    silent += status.tally.bytes == 0 ? 1 : 0
    unstalled += status.stalls == 0 ? 1 : 0
    waitedChunks += Int(clamping: status.tally.waited)
    if let times = status.tally.times {
      leastDelay = min(leastDelay ?? times.lowerBound, times.lowerBound)
      greatestDelay = max(greatestDelay ?? times.upperBound, times.upperBound)
    }
    let milliseconds = max(1, status.age / .milliseconds(1))
    highestRate = max(highestRate, Int(Double(status.tally.bytes) * 1_000 / milliseconds))
  }
}

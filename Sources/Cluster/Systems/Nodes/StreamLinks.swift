import Environment
import Harness
import Hosts
import Locks
import Operations
import SystemControl

/// Cuts stream replication with nftables, which no proxy can: a replica listens on a random port of
/// every address.
///
/// The leader tries the addresses of the replica's host name, and then the host in its node name.
/// On one machine the first is made unroutable, so the second gives each link its own address.
package struct StreamLinks: Sendable {
  /// RabbitMQ's default `stream.replication.port_range`.
  package static let ports = 6_000...6_500

  /// Nil if partitions leave the replication running.
  let filter: PacketFilter?
  /// By host: its name, and the address to which the nodes there must resolve it.
  private(set) var names: [Setting] = []
  private let ways: [LinkWay]
  private let state = State()

  private final class State: Sendable {
    let cut = Lock<Set<LinkWay>>([])
    let silenced = Lock<Set<LinkEnd>>([])
  }

  package static func table(of token: String) -> String { token + "-streams" }

  init(_ layout: NodeLayout, on places: [NodeHost], token: String, clock: any RunClock)
    async throws(SystemFailure)
  {
    let isLocal = places.count == 1
    var canCut =
      isLocal
      || (places.count == layout.nodeCount && !places.contains { $0.address.hasPrefix("127.") })
    for place in places {
      if (try? await RandomLoss.check(place.host)) == nil { canCut = false }
      let uname = try await place.host.run(Command("/bin/uname", ["-n"]), timeout: .seconds(20))
      let name = String(uname.output.prefix { $0.isLetter || $0.isNumber || "-_".contains($0) })
      // A TCP connect to the broadcast address fails without sending a packet.
      let isTaken = name == "localhost" || layout.nodes.contains { $0.description == name }
      names.append(Setting(name, isLocal && canCut && !isTaken ? "255.255.255.255" : place.address))
    }
    let sites = layout.nodes.map { node in
      let place = places[layout.sitePlace(of: node)]
      var site = PacketFilter.Site(
        node: node, host: place.host, address: place.address, ports: [],
        directory: isLocal ? nil : layout.site(of: node).networkDirectory)
      site.includesStreams = true
      if isLocal { site.loopback = layout }
      return site
    }
    filter =
      canCut ? PacketFilter(sites, token: Self.table(of: token), clock: clock, lease: nil) : nil
    ways = layout.nodes.flatMap { from in
      layout.nodes.filter { $0 != from }.map { LinkWay(from: .node(from), to: .node($0)) }
    }
  }

  func cut(_ cut: [LinkWay]) async throws(SystemFailure) {
    state.cut.withLock { $0.formUnion(cut) }
    try await filter?.cut(cut.filter(ways.contains))
  }

  func open(_ opened: [LinkWay]) async throws(SystemFailure) {
    state.cut.withLock { $0.subtract(opened) }
    try await restore(opened.filter(ways.contains))
  }

  /// A host that is gone does not reset its connections.
  func setSilent(_ node: NodeID, _ isSilent: Bool) async throws(SystemFailure) {
    let own = ways.filter { $0.from == .node(node) || $0.to == .node(node) }
    state.silenced.withLock {
      if isSilent { $0.insert(.node(node)) } else { $0.remove(.node(node)) }
    }
    if isSilent { try await filter?.cut(own) } else { try await restore(own) }
  }

  private func restore(_ ways: [LinkWay]) async throws(SystemFailure) {
    let (cut, silenced) = (state.cut.withLock { $0 }, state.silenced.withLock { $0 })
    try await filter?.open(
      ways.filter { !cut.contains($0) && silenced.isDisjoint(with: [$0.from, $0.to]) })
  }

  /// Why the replication is not cut; nil if the rules have matched its packets.
  func obstacle() async -> String? {
    guard let filter else {
      return
        "that needs nftables with root or passwordless sudo, and the nodes on one host or each "
        + "on its own"
    }
    _ = try? await filter.tallies(of: ways)
    return filter.hasMatched ? nil : "no replication packet matched the nftables rules"
  }

  /// Adds the evidence for a partition, which a link that still replicates refutes.
  func add(to probe: inout LinkProbe, about probed: [LinkWay]) async throws(SystemFailure) {
    let peers = probed.filter(ways.contains)
    guard probe.stalled > 0, !peers.isEmpty else { return }
    guard let tallies = try await filter?.tallies(of: peers), filter?.hasMatched == true else {
      probe.replication = "partial: stream replication is not cut"
      return
    }
    let cut = tallies.filter(\.isCut)
    let wanted = state.cut.withLock { $0 }
    let leaking = zip(peers, tallies).count { wanted.contains($0) && !$1.isCut }
    probe.stalled = max(0, probe.stalled - leaking)
    probe.passedBytes += cut.reduce(0) { $0 + $1.passed }
    probe.replication = "\(cut.reduce(0) { $0 + $1.dropped }) bytes of stream replication dropped"
  }
}

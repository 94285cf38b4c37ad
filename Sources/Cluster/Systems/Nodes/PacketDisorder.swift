package import Environment
import Harness
package import Hosts
import Locks
import Operations
import SystemControl

/// What the kernels of several hosts do to the packets between their nodes: `tc` with netem.
///
/// Each host gets a queueing discipline of the run's own at the device that leads to the others,
/// with a band for each node that is sent to; whatever else the host sends passes as before. A
/// device that has another discipline than the kernel's usual one is refused. Nodes are alone on
/// their hosts.
package final class PacketDisorder: Sendable {
  private let sites: [PacketFilter.Site]
  private let journal: any UndoJournal
  private let bands = Lock(NetemBands())
  /// The root qdiscs stay after the last heal.
  private let wasUsed = Lock(false)
  /// Stands in for netem where there is none.
  let randomLoss: RandomLoss?

  /// Nothing is done yet.
  init(_ sites: [PacketFilter.Site], journal: any UndoJournal, randomLoss: RandomLoss? = nil) {
    self.sites = sites
    self.journal = journal
    self.randomLoss = randomLoss
  }

  package var method: String { randomLoss == nil ? "by netem" : "by nftables" }

  package func start() async throws(SystemFailure) {
    try await randomLoss?.filter.start(journal: journal)
  }

  /// Takes back whatever was done; a sentence for each host where that is not possible.
  func stop() async -> [String] {
    if let randomLoss { return await randomLoss.filter.stop() }
    guard wasUsed.withLock({ $0 }) else { return [] }
    return await atOnce(sites) { (site) async throws(SystemFailure) in
      _ = try await Self.remove(on: site.host)
    }.compactMap(\.error).map { "the netem rules: \($0)" }
  }

  /// Throws if the host's kernel has no netem, or its user may not use it; with `mixing`, also if
  /// it refuses a duplicating netem beside another one.
  package static func check(_ host: any Host, mixing: Bool) async throws(SystemFailure) {
    _ = try await TrafficCommand.check.run(on: host)
    if mixing { _ = try await TrafficCommand.checkMixing.run(on: host) }
  }

  /// The file that says that a run has done something to packets, under its network directory.
  package static func note(in directory: String) -> String { "\(directory)/netem" }

  /// Takes back what a run has done on a host; false if there was nothing.
  package static func remove(on host: any CommandHost) async throws(SystemFailure) -> Bool {
    try await TrafficCommand.remove.run(on: host).contains("removed")
  }

  /// Whether this way has conditions of packets.
  func has(_ way: LinkWay) -> Bool { bands.withLock { $0.band(of: way) != nil } }

  /// Gives these ways these conditions.
  func shape(_ ways: [LinkWay], _ conditions: LinkConditions) async throws(SystemFailure) {
    // New conditions may belong in another band.
    try await smooth(ways)
    wasUsed.withLock { $0 = true }
    bands.withLock { bands in
      for way in ways {
        guard let own = band(of: way.to), let shared = band(of: way.from) else { continue }
        bands.assign(way, conditions, own: own, shared: shared)
      }
    }
    do throws(SystemFailure) {
      try await forEachSender(of: ways) { [self] (site, paths) async throws(SystemFailure) in
        try journal.add(.removeDisorder(host: site.host.name))
        try await site.write("", toNote: Self.note(in:))
        let command = TrafficCommand.shape(paths, conditions, nodes: sites.count)
        _ = try await command.run(on: site.host)
      }
    } catch {
      bands.withLock { $0.release(ways) }
      throw error
    }
  }

  /// Ends the conditions of those of these ways that have some.
  func smooth(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await randomLoss?.end(on: ways)
    let own = ways.filter(has)
    var after = bands.withLock { $0 }
    after.release(own)
    try await forEachSender(of: own) { [after] (site, paths) async throws(SystemFailure) in
      let command = TrafficCommand.smooth(paths, keeping: after.used(by: .node(site.node)))
      _ = try await command.run(on: site.host)
    }
    bands.withLock { $0.release(own) }
  }

  /// What each of these ways has sent and lost since its conditions began. Ways that share a netem
  /// all have its count of packets, and the first of them has its losses.
  func tallies(of ways: [LinkWay]) async throws(SystemFailure) -> [LinkWay: DisorderTally] {
    let found = Lock<[LinkWay: DisorderTally]>([:])
    try await forEachSender(of: ways) { (site, paths) async throws(SystemFailure) in
      let output = try await TrafficCommand.list.run(on: site.host)
      found.withLock { found in
        var tallies = DisorderTally.read(output)
        for path in paths {
          found[LinkWay(from: .node(site.node), to: .node(path.node))] = tallies[path.netemBand]
          tallies[path.netemBand]?.lost = 0
        }
      }
    }
    return found.withLock { $0 }
  }

  /// The band for packets to a node. No host sends to itself, so its own band is free for sharing.
  private func band(of end: LinkEnd) -> Int? {
    sites.firstIndex { end == .node($0.node) }.map { TrafficPath.firstBand + $0 }
  }

  /// Does something on each host from which some of these ways lead, with the paths there.
  private func forEachSender(
    of ways: [LinkWay],
    _ body:
      @escaping @Sendable (PacketFilter.Site, [TrafficPath]) async throws(SystemFailure) ->
      Void
  ) async throws(SystemFailure) {
    let senders = sites.filter { site in ways.contains { $0.from == .node(site.node) } }
    let assigned = bands.withLock { $0 }
    try await atOnce(senders) { [sites] (site) async throws(SystemFailure) in
      let paths = sites.enumerated().compactMap { place, other -> TrafficPath? in
        let way = LinkWay(from: .node(site.node), to: .node(other.node))
        guard ways.contains(way), let netemBand = assigned.band(of: way) else { return nil }
        return TrafficPath(
          node: other.node, band: TrafficPath.firstBand + place, netemBand: netemBand,
          address: other.address, ports: other.ports, ownPorts: site.ports)
      }
      try await body(site, paths)
    }.check()
  }
}

/// The way of packets to another node.
struct TrafficPath {
  /// Those before it are the kernel's usual ones.
  static let firstBand = 4

  var node: NodeID
  /// Its place in the discipline.
  var band: Int
  /// The band to which its filters lead: its own, or one that it shares with other paths.
  var netemBand: Int
  var address: String
  /// Where the other node listens.
  var ports: [Int]
  /// Where this one does.
  var ownPorts: [Int]
}

/// What the kernel has counted of one way.
struct DisorderTally: Hashable, Sendable {
  var packets = 0
  var lost = 0

  /// Reads the answer of `tc -s qdisc show`: the counts by band.
  static func read(_ text: String) -> [Int: DisorderTally] {
    var tallies: [Int: DisorderTally] = [:]
    var band: Int?
    for line in text.split(whereSeparator: \.isNewline) {
      let words = line.split { " \t(,)".contains($0) }
      if words.first == "qdisc" {
        let isOwn = words.count > 6 && words[1] == "netem" && words[5] == "parent"
        let parent = isOwn ? words[6].split(separator: ":") : []
        band = parent.first == "7707" ? parent.last.flatMap { Int($0, radix: 16) } : nil
      } else if let band, words.first == "Sent", words.count > 6, words[5] == "dropped" {
        tallies[band] = DisorderTally(packets: Int(words[3]) ?? 0, lost: Int(words[6]) ?? 0)
      }
    }
    return tallies
  }
}

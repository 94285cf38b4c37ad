package import Environment
import Harness
package import Hosts
import Locks
package import Operations
package import SystemControl

/// Cuts links between nodes that are on hosts of their own: nftables drops the packets where they
/// arrive. Whoever does it has to be root there, or may be by `sudo -n`.
///
/// Each host has one table of the run, with a chain for each node that sends there; a change
/// replaces chains in one transaction. Only packets between the ports at which nodes listen for
/// each other are looked at, and no other table is touched or read.
package final class PacketFilter: Sendable {
  /// A node, the only one of its host unless it has a `loopback`.
  package struct Site: Sendable {
    var node: NodeID
    var host: any CommandHost
    var address: String
    /// Where the others reach it, by way of its port mapper as well.
    var ports: [Int]
    /// The directory in which it is written down that there is a table; nil for none.
    var directory: String?
    /// Set if all nodes are on this machine, where the proxy's addresses tell their links apart.
    var loopback: NodeLayout?
    /// Whether the ports of stream replication are among its ports.
    package var includesStreams = false

    package init(
      node: NodeID, host: any CommandHost, address: String, ports: [Int], directory: String? = nil
    ) {
      self.node = node
      self.host = host
      self.address = address
      self.ports = ports
      self.directory = directory
    }

    /// Leaves a file by which `stoat heal` finds a change without the journal.
    func write(_ text: String, toNote path: (String) -> String) async throws(SystemFailure) {
      guard let directory, let host = host as? any Host else { return }
      try await host.makeDirectory(directory, mode: 0o755)
      try await host.write(text, to: path(directory), mode: 0o644)
    }
  }

  private let sites: [Site]
  private let token: String
  private let lease: Duration?
  private let clock: any RunClock
  private let spread: CommandSpread
  /// Changes reach the hosts in the order in which they were requested.
  private let turns = Lock((next: 0, waiting: [Int]()))
  private let counted = Lock<[LinkWay: PacketTally]>([:])
  private let matched = Lock(false)

  /// Whether `tallies` has found that a rule ever matched a packet.
  var hasMatched: Bool { matched.withLock { $0 } }

  /// The filter of the run with this token; nothing is done yet.
  init(
    _ sites: [Site], token: String, clock: any RunClock, spread: CommandSpread,
    lease: Duration? = nil
  ) {
    self.sites = sites
    self.clock = clock
    self.spread = spread
    self.token = token
    self.lease = lease
  }

  /// With a `lease`, the kernels end the cuts that long after the last change.
  package convenience init(_ sites: [Site], token: String, clock: any RunClock, lease: Duration?) {
    self.init(sites, token: token, clock: clock, spread: CommandSpread(), lease: lease)
  }

  private func table(of site: Site) -> String {
    site.loopback == nil ? token : "\(token)-\(site.node)"
  }

  /// What nft is told on a node's host, with LEASE for a lease of zero.
  package func listing(for node: NodeID) -> [String] {
    guard let site = sites.first(where: { $0.node == node }) else { return [] }
    func change(isCut: Bool) -> String {
      sites.filter { $0.node != node }.map {
        FilterRules.replacing(.node($0.node), isCut: isCut, table: token)
      }.joined()
        + FilterRules.renewing(lease, of: site, table: token)
    }
    let scripts = [
      ("before the run", FilterRules(of: site, among: sites, table: token, lease: lease).beginning),
      ("isolate, for the peers that are cut off", change(isCut: true)),
      ("heal", change(isCut: false)),
      ("to verify", "list table inet \(token)"), ("after the run", "delete table inet \(token)"),
    ]
    return scripts.flatMap {
      ["\($0): nft, as root"] + $1.replacing(" 0s ", with: " LEASE ").textLines.map { "  " + $0 }
    }
  }

  /// Whether it has this way: those of clients are not its own.
  func has(_ way: LinkWay) -> Bool {
    guard case .node = way.from, case .node = way.to else { return false }
    return true
  }

  /// Makes the table of each host, which counts and drops nothing yet.
  package func start(journal: any UndoJournal) async throws(SystemFailure) {
    try await atOnce(sites) { [self] (site) async throws(SystemFailure) in
      let table = table(of: site)
      let rules = FilterRules(of: site, among: sites, table: table, lease: lease).beginning
      try journal.add(.removeFilter(table: table, host: site.host.name))
      try await site.write(rules, toNote: Self.note(in:))
      _ = try await FilterCommand.apply(rules).run(on: site.host, table: table)
    }.check()
  }

  /// Removes the tables; a sentence for each that is still there.
  func stop() async -> [String] {
    await atOnce(sites) { [self] (site) async throws(SystemFailure) in
      _ = try await Self.remove(table(of: site), on: site.host)
    }.compactMap(\.error).map { "the nftables table inet \(token): \($0)" }
  }

  /// Whether a text can be the name of such a table, which is also the mark of its run.
  package static func isTable(_ name: String) -> Bool {
    name.first?.isLetter == true && name.utf8.count <= 200
      && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_".contains($0)) }
  }

  /// The file that says which table a run has on a host, under its network directory there.
  package static func note(in directory: String) -> String { "\(directory)/nftables.rules" }

  /// Removes the table that a run has on a host; false if there is none.
  package static func remove(_ table: String, on host: any CommandHost) async throws(SystemFailure)
    -> Bool
  {
    try await FilterCommand.remove.run(on: host, table: table).contains("removed")
  }

  /// Drops what is sent these ways.
  package func cut(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await change(ways, isCut: true)
  }

  /// Lets these ways be.
  package func open(_ ways: [LinkWay]) async throws(SystemFailure) {
    try await change(ways, isCut: false)
  }

  /// Drops so many of a thousand packets at random, until `open`.
  func lose(_ share: Int, of ways: [LinkWay]) async throws(SystemFailure) {
    try await change(ways, isCut: true, share: share)
  }

  private func change(_ ways: [LinkWay], isCut: Bool, share: Int = 1_000)
    async throws(SystemFailure)
  {
    if ways.isEmpty { return }
    let turn = turns.withLock { turns in
      turns.next += 1
      turns.waiting.append(turns.next)
      return turns.next
    }
    defer { turns.withLock { $0.waiting.removeAll { $0 == turn } } }
    while turns.withLock({ $0.waiting.first != turn }), !Task.isCancelled {
      try? await clock.sleep(for: .milliseconds(5))
    }
    let told = sites.filter { site in ways.contains { $0.to == .node(site.node) } }
    let results = await atOnce(told) { [self] (site) async throws(SystemFailure) in
      let senders = ways.filter { $0.to == .node(site.node) }.map(\.from)
      let table = table(of: site)
      var rules = senders.map {
        isCut
          ? FilterRules.losing(share, from: $0, table: table)
          : FilterRules.replacing($0, isCut: false, table: table)
      }
      rules.append(FilterRules.renewing(lease, of: site, table: table))
      let output = try await FilterCommand.change(rules.joined()).run(on: site.host, table: table)
      return (readings: try FilterReading.pair(output, on: site.host), at: clock.now())
    }
    let moments = results.compactMap { try? $0.get().at }
    for (site, result) in zip(told, results) {
      guard case .success(let answer) = result else { continue }
      for way in ways where way.to == .node(site.node) {
        note(way, before: answer.readings.before, after: answer.readings.after, isCut: isCut)
      }
    }
    for case .failure(let failure) in results {
      throw SystemFailure(
        failure.kind, "\(failure); \(moments.count) of \(told.count) hosts applied the rules")
    }
    spread.note(moments)
  }

  /// What was dropped stands still while a way is open, and what passed while it is cut: so both
  /// are known exactly at the moment of a change.
  private func note(
    _ way: LinkWay, before: FilterReading, after: FilterReading, isCut: Bool
  ) {
    let (before, after) = (before.tally(from: way.from), after.tally(from: way.from))
    counted.withLock {
      $0[way] = PacketTally(
        passed: isCut ? after.passed : before.passed,
        dropped: isCut ? before.dropped : after.dropped, isCut: isCut,
        droppedPackets: before.droppedPackets)
    }
  }

  /// What the kernels counted since the last change of each of these ways, in their order.
  package func tallies(of ways: [LinkWay]) async throws(SystemFailure) -> [PacketTally] {
    let told = sites.filter { site in ways.contains { $0.to == .node(site.node) } }
    let results = await atOnce(told) { [self] (site) async throws(SystemFailure) in
      try FilterReading(
        await FilterCommand.list.run(on: site.host, table: table(of: site)), on: site.host)
    }
    var readings: [LinkEnd: FilterReading] = [:]
    for (site, result) in zip(told, results) { readings[.node(site.node)] = try result.get() }
    let earlier = counted.withLock { $0 }
    if told.contains(where: { readings[.node($0.node)]?.hasCounted == true }) {
      matched.withLock { $0 = true }
    }
    return ways.map { way in
      let now = readings[way.to]?.tally(from: way.from) ?? PacketTally()
      let then = earlier[way] ?? PacketTally()
      return PacketTally(
        passed: now.passed - then.passed, dropped: now.dropped - then.dropped, isCut: now.isCut,
        droppedPackets: now.droppedPackets - then.droppedPackets)
    }
  }
}

/// What the kernel counted of one way.
package struct PacketTally: Hashable, Sendable {
  /// In bytes, headers and all that was sent again among them.
  package var passed = 0
  /// The same.
  package var dropped = 0
  /// Whether packets are dropped.
  package var isCut = false
  var droppedPackets = 0
}

package import Environment
import Harness
package import Hosts
import Locks
import Operations

/// Cuts links between nodes that are on hosts of their own: nftables drops the packets where they
/// arrive. Whoever does it has to be root there, or may be by `sudo -n`.
///
/// Each host has one table of the run, with a chain for each node that sends there; a change
/// replaces chains in one transaction. Only packets between the ports at which nodes listen for
/// each other are looked at, and no other table is touched or read.
package final class PacketFilter: Sendable {
  /// A node, the only one of its host.
  struct Site: Sendable {
    var node: NodeID
    var host: any Host
    var address: String
    /// Where the others reach it, by way of its port mapper as well.
    var ports: [Int]
    /// The directory in which it is written down that there is a table.
    var directory: String
  }

  private let sites: [Site]
  private let table: String
  private let clock: any RunClock
  private let spread: CommandSpread
  private let counted = Lock<[LinkWay: PacketTally]>([:])

  /// The filter of the run with this token; nothing is done yet.
  init(_ sites: [Site], token: String, clock: any RunClock, spread: CommandSpread) {
    self.sites = sites
    self.clock = clock
    self.spread = spread
    table = token
  }

  /// Whether it has this way: those of clients are not its own.
  func has(_ way: LinkWay) -> Bool {
    guard case .node = way.from, case .node = way.to else { return false }
    return true
  }

  /// Makes the table of each host, which counts and drops nothing yet.
  package func start(journal: any UndoJournal) async throws(SystemFailure) {
    try await atOnce(sites) { [self] (site) async throws(SystemFailure) in
      let rules = FilterRules(of: site, among: sites, table: table).beginning
      try journal.add(.removeFilter(table: table, host: site.host.name))
      try await site.host.makeDirectory(site.directory, mode: 0o755)
      try await site.host.write(rules, to: Self.note(in: site.directory), mode: 0o644)
      _ = try await FilterCommand.apply(rules).run(on: site.host, table: table)
    }.check()
  }

  /// Removes the tables; a sentence for each that is still there.
  func stop() async -> [String] {
    await atOnce(sites) { [self] (site) async throws(SystemFailure) in
      _ = try await Self.remove(table, on: site.host)
    }.compactMap { result in
      guard case .failure(let failure) = result else { return nil }
      return "the nftables table inet \(table): \(failure)"
    }
  }

  /// Whether a text can be the name of such a table, which is also the mark of its run.
  package static func isTable(_ name: String) -> Bool {
    name.first?.isLetter == true && name.utf8.count <= 200
      && name.utf8.allSatisfy { byte in
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "0")...UInt8(ascii: "9"),
          UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "-"), UInt8(ascii: "_"):
          true
        default: false
        }
      }
  }

  /// The file that says which table a run has on a host, under its network directory there.
  package static func note(in directory: String) -> String { "\(directory)/nftables.rules" }

  /// Removes the table that a run has on a host; false if there is none.
  package static func remove(_ table: String, on host: any Host) async throws(SystemFailure) -> Bool
  {
    try await FilterCommand.remove.run(on: host, table: table).contains("removed")
  }

  /// Drops what is sent these ways.
  func cut(_ ways: [LinkWay]) async throws(SystemFailure) { try await change(ways, isCut: true) }

  /// Lets these ways be.
  func open(_ ways: [LinkWay]) async throws(SystemFailure) { try await change(ways, isCut: false) }

  private func change(_ ways: [LinkWay], isCut: Bool) async throws(SystemFailure) {
    let told = sites.filter { site in ways.contains { $0.to == .node(site.node) } }
    let results = await atOnce(told) { [self] (site) async throws(SystemFailure) in
      let senders = ways.filter { $0.to == .node(site.node) }.map(\.from)
      let rules = senders.map { FilterRules.replacing($0, isCut: isCut, table: table) }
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
        dropped: isCut ? before.dropped : after.dropped, isCut: isCut)
    }
  }

  /// What the kernels counted since the last change of each of these ways, in their order.
  func tallies(of ways: [LinkWay]) async throws(SystemFailure) -> [PacketTally] {
    let told = sites.filter { site in ways.contains { $0.to == .node(site.node) } }
    let results = await atOnce(told) { [self] (site) async throws(SystemFailure) in
      try FilterReading(await FilterCommand.list.run(on: site.host, table: table), on: site.host)
    }
    var readings: [LinkEnd: FilterReading] = [:]
    for (site, result) in zip(told, results) { readings[.node(site.node)] = try result.get() }
    let earlier = counted.withLock { $0 }
    return ways.map { way in
      let now = readings[way.to]?.tally(from: way.from) ?? PacketTally()
      let then = earlier[way] ?? PacketTally()
      return PacketTally(
        passed: now.passed - then.passed, dropped: now.dropped - then.dropped, isCut: now.isCut)
    }
  }
}

/// What the kernel counted of one way.
struct PacketTally: Hashable, Sendable {
  /// In bytes, headers and all that was sent again among them.
  var passed = 0
  /// The same.
  var dropped = 0
  /// Whether packets are dropped.
  var isCut = false
}

import Environment
import Harness
import Hosts
import Locks
import Operations
import SystemControl
import Systems

/// Partitions between the nodes of an attached cluster: by nftables, verified by the kernels'
/// counters, or by the user's commands, verified by what the nodes report about each other.
final class ManagedPartitions: Sendable {
  private struct State {
    /// Since when each node has been isolated.
    var isolated: [NodeID: ContinuousClock.Instant] = [:]
    /// The links that were seen down while they were cut, and not up since.
    var down: Set<LinkWay> = []

    func cuts(_ way: LinkWay) -> Bool { way.nodes.contains { isolated[$0] != nil } }
  }

  private let commands: NodeCommands
  private let processes: ManagedNodes
  let filter: PacketFilter?
  private let lease: Duration
  /// By when the nodes have noticed a partition, and their statistics show it.
  private let detectionTime: Duration
  private let state = Lock(State())
  private var access: ClusterAccess { commands.access }

  /// A partition ends by itself after `lease`.
  init(_ commands: NodeCommands, processes: ManagedNodes, survey: ClusterSurvey, lease: Duration) {
    self.commands = commands
    self.processes = processes
    self.lease = lease
    detectionTime = survey.netTick * 3 / 2 + ClusterAccess.statisticsDelay
    filter =
      commands.access.file.usesFilter
      ? commands.access.filter(survey, table: commands.journal.token, lease: lease) : nil
  }

  /// Installs rules that only count, and throws if they miss the traffic between two nodes.
  func start() async throws(SystemFailure) {
    guard let filter else { return }
    try await filter.start(journal: commands.journal)
    let ways = access.ids.flatMap(outgoing(from:))
    var idle: [NodeID]?
    _ = try await eventually(within: .seconds(10)) { () async throws(SystemFailure) in
      // Each node asks its peers.
      _ = await access.views()
      idle = try await zip(ways, filter.tallies(of: ways)).first { $1.passed == 0 }?.0.nodes
      return idle == nil
    }
    guard let ends = idle?.map({ "\(access[$0].entry.name) (\(access[$0].address))" }) else {
      return
    }
    throw SystemFailure(
      .unavailable,
      "nftables sees no cluster traffic from \(ends[0]) to \(ends[1]): check their ssh and "
        + "address in the faults file"
    )
  }

  func cut(_ ways: [LinkWay]) async throws(SystemFailure) {
    try commands.checkInterlock(for: .isolate)
    try commands.announce(.rejoin, commands.journal.cluster, .needed)
    if let filter { return try await filter.cut(ways) }
    guard
      let node = access.ids.first(where: {
        Set(outgoing(from: $0).flatMap { [$0, $0.reversed] }) == Set(ways)
      })
    else {
      throw SystemFailure(
        .failed,
        "an isolate command cuts off one node: this partition needs isolate: nftables")
    }
    let isNew = state.withLock { state in
      defer { state.isolated[node] = state.isolated[node] ?? .now }
      return state.isolated[node] == nil
    }
    guard isNew else { return }
    do throws(SystemFailure) {
      try await commands.isolate(node, forAtMost: lease)
    } catch {
      commands.reportWrongTarget(error.description, of: .isolate)
      throw error
    }
    state.withLock { if $0.isolated[node] != nil { $0.isolated[node] = .now } }
  }

  func open(_ ways: [LinkWay]) async throws(SystemFailure) {
    if let filter { return try await filter.open(ways) }
    for node in Set(ways.flatMap(\.nodes)).sorted()
    where state.withLock({ $0.isolated.removeValue(forKey: node) != nil }) {
      // A short partition goes unnoticed, but then nothing at all vouches for the command.
      if access[node].entry.commands[.identify] == nil,
        !commands.interlock.hasSeenEffect(of: .isolate)
      {
        commands.reportWrongTarget(
          "the isolate command for \(access[node].entry.name) had no visible effect, and there is "
            + "no identify command", of: .isolate)
      }
      try await commands.run(.heal, on: node)
    }
  }

  func add(_ ways: [LinkWay], to probe: inout LinkProbe) async throws(SystemFailure) {
    probe.ways += ways.count
    if let filter {
      for tally in try await filter.tallies(of: ways) {
        probe.stalled += tally.isCut ? 1 : 0
        probe.heldBytes += tally.isCut ? tally.dropped : 0
        probe.passedBytes += tally.passed
      }
      return
    }
    if ways.isEmpty { return }
    if state.withLock({ state in ways.contains { state.cuts($0) != state.down.contains($0) } }) {
      await observe(ways)
    }
    let count = state.withLock { ways.count(where: $0.down.contains) }
    probe.stalled += count
    probe.reportedDown = count
  }

  private func observe(_ ways: [LinkWay]) async {
    let asked = ContinuousClock.now
    let views = await access.views()
    let unaffected = state.withLock { state -> NodeID? in
      var unaffected: NodeID?
      for way in ways {
        let ends = way.nodes
        let reports = zip(ends, ends.reversed()).compactMap { views[$0]?.connected.contains($1) }
        if reports == [true, true] {
          state.down.remove(way)
          unaffected =
            unaffected ?? ends.first { asked - (state.isolated[$0] ?? asked) > detectionTime }
        }
        // A node that was killed or paused would look the same.
        if state.cuts(way), Set(reports) == [false], ends.allSatisfy(processes.isUndisturbed) {
          state.down.insert(way)
          commands.interlock.noteEffect(of: .isolate)
        }
      }
      return unaffected
    }
    guard let unaffected else { return }
    commands.reportWrongTarget(
      "the isolate command had no effect: \(access[unaffected].entry.name) is still connected "
        + "after \(detectionTime.written)", of: .isolate)
  }

  private func outgoing(from node: NodeID) -> [LinkWay] {
    access.ids.filter { $0 != node }.map { LinkWay(from: .node(node), to: .node($0)) }
  }
}

extension LinkWay {
  /// Its ends without the clients.
  var nodes: [NodeID] {
    [from, to].compactMap { if case .node(let node) = $0 { node } else { nil } }
  }
  var isBetweenNodes: Bool { nodes.count == 2 }
}

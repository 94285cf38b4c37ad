import CanonicalJSON
package import Environment
import Harness
package import Hosts
import Operations
import SystemControl
import Systems

/// Restores an attached cluster from a run's journal, at the end of the run or in `stoat heal`:
/// ends partitions, resumes and starts nodes, ends a split brain, and deletes the run's queues and
/// policies.
package struct ClusterRepair {
  package private(set) var done: [String] = []
  package private(set) var left: [String] = []

  private let access: ClusterAccess
  private let journal: ClusterJournal
  private let commands: NodeCommands
  private let bootDeadline: Duration
  private var mayRestart = true
  /// Undo commands may fail where there is nothing to undo, so these count only if the repair
  /// fails.
  private var errors: [String] = []

  init(
    _ access: ClusterAccess, journal: ClusterJournal, interlock: FaultInterlock,
    bootDeadline: Duration
  ) {
    self.access = access
    self.journal = journal
    self.bootDeadline = bootDeadline
    commands = NodeCommands(access, journal: journal, interlock: interlock, isRepair: true)
  }

  /// For the entries of a killed run. Throws if they are about another cluster. A day later, a
  /// split brain may have another cause, so running nodes are then restarted only if `confirmed`
  /// names the cluster.
  package static func run(
    _ entries: [ClusterUndo], on access: ClusterAccess, journal: any UndoJournal,
    confirmed: String? = nil
  ) async throws(SystemFailure) -> ClusterRepair {
    let cluster = entries[0].cluster
    if let confirmed, confirmed != cluster {
      throw SystemFailure(
        .failed, "the run disturbed the cluster \(cluster), but --disrupt names \(confirmed)")
    }
    for entry in entries where entry.action != .rejoin {
      let isKnown =
        entry.action == .removeQueues
        ? entry.target == access.virtualHost : access.id(named: .string(entry.target)) != nil
      if isKnown { continue }
      throw SystemFailure(
        .failed,
        "the run used \(entry.target) of the cluster \(cluster), which these files do not name")
    }
    var repair = ClusterRepair(
      access,
      journal: ClusterJournal(
        token: entries[0].token, cluster: cluster, file: journal, entries: entries),
      interlock: .ofProcess, bootDeadline: max(.seconds(90), access.file.timeout))
    let began = Int64(entries[0].token.fields(separatedBy: "-").dropFirst().first ?? "") ?? 0
    repair.mayRestart =
      confirmed != nil
      || Duration.nanoseconds(WallClock.unixNanoseconds() - began) < .seconds(86_400)
    try await repair.checkName()
    await repair.run()
    return repair
  }

  mutating func run() async {
    if !journal.entries.outstanding.isEmpty {
      let isInjecting = journal.entries.outstanding.contains { $0.stage == .injecting }
      for node in access.ids { await reconnect(node) }
      if isInjecting {
        await awaitCommands()
        for node in access.ids { await reconnect(node) }
      }
      do throws(SystemFailure) {
        try await awaitCluster()
        for entry in journal.entries.outstanding
        where ![.removeFilter, .removeQueues].contains(entry.action) {
          try journal.record(entry.action, entry.target, .done)
        }
        let removed = try await ManagedQueues(access: access, token: journal.token).remove()
        done.append(
          "removed \(removed.queues) queues and \(removed.policies) policies of the run from "
            + "\(journal.cluster)"
        )
        journal.finish(.removeQueues, access.virtualHost)
      } catch {
        left.append(
          "the cluster \(journal.cluster) is not restored: "
            + ([error.description] + errors).joined(separator: "; ")
            + ". Repair it, then run stoat heal with --attach-file and --faults")
      }
    }
    await access.close()
  }

  /// A cluster whose first node is down passes, since nobody can tell its name.
  private func checkName() async throws(SystemFailure) {
    let name = try? await access.get("cluster-name", timeout: ClusterAccess.pollTimeout)["name"]?
      .string
    guard let name, name != journal.cluster else { return }
    throw SystemFailure(
      .failed, "the run disturbed the cluster \(journal.cluster), but this one is called \(name)")
  }

  /// A fault's command outlives its controller, and must not strike after the repair.
  private func awaitCommands() async {
    _ = try? await eventually(within: access.file.timeout) {
      for entry in journal.entries.outstanding where entry.stage == .injecting {
        guard let node = access.id(named: .string(entry.target)) else { continue }
        if await access.reaction(of: node) == .answers { return false }
      }
      return true
    }
  }

  private mutating func reconnect(_ node: NodeID) async {
    let name = access[node].entry.name
    if journal.stage(of: .removeFilter, name) != nil {
      do throws(SystemFailure) {
        if try await PacketFilter.remove(journal.token, on: access[node].shell) {
          done.append("removed the nftables table inet \(journal.token) for \(name)")
        }
        journal.finish(.removeFilter, name)
      } catch {
        left.append("the nftables table inet \(journal.token), whose partitions expire: \(error)")
      }
    }
    if journal.stage(of: .heal, name) != nil { await attempt(.heal, on: node) }
    if journal.stage(of: .resume, name) != nil {
      await attempt(.resume, on: node)
    }
  }

  private mutating func awaitCluster() async throws(SystemFailure) {
    let clock = MonotonicClock()
    // Other strategies get the time to end a split by themselves.
    let grace = Duration.seconds(access.file.partitionHandling == .ignore ? 5 : 45)
    var (deadline, nextStart, unsplit) = (
      clock.now() + bootDeadline + grace, clock.now(), clock.now()
    )
    var (restarts, wasWhole, hasKilled) = (0, false, false)
    while true {
      let views = await access.views()
      if Task.isCancelled { throw SystemFailure(.failed, "the repair was cancelled") }
      var complaint = access.complaint(about: views)
      for node in access.ids where await !access.isListening(node) {
        complaint = complaint ?? "\(access[node].entry.name) accepts no clients"
      }
      if complaint == nil, wasWhole { return try await checkName() }
      wasWhole = complaint == nil
      if let complaint, clock.now() >= deadline {
        if !hasKilled, await killHungNodes() {
          (deadline, nextStart, hasKilled) = (clock.now() + bootDeadline, clock.now(), true)
          continue
        }
        throw SystemFailure(.timedOut, complaint)
      }
      let losers = losers(in: views)
      if losers.isEmpty { unsplit = clock.now() }
      if clock.now() - unsplit >= grace, restarts < 2 {
        try await checkName()
        guard mayRestart else {
          throw SystemFailure(
            .failed,
            "it is split, and the run is over a day old: pass --disrupt to restart the smaller "
              + "side")
        }
        for node in losers { try await takeDown(node) }
        (deadline, nextStart, unsplit, restarts) = (
          clock.now() + bootDeadline, clock.now(), clock.now(), restarts + 1
        )
      }
      // A start has no effect while the node is still shutting down.
      if clock.now() >= nextStart {
        for node in access.ids where journal.stage(of: .start, access[node].entry.name) != nil {
          if await access.reaction(of: node) != .answers { await attempt(.start, on: node) }
        }
        nextStart = clock.now() + .seconds(10)
      }
      try? await clock.sleep(for: .seconds(1))
    }
  }

  /// Throws if the node keeps running, so that a command for another cluster runs only once.
  private mutating func takeDown(_ node: NodeID) async throws(SystemFailure) {
    var action = FaultsFile.Action.stop
    if await !attempt(action, on: node) {
      // RabbitMQ can hang in its shutdown after a partition.
      action = .kill
      guard await attempt(action, on: node) else {
        throw SystemFailure(
          .failed, "it is split, and \(access[node].entry.name) cannot be stopped")
      }
    }
    let isDown = try await eventually(within: access.file.timeout) { [access] in
      await access.reaction(of: node) != .answers
    }
    if isDown { return }
    let evidence =
      "the \(action.rawValue) command had no effect: \(access[node].entry.name) still runs"
    commands.reportWrongTarget(evidence, of: action)
    throw SystemFailure(.failed, evidence)
  }

  /// Kills the nodes that the run took down and that hang in their shutdown or boot; false if
  /// none was.
  private mutating func killHungNodes() async -> Bool {
    guard mayRestart, (try? await checkName()) != nil else { return false }
    var hasKilled = false
    for node in access.ids where journal.stage(of: .start, access[node].entry.name) != nil {
      if await access.reaction(of: node) != .answers, await attempt(.kill, on: node) {
        hasKilled = true
      }
    }
    return hasKilled
  }

  /// The nodes to restart because Mnesia stays split although all are connected again. A run that
  /// has not touched the nodes restarts none.
  private func losers(in views: [NodeID: ClusterAccess.View]) -> [NodeID] {
    let all = access.ids
    // A reconnection can crash a node's statistics agent; then only that node sees the link.
    func isLinked(_ first: NodeID, _ second: NodeID) -> Bool {
      [(first, second), (second, first)].contains { views[$0]?.connected.contains($1) == true }
    }
    guard all.allSatisfy({ node in views[node] != nil && all.allSatisfy { isLinked(node, $0) } }),
      journal.stage(of: .rejoin, journal.cluster) != nil
    else { return [] }
    return SplitBrain.losers(
      among: all,
      partitions: views.mapValues { view in all.filter { !view.cluster.running.contains($0) } })
  }

  @discardableResult
  private mutating func attempt(_ action: FaultsFile.Action, on node: NodeID) async -> Bool {
    do throws(SystemFailure) {
      try await commands.run(action, on: node)
      let line = "ran the \(action.rawValue) command for \(access[node].entry.name)"
      if !done.contains(line) { done.append(line) }
      return true
    } catch {
      if !errors.contains(error.description) { errors.append(error.description) }
      return false
    }
  }
}

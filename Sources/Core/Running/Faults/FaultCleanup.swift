import Environment
import Harness
import Operations
import SystemControl

/// Undoes the faults that are `isUndoneAutomatically` and still in force once every step is over.
struct FaultCleanup {
  /// What it acts as, which no history records.
  let step: ActiveStep
  let schedule: FaultSchedule
  /// One for each fault that could not be undone.
  private(set) var warnings: [String] = []

  private var cluster: FaultedCluster { step.cluster }
  private var state: FaultState { step.state }

  /// Each part needs the earlier ones. A member that is added back has `catchUp` to copy its
  /// queue's backlog.
  mutating func run(catchUp: Duration) async {
    for planned in schedule.steps
    where planned.fault.kind.isUndoneAutomatically && planned.fault.kind.mayDisconnectPeers {
      // This throws if the schedule has healed the link. One that stays cut shows in the recovery.
      _ = try? await Heal(step: step, healed: planned.id).inject(on: [])
    }
    for undo in state.update({ $0.takeUndos(of: nil) }) {
      await attempt("heal a fault") { () async throws(SystemFailure) in _ = try await undo() }
    }
    let stopped = targets { $0.kind.isUndoneAutomatically && $0.kind.stopsNode }
    await SetMaintenance.undoAll(&self)
    await attempt("start \(stopped)") { [self] () async throws(SystemFailure) in
      try await bringBack(stopped.filter { !state.current.damage.refusing.contains($0) })
    }
    await CorruptFiles.undoAll(&self)
    await RaiseAlarm.undoAll(&self)
    let wiped = targets { $0.kind.leavesBlankNode && $0.options[.repair] == .rejoin }
    await ChangeMembership.undoAll(wiped: wiped, catchUp: catchUp, &self)
  }

  /// Adds a warning if `work` fails.
  mutating func attempt(_ action: String, _ work: () async throws(SystemFailure) -> Void) async {
    do throws(SystemFailure) {
      try await work()
    } catch {
      warnings.append("could not \(action) before recovery: \(error.description)")
    }
  }

  /// The surviving nodes that such steps were aimed at.
  private func targets(where matches: (Fault) -> Bool) -> [NodeID] {
    let hit = schedule.steps.filter { matches($0.fault) }.flatMap {
      state.current[$0.id]?.nodes ?? []
    }
    return cluster.system.nodes.filter { hit.contains($0) && !cluster.lost.contains($0) }
  }

  /// Starts the nodes that are down, together because they may need each other to boot.
  private func bringBack(_ nodes: [NodeID]) async throws(SystemFailure) {
    guard let processes = cluster.system as? any ProcessFaults else { return }
    for node in nodes where try await processes.incarnation(of: node) == nil {
      try await ReplaceNode(step: step).resetIfForgotten(node)
      try await processes.launch(node)
    }
    // Waiting for the boot also joins a blank node that found no peer when it started.
    let running = await cluster.runningNodes()
    _ = try await step.awaitBootOrRefusal(of: nodes.filter { running.contains($0) }, processes)
  }
}

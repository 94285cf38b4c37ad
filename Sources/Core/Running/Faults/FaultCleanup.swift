import Environment
import Harness
import Operations

/// Undoes the faults that are `isUndoneAutomatically` and still in force once every step is over.
struct FaultCleanup {
  let context: FaultContext
  let schedule: FaultSchedule
  /// One for each fault that could not be undone.
  private(set) var warnings: [String] = []

  /// Each part needs the earlier ones. A member that is added back has `catchUp` to copy its
  /// queue's backlog.
  mutating func run(catchUp: Duration) async {
    for step in schedule.steps
    where step.fault.kind.isUndoneAutomatically && step.fault.kind.mayDisconnectPeers {
      // This throws if the schedule has healed the link. One that stays cut shows in the recovery.
      _ = try? await Heal(context: context, step: step.id).inject(on: [])
    }
    for undo in context.board.takeUndos(of: nil) {
      await attempt("heal a fault") { () async throws(SystemFailure) in _ = try await undo() }
    }
    let stopped = await targets { $0.kind.isUndoneAutomatically && $0.kind.stopsNode }
    await SetMaintenance.undoAll(in: context, &self)
    await attempt("start \(stopped)") { [self] () async throws(SystemFailure) in
      try await bringBack(stopped.filter { !context.diskFaults.refusing.contains($0) })
    }
    await CorruptFiles.undoAll(in: context, &self)
    await RaiseAlarm.undoAll(in: context, &self)
    let wiped = await targets { $0.kind.leavesBlankNode && $0.options[.repair] == .rejoin }
    await ChangeMembership.undoAll(in: context, wiped: wiped, catchUp: catchUp, &self)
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
  private func targets(where matches: (Fault) -> Bool) async -> [NodeID] {
    var hit: [NodeID] = []
    for step in schedule.steps where matches(step.fault) {
      hit += await context.board.target(of: step.id)
    }
    return context.system.nodes.filter { hit.contains($0) && !context.lost.contains($0) }
  }

  /// Starts the nodes that are down, together because they may need each other to boot.
  private func bringBack(_ nodes: [NodeID]) async throws(SystemFailure) {
    guard let processes = context.system as? any ProcessFaults else { return }
    for node in nodes where try await processes.incarnation(of: node) == nil {
      try await ReplaceNode(context: context).resetIfForgotten(node)
      try await processes.launch(node)
    }
    // Waiting for the boot also joins a blank node that found no peer when it started.
    let running = await context.runningNodes()
    _ = try await context.awaitBootOrRefusal(of: nodes.filter { running.contains($0) }, processes)
  }
}

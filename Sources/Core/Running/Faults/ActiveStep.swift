import Environment
import Harness
import Operations
import SystemControl

/// What a `FaultAction` is given: its step, the cluster, and the state of all steps.
struct ActiveStep: Sendable {
  let id: FaultID
  let fault: Fault
  var cluster: FaultedCluster
  let state: FaultState
  /// Such a step's link and disk faults are verified by the state of the links and disks, whether
  /// or not traffic has hit them yet, and another step may interrupt its boot.
  var isOptionalOrRepair = false
  /// Nil unless the step is a failpoint.
  var sprungTrap: SprungTrap?

  /// Waits for nodes to boot. An optional step stops waiting when another step kills one of them.
  func awaitBoot(of nodes: [NodeID], _ processes: any ProcessFaults) async throws(SystemFailure) {
    guard isOptionalOrRepair else { return try await awaitEachBoot(of: nodes, processes) }
    state.update { $0[id]?.setAwaitsBoot(true) }
    defer { state.update { $0[id]?.setAwaitsBoot(false) } }
    let failure = await withTaskGroup(of: SystemFailure?.self) { group -> SystemFailure? in
      group.addTask {
        do throws(SystemFailure) {
          try await awaitEachBoot(of: nodes, processes)
        } catch {
          return error
        }
        return nil
      }
      group.addTask {
        while !Task.isCancelled, state.current[id]?.isInterrupted != true {
          try? await cluster.clock.sleep(for: FaultedCluster.pollInterval)
        }
        return SystemFailure(.failed, "the boot of \(nodes) was interrupted")
      }
      defer { group.cancelAll() }
      guard let first = await group.next() else { return nil }
      return first
    }
    if let failure { throw failure }
  }

  private func awaitEachBoot(of nodes: [NodeID], _ processes: any ProcessFaults)
    async throws(SystemFailure)
  {
    for node in nodes {
      try await processes.awaitBoot(node) { detail in
        cluster.report(.broker(BrokerEvent(kind: .bootRetried, node: node, detail: detail)))
      }
    }
  }

  /// Those of the nodes that are in maintenance mode now.
  func drainedNodes(among nodes: [NodeID]) async -> [NodeID] {
    guard let broker = cluster.system as? any MaintenanceMode else { return [] }
    var drained: [NodeID] = []
    for node in nodes where state.current.nodes(hitBy: { $0 == .drain }).contains(node) {
      let status = try? await broker.maintenanceStatus(of: node)
      if status?.isDrained == true { drained.append(node) }
    }
    return drained
  }
}

extension ActiveStep {
  /// For what the run does outside any step. Its transitions go nowhere.
  init(unrecordedOn cluster: FaultedCluster, state: FaultState) {
    self.init(id: FaultID(.max), fault: .heal(nil), cluster: cluster, state: state)
  }
}

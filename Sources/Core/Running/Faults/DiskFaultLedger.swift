import Environment
import Harness
import Locks
import Operations

/// The disk faults in force, and the nodes that may have crashed because of one.
final class DiskFaultLedger: Sendable {
  private struct State {
    var inForce: [(step: FaultID, nodes: [NodeID], conditions: DiskConditions)] = []
    /// Nodes whose current process has been exposed to disk errors.
    var exposed: [NodeID] = []
    /// Nodes that a step keeps down or is starting, with the latest such step.
    var owners: [NodeID: FaultStep] = [:]
    var corrupted: [NodeID] = []
    /// The corrupted nodes that did not boot.
    var refusing: [NodeID] = []
    /// The nodes that `restartCrashedNodes` has launched.
    var restarted: [NodeID] = []
  }

  private let state = Lock(State())

  func add(_ conditions: DiskConditions, on nodes: [NodeID], by step: FaultID) {
    state.withLock { state in
      state.inForce.append((step: step, nodes: nodes, conditions: conditions))
      guard conditions.causesErrors else { return }
      for node in nodes where !state.exposed.contains(node) { state.exposed.append(node) }
    }
  }

  var corrupted: [NodeID] { state.withLock { $0.corrupted } }
  var refusing: [NodeID] { state.withLock { $0.refusing } }
  var restarted: [NodeID] { state.withLock { $0.restarted } }

  func noteCorruption(of node: NodeID) {
    state.withLock { if !$0.corrupted.contains(node) { $0.corrupted.append(node) } }
  }

  func noteRefusal(of node: NodeID) { state.withLock { $0.refusing.append(node) } }

  func noteReplacement(of node: NodeID) {
    state.withLock { state in
      state.corrupted.removeAll { $0 == node }
      state.refusing.removeAll { $0 == node }
    }
  }

  func remove(_ step: FaultID) {
    state.withLock { $0.inForce.removeAll { $0.step == step } }
  }

  /// The combined conditions of all faults on the node.
  func conditions(of node: NodeID) -> DiskConditions {
    let faults = state.withLock { $0.inForce.filter { $0.nodes.contains(node) } }
    return faults.reduce(.healthy) { $0.combined(with: $1.conditions) }
  }

  /// Notes that a step of any kind begins. A node that it stops or starts has not crashed.
  func begin(_ step: FaultStep, on nodes: [NodeID]) {
    let kind = step.fault.kind
    guard kind.stopsNode || kind.startsNode else { return }
    state.withLock { state in
      for node in nodes where state.owners[node]?.fault.kind.isPermanent != true {
        state.owners[node] = step
      }
    }
  }

  /// Notes that a step is over. The nodes that it has started can crash again.
  func end(_ step: FaultStep, on nodes: [NodeID]) {
    guard step.fault.kind.startsNode else { return }
    state.withLock { state in
      for node in nodes where state.owners[node]?.id == step.id { state.owners[node] = nil }
    }
  }

  /// Launches the exposed nodes that have exited and whose disks work again, as a service manager
  /// would. Each is launched once, so a node that cannot boot from its data stays down.
  @discardableResult
  func restartCrashedNodes(of system: any System) async -> [NodeID] {
    guard let processes = system as? any ProcessFaults else { return [] }
    var restarted: [NodeID] = []
    for node in state.withLock({ $0.exposed }) where !conditions(of: node).causesErrors {
      do throws(SystemFailure) {
        guard try await processes.incarnation(of: node) == nil, claim(node) else { continue }
        try await processes.launch(node)
        restarted.append(node)
      } catch {
        // The recovery phase reports a node that stays down.
        continue
      }
    }
    state.withLock { [restarted] in $0.restarted += restarted }
    return restarted
  }

  /// Whether the caller is the one to restart the node.
  private func claim(_ node: NodeID) -> Bool {
    state.withLock { state -> Bool in
      guard state.owners[node] == nil, state.exposed.contains(node) else { return false }
      state.exposed.removeAll { $0 == node }
      return true
    }
  }
}

extension DiskConditions {
  fileprivate var causesErrors: Bool { isFull || !failing.isEmpty }
}

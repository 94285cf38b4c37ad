package import Environment
import Harness
package import Operations
package import SystemControl

extension ScriptedSystem: DiskFaults, DataErasure {
  /// Kills the hosts; the script can pretend that their disks lose power.
  package func cutPower(of nodes: [NodeID], tearSeed: UInt64?) async throws(SystemFailure) {
    for node in nodes { try await killHost(node) }
    try act("cutPower") { cluster in
      for node in nodes { cluster.states[node]?.disk.powerLosses += 1 }
    }
  }

  /// Sets the conditions, which affect one operation. Setting none is the method `restoreDisk`.
  package func setDiskConditions(
    _ conditions: DiskConditions, of node: NodeID
  ) async throws(SystemFailure) {
    let crashes = script.crashesOnDiskErrors && !conditions.failing.isEmpty
    try act(conditions == .healthy ? "restoreDisk" : "setDiskConditions") { cluster in
      var disk = cluster.state(node).disk
      disk.conditions = conditions
      if conditions.syncDelay > .zero { disk.delayedOperations += 1 }
      if conditions.isFull { disk.rejectedOperations += 1 }
      if !conditions.failing.isEmpty { disk.failedOperations += 1 }
      cluster.states[node]?.disk = disk
      if crashes { cluster.kill(node) }
    }
  }

  /// The state of the node's disk.
  package func probeDisk(of node: NodeID) async throws(SystemFailure) -> DiskProbe {
    try refuse("probeDisk")
    return cluster.state(node).disk
  }

  /// Scripted nodes have no unsynced data.
  package func syncDisks() async throws(SystemFailure) { try refuse("syncDisks") }

  /// Empties the data directory.
  package func eraseData(of node: NodeID) async throws(SystemFailure) {
    try act("eraseData") { $0.states[node]?.dataEntries = 0 }
  }

  /// What the data directory holds.
  package func dataEntries(of node: NodeID) async throws(SystemFailure) -> Int {
    cluster.state(node).dataEntries
  }
}

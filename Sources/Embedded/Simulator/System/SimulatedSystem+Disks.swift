package import Environment
import Harness
package import Operations
package import SystemControl

extension SimulatedSystem: DiskFaults {
  package func cutPower(of nodes: [NodeID], tearSeed: UInt64?) async throws(SystemFailure) {
    for node in nodes { cluster.cutPower(of: node, tearSeed: tearSeed) }
  }

  package func setDiskConditions(
    _ conditions: DiskConditions, of node: NodeID
  ) async throws(SystemFailure) {
    cluster.host(node).diskHealth.set(conditions)
  }

  package func probeDisk(of node: NodeID) async throws(SystemFailure) -> DiskProbe {
    let host = cluster.host(node)
    var probe = host.diskHealth.probe
    probe.hasUnsyncedData = host.disk.hasUnsyncedData
    return probe
  }

  package func syncDisks() async throws(SystemFailure) {
    for node in nodes { cluster.host(node).disk.syncAll() }
  }
}

extension SimulatedSystem: DataErasure {
  package func eraseData(of node: NodeID) async throws(SystemFailure) {
    if cluster.host(node).isUp {
      throw SystemFailure(.failed, "cannot erase the data of \(node): it is running")
    }
    cluster.replaceDisk(of: cluster.host(node))
  }

  package func dataEntries(of node: NodeID) async throws(SystemFailure) -> Int {
    cluster.host(node).disk.files.count
  }
}

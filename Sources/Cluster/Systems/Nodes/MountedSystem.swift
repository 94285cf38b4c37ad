import DiskControl
package import Environment
import Harness
package import Operations
package import SystemControl

/// A supervised system whose data directories can be put on the fault-injecting file system.
package protocol MountedSystem: SilencedSystem, DiskFaults, DataErasure {
  /// The data directories of the nodes.
  var disks: NodeDisks { get }
}

extension MountedSystem {
  /// Every disk is frozen before any node dies, so no node makes the death of another durable.
  package func cutPower(of nodes: [NodeID], tearSeed: UInt64?) async throws(SystemFailure) {
    let targets = try nodes.map(disks.mountedDisk(of:))
    do throws(SystemFailure) {
      try await atOnce(targets) { (disk) async throws(SystemFailure) in
        _ = try await disk.send(.freeze)
      }.check()
      try await atOnce(nodes) { (node) async throws(SystemFailure) in
        try await self.killHost(node)
      }.check()
    } catch {
      // Discarding data under a running node would be corruption, not a power loss.
      for disk in targets { _ = try? await disk.send(.clear(.freeze)) }
      throw error
    }
    try await atOnce(targets) { (disk) async throws(SystemFailure) in
      let seed = tearSeed.map { $0 &+ UInt64(disk.node.rawValue) }
      _ = try await disk.send(.powerLoss(tearSeed: seed))
    }.check()
  }

  package func setDiskConditions(
    _ conditions: DiskConditions, of node: NodeID
  ) async throws(SystemFailure) {
    try await disks.mountedDisk(of: node).setConditions(conditions)
  }

  package func probeDisk(of node: NodeID) async throws(SystemFailure) -> DiskProbe {
    try await disks.mountedDisk(of: node).probe()
  }

  package func syncDisks() async throws(SystemFailure) {
    for node in nodes { try await disks.mountedDisk(of: node).send(.sync) }
  }

  package func eraseData(of node: NodeID) async throws(SystemFailure) {
    guard try await processes.runningProcess(of: node) == nil else {
      throw SystemFailure(.failed, "the data of \(node) cannot be erased: it is running")
    }
    try await disks.disk(of: node).erase(isMounted: disks.areMounted)
  }

  package func dataEntries(of node: NodeID) async throws(SystemFailure) -> Int {
    try await disks.disk(of: node).entries().count
  }
}

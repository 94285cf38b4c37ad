package import Environment
package import Harness
package import Operations

/// A system whose nodes keep their data on disks that can lose power, slow down, fill up and fail.
package protocol DiskFaults: HostFaults {
  /// Cuts the power of these nodes at one instant: freezes their disks, kills their hosts as
  /// `killHost` does, then discards what was not synced. With a `tearSeed`, a random part of it
  /// survives. A node that is already down loses its unsynced data too. `launch` restores power.
  func cutPower(of nodes: [NodeID], tearSeed: UInt64?) async throws(SystemFailure)
  /// Replaces the conditions of the node's disk. They outlast restarts and power losses.
  func setDiskConditions(_ conditions: DiskConditions, of node: NodeID) async throws(SystemFailure)
  /// Evidence from the disk itself, whether or not the node is running.
  func probeDisk(of node: NodeID) async throws(SystemFailure) -> DiskProbe
  /// Makes everything that the nodes have written so far durable.
  func syncDisks() async throws(SystemFailure)
}

/// How a disk misbehaves.
package struct DiskConditions: Hashable, Sendable {
  /// How much longer each sync takes.
  package var syncDelay: Duration
  /// How much longer each write takes.
  package var writeDelay: Duration
  /// Whether writes that need space fail with ENOSPC.
  package var isFull: Bool
  /// The operations that fail with EIO.
  package var failing: Set<DiskOperation>

  /// Conditions; by default those of a healthy disk.
  package init(
    syncDelay: Duration = .zero, writeDelay: Duration = .zero, isFull: Bool = false,
    failing: Set<DiskOperation> = []
  ) {
    self.syncDelay = syncDelay
    self.writeDelay = writeDelay
    self.isFull = isFull
    self.failing = failing
  }

  /// These conditions together with others: the longer delays, and the errors of both.
  package func combined(with other: DiskConditions) -> DiskConditions {
    DiskConditions(
      syncDelay: max(syncDelay, other.syncDelay), writeDelay: max(writeDelay, other.writeDelay),
      isFull: isFull || other.isFull, failing: failing.union(other.failing))
  }

  /// A disk without faults.
  package static let healthy = DiskConditions()
}

/// What a disk reports about itself. Its counters start at zero with the system.
package struct DiskProbe: Hashable, Sendable {
  /// The conditions in force.
  package var conditions = DiskConditions.healthy
  /// Whether a power loss would put data at risk now.
  package var hasUnsyncedData = false
  /// How often the disk has lost power.
  package var powerLosses = 0
  /// Unsynced bytes that the last power loss discarded.
  package var droppedBytes = 0
  /// Operations that were delayed.
  package var delayedOperations = 0
  /// Operations that failed with ENOSPC.
  package var rejectedOperations = 0
  /// Operations that failed with EIO.
  package var failedOperations = 0

  /// A healthy disk that has never had a fault.
  package init() {}
}

/// A system whose nodes can lose all their data, as when a disk is replaced.
package protocol DataErasure: ProcessFaults {
  /// Erases the data of a node that is not running. It is blank at its next `launch`.
  func eraseData(of node: NodeID) async throws(SystemFailure)
  /// Evidence from the disk: how many entries the node's data directory holds.
  func dataEntries(of node: NodeID) async throws(SystemFailure) -> Int
}

/// A system that removes a wiped node from the cluster before its start, so that it can rejoin.
package protocol WipedNodeRemoval: DataErasure {
  /// Sets whether it does so for a node that was just wiped.
  func setRepair(_ repair: WipeRepair, of node: NodeID)
  /// The nodes that it has removed since the last call.
  func takeRemovedNodes() -> [NodeID]
}

extension Fault {
  /// The conditions that the fault imposes on disks until it is healed.
  package var diskConditions: DiskConditions {
    switch self {
    case .slowDisk(_, let options):
      DiskConditions(syncDelay: options[.syncDelay], writeDelay: options[.writeDelay])
    case .diskFull: DiskConditions(isFull: true)
    case .diskError(_, let options): DiskConditions(failing: Set(options[.operations]))
    default: DiskConditions.healthy
    }
  }
}

import Broker
import Harness
import Operations

/// Restores one node's disk from a backup taken at the start of the load, once in a run.
///
/// Raft does not survive a member that forgets its votes and entries unnoticed. The broker notices
/// a rollback if a peer has recorded a later journal position, so the disk is rolled back only
/// when every peer has such a record on its own disk.
final class DiskRollback {
  /// The restored node may fill its last file and begin the next before it meets a peer.
  private static let filesAhead: UInt32 = 2

  private let node: NodeID
  private var backup: SimulatedDisk?

  init(of node: NodeID) {
    self.node = node
  }

  func takeBackup(in cluster: SimulatedCluster) {
    var copy = cluster.host(node).disk
    _ = copy.dropUnsynced()
    backup = copy
  }

  /// Called when the host of a node has been killed.
  func restore(_ host: SimulatedNode, in cluster: SimulatedCluster) {
    guard host.id == node, let disk = backup, let lastFile = disk.synced.last?.number else {
      return
    }
    for id in cluster.ids where id != node {
      let peer = cluster.host(id)
      guard !peer.disk.hasUnsyncedData, peer.diskHealth.isHealthy, !peer.hasRejectedWrite,
        let end = peer.process?.node.recordedJournalEnd(of: host.name),
        end.file >= lastFile + Self.filesAhead
      else { return }
    }
    backup = nil
    cluster.replaceDisk(of: host)
    host.disk = disk
    cluster.addLogLine("simulator: the disk was rolled back", level: .warning, of: node)
  }
}

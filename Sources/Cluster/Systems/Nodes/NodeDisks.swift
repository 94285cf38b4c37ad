import DiskControl
package import Environment
import Harness
import Hosts
package import Operations
package import SystemControl

/// The data directories of a cluster's nodes. They are on the fault-injecting file system only if
/// the options ask for it.
package struct NodeDisks: Sendable {
  /// Whether the file system is mounted while the nodes run.
  let areMounted: Bool
  let all: [NodeDisk]
  private let lifetime: Duration

  /// Nothing is mounted yet. `places` are the hosts of the layout's sites.
  package init(_ layout: NodeLayout, on places: [NodeHost], options: ClusterOptions) {
    areMounted = options.mountsDisks
    all = layout.nodes.map { NodeDisk(of: $0, in: layout, on: places[layout.sitePlace(of: $0)]) }
    lifetime = options.relayLifetime
  }

  /// What a system's description says about its disks.
  package var settings: [Setting] {
    areMounted ? [Setting("data directories", "on Stoat's FUSE file system")] : []
  }

  /// Whether the node's data has ever been erased.
  package func wasErased(_ node: NodeID) -> Bool {
    all.contains { $0.node == node && $0.wasErased }
  }

  /// Mounts the file system over each data directory, if needed. Call it before the nodes start.
  package func mount(in processes: NodeProcesses) async throws(SystemFailure) {
    guard areMounted else { return }
    let lifetime = lifetime
    try await atOnce(all) { (disk) async throws(SystemFailure) in
      try await disk.mount(in: processes, lifetime: lifetime)
    }.check()
  }

  /// Ends all disk faults, so that the nodes can shut down. A daemon that is gone has none.
  func clearFaults() async {
    guard areMounted else { return }
    _ = await atOnce(all) { (disk) async throws(SystemFailure) in
      try await disk.send(.clear(nil))
    }
  }

  /// Removes the mounts that outlived their daemons, and describes those that remain.
  func unmount() async -> [String] {
    guard areMounted else { return [] }
    let results = await atOnce(all) { (disk) async throws(SystemFailure) in
      try await disk.unmount()
    }
    return zip(all, results).compactMap { disk, result in
      result.error.map { "the mount at \(disk.directory)\(disk.host.onName): \($0)" }
    }
  }

  func disk(of node: NodeID) throws(SystemFailure) -> NodeDisk {
    guard let disk = all.first(where: { $0.node == node }) else {
      throw SystemFailure(.failed, "there is no node \(node)")
    }
    return disk
  }

  /// Throws if the cluster was started without the file system.
  func mountedDisk(of node: NodeID) throws(SystemFailure) -> NodeDisk {
    guard areMounted else {
      throw SystemFailure(.unavailable, "the cluster was started without the FUSE file system")
    }
    return try disk(of: node)
  }
}

import Environment
import Harness
import Hosts
import Operations

/// How a cluster that a run has started goes: its processes, and what it has on its hosts.
package struct ClusterEnd: Sendable {
  let network: ClusterNetwork
  let places: [NodeHost]
  let processes: NodeProcesses
  let disks: NodeDisks
  let filter: PacketFilter?
  let disorder: PacketDisorder?
  let options: ClusterOptions
  let files: DistantFiles

  package init(
    network: ClusterNetwork, places: [NodeHost], processes: NodeProcesses, disks: NodeDisks,
    filter: PacketFilter?, disorder: PacketDisorder?, options: ClusterOptions, files: DistantFiles
  ) {
    self.network = network
    self.places = places
    self.processes = processes
    self.disks = disks
    self.filter = filter
    self.disorder = disorder
    self.options = options
    self.files = files
  }

  /// Ends all, at any time and again. Returns what still runs, and which files could not be brought
  /// from other hosts or removed there. Databases are deleted unless they are to be kept or
  /// something still runs.
  package func stop() async -> [String] {
    // Nodes that do not see each other may wait with their end.
    var left = await filter?.stop() ?? []
    left += await disorder?.stop() ?? []
    await disks.clearFaults()
    left += await processes.stop()
    left += await disks.unmount()
    let keepsData = options.keepData || !left.isEmpty
    if !keepsData {
      let layout = network.layout
      // What cannot be removed is left, and is no more than files of the run.
      try? await processes.forEachNode { (node) async throws(SystemFailure) in
        let host = places[layout.sitePlace(of: node)].host
        try await host.remove(layout.dataDirectory(of: node))
        try await host.remove(layout.pidFile(of: node))
      }
    }
    left += await files.bringHome(keepsRest: keepsData || options.keepsDistantFiles)
    await network.claim.release()
    return left
  }
}

package import Planning
import Program
package import RemoteHosts

extension ReachedHosts {
  /// Removes what earlier runs left, apart from directories kept on request. The caller holds the
  /// hosts' locks. Returns what is left.
  package func cleanUp() async -> [String] {
    await withTaskGroup(of: [String].self) { group in
      for host in hosts {
        group.addTask {
          await DistantRuns(on: host.host, under: host.directory).heal(sparingKept: true).left
        }
      }
      return await group.reduce([], +).sorted()
    }
  }
}

extension HostsSpec {
  /// Cleans up the hosts that can be reached and are not in use. Returns what may be left.
  package func cleanUp() async -> [String] {
    do {
      let (reached, missing) = try await reachAvailable()
      let left = await reached.cleanUp()
      await reached.close()
      // Whoever holds a host has cleaned it up.
      return left + missing.excludingBusy.lines
    } catch {
      return [CommandFailure(error).message]
    }
  }
}

package import Hosts
import Systems

/// Where the controller's own machine enters the program; `HostsSpec` brings the others.
package enum HostsAtHand {
  /// The machine of the controller itself, whose figures each run records, and where systems are
  /// started unless other hosts are named.
  package static let controller = LocalHost()

  /// Throws, with what to install, if this machine cannot mount the fault-injecting file system.
  package static func checkFUSE() async throws {
    try await DiskMounts.checkUsable(
      on: controller, program: Paths.nodeExecutable(), directory: "/tmp")
  }
}

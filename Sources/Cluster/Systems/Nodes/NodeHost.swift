import Operations
package import SystemControl
import Environment
package import Hosts

/// A host on which nodes of a cluster run, and what a run has to know of it.
package struct NodeHost: Sendable {
  /// The host.
  package var host: any Host
  /// The numeric address at which its nodes listen, and where the other hosts reach them.
  package var address: String
  /// Where each run has a directory of its own there, named after its token. On the controller's
  /// own machine the run directory is used instead.
  package var directory: String
  /// The path of the program `stoat-node` there, which is its relay.
  package var nodeExecutable: String

  /// A host.
  package init(host: any Host, address: String, directory: String, nodeExecutable: String) {
    self.host = host
    self.address = address
    self.directory = directory
    self.nodeExecutable = nodeExecutable
  }

  /// Whether it is the controller's own machine, where the run directory is.
  var isController: Bool { host.name == HostName.controller }

  /// What a run has there.
  func site(runDirectory: String, token: String) -> NodeLayout.Site {
    NodeLayout.Site(
      address: address, directory: isController ? runDirectory : "\(directory)/\(token)")
  }
}

/// Which hosts share their addresses 127.x.y.z.
enum LoopbackNetworks {
  /// One host of each network, in their order: two hosts are one machine if they have the same
  /// kernel and the same network namespace.
  static func distinct(_ hosts: [any Host]) async throws(SystemFailure) -> [any Host] {
    // A lone host need not say what it is.
    if hosts.count < 2 { return hosts }
    let networks = try await atOnce(hosts, network(of:)).check()
    return hosts.indices.filter { networks.firstIndex(of: networks[$0]) == $0 }.map { hosts[$0] }
  }

  private static func network(of host: any Host) async throws(SystemFailure) -> String {
    let command = Command(
      "/bin/sh", ["-c", "readlink /proc/self/ns/net"], environment: ["PATH": "/usr/bin:/bin"])
    let boot = try await host.facts().bootID
    return boot + " " + (try await host.run(command, timeout: .seconds(10)).output)
  }
}

/// A system whose nodes may be on remote hosts.
package protocol HostedSystem: SupervisedSystem {
  /// The addresses and ports of its nodes.
  var nodeLayout: NodeLayout { get }
}

extension NodeLayout {
  /// The host, address and directory of each node; empty if all are on the controller's machine.
  package func settings(of hosts: [NodeHost]) -> [Setting] {
    if hosts.allSatisfy(\.isController) { return [] }
    return nodes.map { node in
      let (name, site) = (hosts[sitePlace(of: node)].host.name, site(of: node))
      return Setting("host of \(node)", "\(name), \(site.address), \(site.directory)")
    }
  }
}

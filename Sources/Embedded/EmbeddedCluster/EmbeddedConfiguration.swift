import Broker
import BrokerAdapter
import BrokerServer
import CanonicalJSON
package import Environment
package import Harness
package import Operations
import Hosts
import Sockets
package import SystemControl
package import Systems

/// What the nodes of our own broker are told: a function of the layout, the plan and the secrets.
package struct EmbeddedConfiguration: Sendable {
  /// Addresses, ports and directories.
  package var layout: NodeLayout
  /// What is fixed about the cluster.
  package var plan: ClusterPlan
  /// What clients log in with.
  package var credentials: Credentials
  /// The names of the mistakes that the nodes make on purpose.
  package var plantedBugs: [String] = []

  /// The settings of a node as the program `stoat-node` reads them.
  package func settings(of node: NodeID) throws(SystemFailure) -> String {
    var settings = ServerSettings()
    let address = layout.site(of: node).address
    settings.name = node.description
    settings.listen = try Self.endpoint(address, layout.clientPort(of: node))
    settings.peerListen = try Self.endpoint(address, layout.peerPort(of: node))
    for other in layout.nodes where other != node {
      settings.peers.append(
        ServerSettings.Peer(
          name: other.description,
          endpoint: try Self.endpoint(
            layout.peerAddress(from: node, to: other), layout.peerLinkPort)))
    }
    settings.directory = layout.dataDirectory(of: node)
    settings.controlPath = controlPath(of: node)
    settings.netTick = plan.netTick
    guard let handling = NodeConfiguration.PartitionHandling(plan.partitionHandling) else {
      throw SystemFailure(
        .rejected, "the embedded broker does not implement \(plan.partitionHandling.rawValue)")
    }
    settings.partitionHandling = handling
    settings.user = credentials.user
    settings.password = credentials.password
    for name in plantedBugs {
      guard let bug = PlantedBugs(named: name) else {
        throw SystemFailure(
          .failed,
          "unknown bug '\(name)' to plant: use \(PlantedBugs.allNames.joined(separator: ", "))")
      }
      settings.planted.insert(bug)
    }
    return settings.json.text(pretty: true)
  }

  /// Where the settings lie on the node's host.
  package func settingsFile(of node: NodeID) -> String {
    layout.configDirectory(of: node) + "/node.json"
  }

  /// Where a node answers questions on its host.
  package func controlPath(of node: NodeID) -> String {
    layout.configDirectory(of: node) + "/control.sock"
  }

  /// How each node runs on its host, of those over which the layout spreads them.
  func programs(on places: [NodeHost]) -> [NodeID: NodeProgram] {
    layout.nodes.reduce(into: [:]) { programs, node in
      let place = places[layout.sitePlace(of: node)]
      let data = layout.dataDirectory(of: node)
      let output = layout.outputFile(of: node)
      programs[node] = NodeProgram(
        host: place.host,
        daemon: Daemon(
          place.nodeExecutable, ["broker", "--config", settingsFile(of: node)],
          environment: ["PATH": "/usr/bin:/bin"], workingDirectory: data, output: output),
        directories: [layout.configDirectory(of: node), layout.logDirectory(of: node), data],
        log: output, service: layout.service(of: node))
    }
  }

  private static func endpoint(
    _ address: String, _ port: Int
  ) throws(SystemFailure) -> TCPEndpoint {
    if let endpoint = TCPEndpoint("\(address):\(port)") { return endpoint }
    throw SystemFailure(.failed, "\(address):\(port) is not a numeric IPv4 address and port")
  }
}

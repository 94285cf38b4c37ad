import Harness
package import Operations
import Relays
import Sockets
package import SystemControl

/// Where everything of one run is, whatever the broker: addresses, ports and paths, all of them
/// functions of the run's octet, its directory and its hosts.
package struct NodeLayout: Hashable, Sendable {
  /// What a run has on one of its hosts.
  package struct Site: Hashable, Sendable {
    /// The numeric address at which the nodes there listen, and what they share.
    package var address: String
    /// The directory of all files of the run there.
    package var directory: String
  }

  /// The second byte of the run's addresses 127.<octet>.x.y.
  package var octet: Int
  /// The number of nodes.
  package var nodeCount: Int
  /// The run directory, on the controller's machine.
  package var directory: String
  /// The hosts, over which the nodes are spread in turn: n1 on the first. Never empty.
  package let sites: [Site]

  /// The numeric address at which nodes listen that are on the controller's machine alone.
  package static let ownAddress = "127.0.0.1"
  /// The most nodes for which there are ports.
  package static let mostNodes = 28
  /// The same on as many hosts, since each host has a port mapper of its own.
  package static let mostHosts = 20
  /// The octets that a run may have; 127.0.x.y is everybody's.
  package static let octets = 1...254
  private static let firstPort = 12_000
  private static let portsPerRun = 64

  /// A layout; without `sites` all nodes are on the controller's machine.
  package init(octet: Int, nodeCount: Int, directory: String, sites: [Site] = []) {
    self.octet = octet
    self.nodeCount = nodeCount
    self.directory = directory
    self.sites =
      sites.isEmpty ? [Site(address: Self.ownAddress, directory: directory)] : sites
  }

  /// Whether there are ports for so many nodes on so many hosts.
  package static func hasRoom(nodes: Int, hosts: Int) -> Bool {
    // The ports of nodes grow from below, those of port mappers from above.
    1...mostNodes ~= nodes && 4 + 2 * nodes + (hosts - 1) < portsPerRun
  }

  /// The nodes in order.
  package var nodes: [NodeID] { (1...max(1, nodeCount)).map { NodeID(UInt32($0)) } }

  /// The run's addresses, for people.
  package var addresses: String { "127.\(octet).x.y" }

  // Ports are the run's own, and below those that the kernel gives to outgoing connections: a node
  // that is down must find its ports free when it comes back.
  private var basePort: Int { Self.firstPort + octet * Self.portsPerRun }
  /// The port mapper that all nodes of a host share, where the broker has one. Each host's has a
  /// port of its own, since epmd listens at 127.0.0.1 as well, and hosts may be one machine.
  package func portMapperPort(ofSite place: Int) -> Int {
    place == 0 ? basePort : claim.port - place
  }
  /// The port mapper of a node's host.
  package func portMapperPort(of node: NodeID) -> Int {
    portMapperPort(ofSite: sitePlace(of: node))
  }
  /// The relay's links between nodes.
  package var peerLinkPort: Int { basePort + 1 }
  /// The relay's links from clients.
  package var clientLinkPort: Int { basePort + 2 }
  /// The relay of a remote host listens on it, and no fault affects it. So it shows whether hosts
  /// reach each other.
  package var probePort: Int { basePort + 3 }

  /// All ports that a firewall has to allow.
  package var portRange: ClosedRange<Int> { basePort...claim.port }

  /// The address and port that say that the octet is taken.
  package var claim: Endpoint {
    Endpoint(host: "127.\(octet).255.254", port: basePort + Self.portsPerRun - 1)
  }
  /// Where a node listens for its peers; the same after every restart.
  package func peerPort(of node: NodeID) -> Int { basePort + 4 + 2 * number(node) }
  /// Where a node listens for clients.
  package func clientPort(of node: NodeID) -> Int { basePort + 5 + 2 * number(node) }
  /// Three ports for a node's HTTP plugins, above those of all nodes. They stay below the port
  /// mappers for the nine nodes that a plan can have.
  package func pluginPorts(of node: NodeID) -> [Int] {
    let first = basePort + 4 + 2 * nodeCount + 3 * number(node)
    return Array(first..<first + 3)
  }
  /// Where clients reach a node past all links, on its own host.
  package func service(of node: NodeID) -> Endpoint {
    Endpoint(host: site(of: node).address, port: clientPort(of: node))
  }

  /// All ports that the run's own programs listen on.
  package var ports: [Int] {
    sites.indices.map { portMapperPort(ofSite: $0) } + [peerLinkPort, clientLinkPort]
      + nodes.flatMap { [peerPort(of: $0), clientPort(of: $0)] }
  }

  private func number(_ node: NodeID) -> Int { Int(node.rawValue) - 1 }

  /// The place of a node's host among all.
  package func sitePlace(of node: NodeID) -> Int { max(0, number(node)) % sites.count }
  /// What the run has on a node's host.
  package func site(of node: NodeID) -> Site { sites[sitePlace(of: node)] }
  /// The nodes on one of the hosts, in order.
  package func nodes(ofSite place: Int) -> [NodeID] {
    nodes.filter { sitePlace(of: $0) == place }
  }

  /// Where node `from` finds its peer `to`.
  package func peerAddress(from: NodeID, to: NodeID) -> String {
    "127.\(octet).\(from.rawValue).\(to.rawValue)"
  }

  /// A node's own directory.
  package func directory(of node: NodeID) -> String { site(of: node).nodeDirectory(node) }
  /// A node's configuration.
  package func configDirectory(of node: NodeID) -> String { directory(of: node) + "/config" }
  /// A node's logs; they stay.
  package func logDirectory(of node: NodeID) -> String { directory(of: node) + "/logs" }
  /// A node's database; it goes at the end of the run.
  package func dataDirectory(of node: NodeID) -> String { directory(of: node) + "/data" }
  /// A node's pid file, outside the data directory so that disk faults do not affect it.
  package func pidFile(of node: NodeID) -> String { directory(of: node) + "/pid" }
  /// What a node writes to its standard output.
  package func outputFile(of node: NodeID) -> String { logDirectory(of: node) + "/stdout.log" }
  /// Where the relay on the controller's machine writes.
  package var networkDirectory: String {
    Site(address: Self.ownAddress, directory: directory).networkDirectory
  }

  /// The links from the clients of each node to where it is, for a cluster that already runs.
  func clientLinks(to targets: [TCPEndpoint]) -> [RelayLink] {
    zip(nodes, targets).map { node, target in
      let client = NetworkTopology.clientName(of: node.description)
      return RelayLink(
        name: client, direction: Direction(from: client, to: node.description),
        listen: TCPEndpoint(
          127, UInt8(octet), UInt8(128 + node.rawValue), UInt8(node.rawValue),
          port: UInt16(clientLinkPort)),
        target: target)
    }
  }

  /// The link that answers probes at a host. Its target is closed, so it carries nothing.
  func probeLink(at site: Site) throws(RelayError) -> RelayLink {
    RelayLink(
      name: "probe", direction: Direction(from: "probe", to: "nowhere"),
      listen: TCPEndpoint(address: try site.endpoint.address, port: UInt16(probePort)),
      target: TCPEndpoint(127, UInt8(octet), 255, 253, port: UInt16(probePort)))
  }

  /// The links between nodes and from the clients of each node to it; with `hasPortMapper` also
  /// those to the port mapper.
  func topology(hasPortMapper: Bool) throws(RelayError) -> NetworkTopology {
    try NetworkTopology.cluster(
      run: UInt8(octet),
      nodes: nodes.map { (node) throws(RelayError) in
        NetworkTopology.Node(
          name: node.description, address: try site(of: node).endpoint,
          peerPort: UInt16(peerPort(of: node)), clientPort: UInt16(clientPort(of: node)),
          epmdPort: UInt16(portMapperPort(of: node)))
      },
      ports: NetworkTopology.Ports(
        peer: UInt16(peerLinkPort), client: UInt16(clientLinkPort),
        epmd: hasPortMapper ? UInt16(portMapperPort(ofSite: 0)) : nil))
  }
}

extension NodeLayout.Site {
  /// The directory of a node that is there.
  func nodeDirectory(_ node: NodeID) -> String { "\(directory)/nodes/\(node)" }
  /// Where relay and port mapper write that are there.
  package var networkDirectory: String { "\(directory)/network" }

  fileprivate var endpoint: TCPEndpoint {
    get throws(RelayError) {
      if let endpoint = TCPEndpoint("\(address):0") { return endpoint }
      throw RelayError(
        .badRequest, "'\(address)' is not a numeric IPv4 address that nodes can listen on")
    }
  }
}

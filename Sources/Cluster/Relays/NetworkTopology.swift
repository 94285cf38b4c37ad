package import Sockets

/// A place where the relay listens, and where it takes what arrives there.
package struct RelayLink: Hashable, Sendable {
  /// What travels over the link.
  package enum Kind: Hashable, Sendable {
    /// Any bytes.
    case stream
    /// Requests to epmd, whose answers are changed to name this port.
    case epmd(answering: UInt16)
  }

  /// The link's name, unique in a relay: letters, digits and `._-@`, at most 64.
  package let name: String
  /// Who initiates connections (`from`) and who listens (`to`).
  package let direction: Direction
  /// Where the relay listens in place of `to`.
  package let listen: TCPEndpoint
  /// Where `to` really listens.
  package let target: TCPEndpoint
  /// What travels over the link.
  package let kind: Kind

  /// A link from `direction.from` to `direction.to`.
  package init(
    name: String, direction: Direction, listen: TCPEndpoint, target: TCPEndpoint,
    kind: Kind = .stream
  ) {
    self.name = name
    self.direction = direction
    self.listen = listen
    self.target = target
    self.kind = kind
  }
}

/// All links of one run, as a value: what a relay has to be told, and what a fault has to cut.
package struct NetworkTopology: Hashable, Sendable {
  /// One node: its name in the network and where it really listens.
  package struct Node: Hashable, Sendable {
    /// The node's name in the network, also its host name: `n1`.
    package let name: String
    /// Where it listens, as relays reach it that carry links to it; the port is not looked at.
    package let address: TCPEndpoint
    /// The port for other nodes (Erlang's distribution).
    package let peerPort: UInt16
    /// The port for clients (AMQP).
    package let clientPort: UInt16
    /// The port of the epmd of its host, by which that host's other programs know it too; nil for
    /// the port that all share.
    package let epmdPort: UInt16?

    /// A node that listens on two ports of an address.
    package init(
      name: String, address: TCPEndpoint = .loopback(port: 0), peerPort: UInt16,
      clientPort: UInt16, epmdPort: UInt16? = nil
    ) {
      self.name = name
      self.address = address
      self.peerPort = peerPort
      self.clientPort = clientPort
      self.epmdPort = epmdPort
    }

    /// A port of the node's address.
    func target(_ port: UInt16) -> TCPEndpoint {
      TCPEndpoint(address: address.address, port: port)
    }
  }

  /// The ports that the relay listens on, the same at every address of its own.
  package struct Ports: Hashable, Sendable {
    /// Links between nodes. Must differ from every node's own ports: RabbitMQ checks at boot that
    /// its port can be bound on the wildcard address.
    package let peer: UInt16
    /// Links from clients to nodes.
    package let client: UInt16
    /// Both the real epmd and its stand-ins, where a node has no other; nil for a broker without
    /// epmd.
    package let epmd: UInt16?

    /// The relay's ports.
    package init(peer: UInt16, client: UInt16, epmd: UInt16? = nil) {
      self.peer = peer
      self.client = client
      self.epmd = epmd
    }
  }

  /// The links, in the order in which they are made.
  package let links: [RelayLink]

  /// A network of these links.
  package init(links: [RelayLink]) {
    self.links = links
  }

  /// A cluster in which every node reaches every other over a link of its own, and the clients
  /// `c.<node>` of each node reach that node over theirs.
  ///
  /// Node i reaches node j at 127.`run`.i.j and its clients reach node j at 127.`run`.128+j.j, both
  /// counted from 1. At most 100 nodes; `run` is 1 to 254.
  package static func cluster(
    run: UInt8, nodes: [Node], ports: Ports
  ) throws(RelayError) -> NetworkTopology {
    try check(run: run, nodes: nodes, ports: ports)
    var links: [RelayLink] = []
    for (i, from) in nodes.enumerated() {
      for (j, to) in nodes.enumerated() where i != j {
        links += peerLinks(
          from: from, to: to, address: (run, UInt8(i + 1), UInt8(j + 1)), ports: ports)
      }
    }
    for (j, node) in nodes.enumerated() {
      let client = clientName(of: node.name)
      links.append(
        RelayLink(
          name: client, direction: Direction(from: client, to: node.name),
          listen: TCPEndpoint(127, run, UInt8(128 + j + 1), UInt8(j + 1), port: ports.client),
          target: node.target(node.clientPort)))
    }
    return NetworkTopology(links: links)
  }

  /// The name under which the clients of `node` appear in the network.
  package static func clientName(of node: String) -> String { "c.\(node)" }

  /// The link over which connections travel from `from` to `to`, without those to epmd.
  package func link(from: String, to: String) -> RelayLink? {
    links.first { $0.direction == Direction(from: from, to: to) && $0.kind == .stream }
  }

  /// The links that begin at one of these ends: what the relay of their host carries.
  package func beginning(at ends: [String]) -> NetworkTopology {
    NetworkTopology(links: links.filter { ends.contains($0.direction.from) })
  }

  /// Whether bytes travel this way over one of the links, whoever began the connection.
  package func joins(_ way: Direction) -> Bool {
    links.contains { $0.direction == way || $0.direction == way.reversed }
  }

  /// Whether one of the links begins or ends at `end`.
  package func touches(_ end: String) -> Bool {
    links.contains { $0.direction.from == end || $0.direction.to == end }
  }

  private static func check(run: UInt8, nodes: [Node], ports: Ports) throws(RelayError) {
    guard run >= 1 && run <= 254 && nodes.count <= 100 else {
      throw RelayError(
        .badRequest,
        "a network of \(nodes.count) nodes at 127.\(run).x.y: use 1 to 254 and at most 100 nodes")
    }
    let taken =
      [ports.peer, ports.client] + (ports.epmd.map { [$0] } ?? []) + nodes.compactMap(\.epmdPort)
    for node in nodes where taken.contains(node.peerPort) || taken.contains(node.clientPort) {
      throw RelayError(
        .badRequest,
        "node \(node.name) uses a port of the TCP proxy (\(taken)): give the nodes other ports")
    }
  }

  private static func peerLinks(
    from: Node, to: Node, address: (UInt8, UInt8, UInt8), ports: Ports
  ) -> [RelayLink] {
    let direction = Direction(from: from.name, to: to.name)
    let (run, i, j) = address
    let name = "\(from.name)-\(to.name)"
    let peer = RelayLink(
      name: name, direction: direction, listen: TCPEndpoint(127, run, i, j, port: ports.peer),
      target: to.target(to.peerPort))
    guard let epmd = ports.epmd else { return [peer] }
    // A node asks at the port of its own epmd, whatever host it asks.
    let lookup = RelayLink(
      name: "\(name).epmd", direction: direction,
      listen: TCPEndpoint(127, run, i, j, port: from.epmdPort ?? epmd),
      target: to.target(to.epmdPort ?? epmd), kind: .epmd(answering: ports.peer))
    return [peer, lookup]
  }
}

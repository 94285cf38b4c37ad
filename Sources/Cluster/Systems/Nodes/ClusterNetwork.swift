package import Environment
import Harness
package import Hosts
import Operations
import Relays
package import SystemControl

/// The addresses and links of a run that starts nodes of its own, on one host or on several.
package struct ClusterNetwork {
  /// Where everything is.
  package let layout: NodeLayout
  /// What keeps other runs off, on every host.
  let claim: AddressClaim
  /// The relays, none of which is started yet.
  package let relays: LinkRelays
  /// All hosts with processes of the run; the controller's machine carries the links of clients.
  package let hosts: [any Host]
  /// The nodes, each alone on its host; empty if that was not asked for.
  let packetSites: [PacketFilter.Site]

  /// What is known before.
  package struct Request {
    var nodes: Int
    /// The hosts over which the nodes are spread in turn.
    var places: [NodeHost]
    var controller: LocalHost
    /// The path of the relay's program on the controller's machine.
    var nodeExecutable: String
    /// The run directory.
    var directory: String
    var token: String
    var octet: Int?
    var hasPortMapper: Bool
    var relayLifetime: Duration
    /// Whether something is to be done to the packets between nodes, which tell of hosts alone.
    var needsOwnHosts = false
  }

  /// Claims a block of addresses on every host.
  package init(_ request: Request, clock: any RunClock) async throws(SystemFailure) {
    try request.check()
    let places = request.places
    let others = places.contains(where: \.isController) ? [] : [request.controller]
    hosts = places.map(\.host) + others
    let networks = try await LoopbackNetworks.distinct(hosts)
    if networks.count > 1 { try request.checkAddresses() }
    if request.needsOwnHosts { try await request.checkOwnHosts() }
    let sites = places.map { $0.site(runDirectory: request.directory, token: request.token) }
    (layout, claim) = try await AddressBlock(
      hosts: networks,
      layout: NodeLayout(
        octet: 1, nodeCount: request.nodes, directory: request.directory, sites: sites),
      token: request.token
    ).claim(octet: request.octet)
    do throws(RelayError) {
      let topology = try layout.topology(hasPortMapper: request.hasPortMapper)
      relays = LinkRelays(try request.parts(of: topology, layout), clock: clock)
      packetSites = request.needsOwnHosts ? request.packetSites(layout) : []
    } catch {
      await claim.release()
      throw SystemFailure(.failed, "could not set up the network: \(error)")
    }
  }
}

extension ClusterNetwork {
  /// What cuts the links between nodes instead of relays, if anything is to.
  package func filter(
    _ options: ClusterOptions, token: String, clock: any RunClock
  ) -> PacketFilter? {
    options.cutsPackets
      ? PacketFilter(packetSites, token: token, clock: clock, spread: relays.spread) : nil
  }

  /// What kernels do to packets between nodes, if anything is to be done.
  package func disorder(
    _ options: ClusterOptions, token: String, journal: any UndoJournal, clock: any RunClock
  )
    -> PacketDisorder?
  {
    guard options.disordersPackets else { return nil }
    guard options.lacksNetem else { return PacketDisorder(packetSites, journal: journal) }
    let local = layout.nodes.map { node in
      var site = PacketFilter.Site(
        node: node, host: hosts[0], address: NodeLayout.ownAddress, ports: [])
      site.loopback = layout
      return site
    }
    return PacketDisorder(
      [], journal: journal,
      randomLoss: RandomLoss(packetSites.isEmpty ? local : packetSites, token: token, clock: clock))
  }
}

extension ClusterNetwork.Request {
  package init(
    nodes: Int, places: [NodeHost], controller: LocalHost, directory: String, token: String,
    hasPortMapper: Bool, options: ClusterOptions
  ) {
    self.init(
      nodes: nodes, places: places, controller: controller,
      nodeExecutable: options.nodeExecutable, directory: directory, token: token,
      octet: options.netOctet, hasPortMapper: hasPortMapper, relayLifetime: options.relayLifetime,
      needsOwnHosts: options.cutsPackets
        || (options.disordersPackets && !(options.lacksNetem && places.allSatisfy(\.isController))))
  }

  fileprivate func check() throws(SystemFailure) {
    guard !places.isEmpty, NodeLayout.hasRoom(nodes: nodes, hosts: places.count) else {
      throw SystemFailure(
        .failed,
        "a cluster of \(nodes) nodes on \(places.count) hosts: use 1 to \(NodeLayout.mostNodes) "
          + "nodes, and at most \(NodeLayout.mostHosts) on as many hosts")
    }
    let names = places.map(\.host.name)
    if let twice = names.first(where: { name in names.count { $0 == name } > 1 }) {
      throw SystemFailure(.failed, "the host \(twice) is listed twice: list each host once")
    }
  }

  /// Hosts that do not share their loopback addresses cannot reach each other there.
  fileprivate func checkAddresses() throws(SystemFailure) {
    for place in places where place.address.hasPrefix("127.") {
      throw SystemFailure(
        .unavailable,
        "the nodes on \(place.host.name) would listen at \(place.address), which other hosts "
          + "cannot reach: give the host an address that they can reach")
    }
  }

  /// Packets tell of hosts, not of nodes.
  fileprivate func checkOwnHosts() async throws(SystemFailure) {
    let networks = try await LoopbackNetworks.distinct(places.map(\.host)).count
    if networks == places.count, nodes <= places.count { return }
    throw SystemFailure(
      .unavailable,
      "packet-level faults apply to whole hosts, so each node needs its own host: there are "
        + "\(nodes) nodes and \(networks) hosts. Add hosts, or do not use packet-level faults")
  }

  fileprivate func packetSites(_ layout: NodeLayout) -> [PacketFilter.Site] {
    layout.nodes.map { node in
      let site = layout.site(of: node)
      let portMapper = hasPortMapper ? [layout.portMapperPort(of: node)] : []
      return PacketFilter.Site(
        node: node, host: places[layout.sitePlace(of: node)].host, address: site.address,
        ports: [layout.peerPort(of: node)] + portMapper, directory: site.networkDirectory)
    }
  }

  /// One relay a host, with the links that begin there.
  fileprivate func parts(
    of topology: NetworkTopology, _ layout: NodeLayout
  ) throws(RelayError) -> [LinkRelays.Part] {
    let clients = layout.nodes.map { NetworkTopology.clientName(of: $0.description) }
    var parts = places.enumerated().map { number, place in
      let nodes = layout.nodes(ofSite: number).map(\.description)
      return part(
        place.host, place.isController ? nodeExecutable : place.nodeExecutable,
        layout.sites[number].networkDirectory,
        topology.beginning(at: nodes + (place.isController ? clients : [])))
    }
    // Hosts with one address share its listener.
    for (number, place) in places.enumerated()
    where !place.isController && !parts[number].topology.links.isEmpty
      && !places[..<number].contains(where: { !$0.isController && $0.address == place.address })
    {
      let probe = try layout.probeLink(at: layout.sites[number])
      parts[number].topology = NetworkTopology(links: parts[number].topology.links + [probe])
    }
    if !places.contains(where: \.isController) {
      parts.append(
        part(
          controller, nodeExecutable, layout.networkDirectory, topology.beginning(at: clients)))
    }
    return parts.filter { !$0.topology.links.isEmpty }
  }

  private func part(
    _ host: any Host, _ program: String, _ directory: String, _ topology: NetworkTopology
  ) -> LinkRelays.Part {
    LinkRelays.Part(
      relay: HostRelay(
        host: host, program: program, directory: directory, lifetime: relayLifetime),
      topology: topology)
  }
}

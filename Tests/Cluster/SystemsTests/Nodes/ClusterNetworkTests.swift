import Environment
import Harness
import Hosts
import Operations
import Relays
import SystemControl
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// Addresses, ports and links of a run over several hosts.
@Suite(.needs(.processes)) struct ClusterNetworkTests {
  private let layout = NodeLayout(
    octet: 7, nodeCount: 3, directory: "/run",
    sites: [
      NodeLayout.Site(address: "10.0.0.1", directory: "/a"),
      NodeLayout.Site(address: "10.0.0.2", directory: "/b"),
    ])

  @Test func nodesAreSpreadInTurn() {
    #expect(
      layout.nodes.map { layout.site(of: $0).address } == ["10.0.0.1", "10.0.0.2", "10.0.0.1"])
    #expect(layout.nodes(ofSite: 0) == [NodeID(1), NodeID(3)])
    #expect(layout.dataDirectory(of: NodeID(2)) == "/b/nodes/n2/data")
    #expect(layout.service(of: NodeID(2)) == Endpoint(host: "10.0.0.2", port: 12_455))
    #expect(layout.portMapperPort(of: NodeID(3)) == 12_448)
    #expect(layout.portMapperPort(of: NodeID(2)) == 12_510)
  }

  /// A node asks for its peers at its own epmd's port, and is led to theirs.
  @Test func linksLeadToTheHostsOfTheirNodes() throws {
    let links = try layout.topology(hasPortMapper: true).links
    func texts(_ name: String) -> [String] {
      links.filter { $0.name == name }.map { "\($0.listen) \($0.target)" }
    }
    #expect(texts("n1-n2") == ["127.7.1.2:12449 10.0.0.2:12454"])
    #expect(texts("n1-n2.epmd") == ["127.7.1.2:12448 10.0.0.2:12510"])
    #expect(texts("n2-n1.epmd") == ["127.7.2.1:12510 10.0.0.1:12448"])
    #expect(texts("c.n2") == ["127.7.130.2:12450 10.0.0.2:12455"])
  }

  @Test func portsAreTheRunsOwnOnAnyNumberOfHosts() {
    for nodes in 1...NodeLayout.mostNodes {
      for hosts in 1...nodes where NodeLayout.hasRoom(nodes: nodes, hosts: hosts) {
        let site = NodeLayout.Site(address: "10.0.0.1", directory: "/a")
        let layout = NodeLayout(
          octet: 7, nodeCount: nodes, directory: "/run",
          sites: Array(repeating: site, count: hosts))
        let ports = layout.ports + [layout.claim.port]
        #expect(Set(ports).count == 3 + hosts + 2 * nodes)
        #expect(ports.allSatisfy { (12_448..<12_512).contains($0) })
      }
    }
    let most = (NodeLayout.mostNodes, NodeLayout.mostHosts)
    #expect(NodeLayout.hasRoom(nodes: most.0, hosts: 1))
    #expect(NodeLayout.hasRoom(nodes: most.1, hosts: most.1))
    #expect(!NodeLayout.hasRoom(nodes: most.1 + 1, hosts: most.1 + 1))
  }

  private func network(
    _ places: [(host: any Host, address: String)], nodes: Int = 3
  ) async throws(SystemFailure) -> ClusterNetwork {
    try await ClusterNetwork(
      ClusterNetwork.Request(
        nodes: nodes,
        places: places.map { place in
          NodeHost(
            host: place.host, address: place.address, directory: "/dir", nodeExecutable: "/there")
        },
        controller: LocalHost(), nodeExecutable: "/here", directory: "/run", token: "token",
        octet: nil, hasPortMapper: true, relayLifetime: .seconds(60)),
      clock: MonotonicClock())
  }

  private func told(_ network: ClusterNetwork) -> [String] {
    network.relays.parts.map { part in
      let links = part.topology.links.filter { $0.kind == .stream }.map(\.name)
      return "\(part.relay.host.name) \(part.relay.program) \(part.relay.directory) "
        + links.joined(separator: " ")
    }
  }

  @Test func oneLocalHostHasOneRelayForEverything() async throws {
    let network = try await self.network([(LocalHost(), "127.0.0.1")], nodes: 2)
    await network.claim.release()
    #expect(told(network) == ["local /here /run/network n1-n2 n2-n1 c.n1 c.n2"])
    #expect(network.hosts.map(\.name) == ["local"])
    #expect(network.layout.dataDirectory(of: NodeID(1)) == "/run/nodes/n1/data")
  }

  /// Two names of one machine share their addresses, which are claimed once.
  @Test func eachHostCarriesTheLinksThatBeginThere() async throws {
    let network = try await self.network([
      (NamedHost("h1"), "127.0.0.2"), (NamedHost("h2"), "127.0.0.3"),
    ])
    await network.claim.release()
    #expect(
      told(network) == [
        "h1 /there /dir/token/network n1-n2 n1-n3 n3-n1 n3-n2 probe",
        "h2 /there /dir/token/network n2-n1 n2-n3 probe", "local /here /run/network c.n1 c.n2 c.n3",
      ])
    let mixed = try await self.network([
      (LocalHost(), "127.0.0.1"), (NamedHost("h2"), "127.0.0.3"),
    ])
    await mixed.claim.release()
    #expect(
      told(mixed) == [
        "local /here /run/network n1-n2 n1-n3 n3-n1 n3-n2 c.n1 c.n2 c.n3",
        "h2 /there /dir/token/network n2-n1 n2-n3 probe",
      ])
  }

  @Test func hostsThatCannotReachEachOtherAreRefused() async throws {
    let other = ScriptedHost(name: "h1", clock: LeapingClock()) { _, _ in ScriptedProcess() }
    let failure = await #expect(throws: SystemFailure.self) {
      try await self.network([(other, "127.0.0.1")])
    }
    #expect(failure?.description.contains("on h1 would listen at 127.0.0.1, which") == true)
    let network = try await self.network([(other, "10.0.0.1")])
    // Its addresses are not those of this machine, so that both are claimed.
    #expect(other.claims.count == 1)
    await network.claim.release()
    #expect(other.claims.isEmpty)
    let twice = await #expect(throws: SystemFailure.self) {
      try await self.network([(other, "10.0.0.1"), (other, "10.0.0.1")])
    }
    #expect(twice?.description == "the host h1 is listed twice: list each host once")
  }

  /// What was claimed of a block is given back on every host, if it is taken on one of them.
  @Test func aBlockIsFreeOnAllHostsOrPassedOver() async throws {
    let clock = LeapingClock()
    let hosts = ["h1", "h2"].map { name in
      ScriptedHost(name: name, clock: clock) { _, _ in ScriptedProcess() }
    }
    let block = AddressBlock(hosts: hosts, layout: layout, token: "token")
    let (first, claim) = try await block.claim(octet: nil)
    await claim.release()
    hosts[1].take(port: first.clientLinkPort)
    let (second, again) = try await block.claim(octet: nil)
    #expect(second.octet != first.octet && second.sites == layout.sites)
    #expect(
      hosts.map(\.claims)
        == Array(repeating: ["\(second.claim.host):\(second.claim.port)"], count: 2))
    let failure = await #expect(throws: SystemFailure.self) {
      try await block.claim(octet: first.octet)
    }
    #expect(failure?.description == "on h2: 0.0.0.0:\(first.clientLinkPort) is in use")
    await again.release()
    #expect(hosts.allSatisfy { $0.claims.isEmpty })
  }

  @Test func hostsWithDifferentVersionsAreRefused() throws {
    let hosts = [("h1", "3.10.8"), ("h2", "3.13.7")].map { name, version in
      RabbitMQHost(
        NodeHost(
          host: NamedHost(name), address: "127.0.0.1", directory: "/dir", nodeExecutable: "/there"),
        RabbitMQInstallation(
          serverScript: "", version: version, erlangRoot: "", erlangVersion: "25", erlCall: "",
          epmd: ""))
    }
    try RabbitMQHost.checkVersions(of: [hosts[0], hosts[0]])
    let failure = #expect(throws: SystemFailure.self) { try RabbitMQHost.checkVersions(of: hosts) }
    let text = failure?.description ?? ""
    #expect(text.contains("h1 has 3.10.8 on Erlang 25, h2 has 3.13.7 on Erlang 25"), "\(text)")
  }
}

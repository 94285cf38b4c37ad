import CanonicalJSON
package import Environment
import Harness
import Hosts
import NIOHTTP1
import Operations
package import SSH
import Sockets
import SystemControl
package import Systems

/// The management API and the shell of each node of an attached cluster.
package struct ClusterAccess: Sendable {
  struct Node: Sendable {
    let entry: FaultsFile.Node
    let api: ManagementAPI
    let shell: NodeShell
    let amqp: TCPEndpoint

    var address: String { entry.address ?? amqp.host }
  }

  /// How a node's management API reacts.
  enum Reaction { case answers, silent, absent }

  /// What one node reports about the others.
  struct View: Sendable {
    var cluster: ClusterView
    /// The nodes whose statistics it can fetch. Mnesia does not count a peer as running after a
    /// healed partition, but the connection is back.
    var connected: [NodeID]
  }

  /// Even direct counts of a quorum queue are as old as its last tick, which is 5 s by default.
  static let statisticsDelay = Duration.seconds(6)
  /// Queries that involve peers block until a partition is detected, so polls give up early.
  static let pollTimeout = Duration.seconds(3)
  /// Asks the queues themselves. The statistics mix old reports from both sides of a partition.
  static let directly = "disable_stats=true&enable_queue_totals=true"

  package let file: FaultsFile
  let virtualHost: String
  private var nodes: [Node] = []

  /// Resolves host names, and connects to nothing.
  package init(_ file: FaultsFile, addresses: [AttachedAddress], tls: TLSSettings, ssh: SSHOptions)
    async throws(SystemFailure)
  {
    guard addresses.count == file.nodes.count else {
      throw SystemFailure(
        .rejected,
        "the faults file has \(file.nodes.count) nodes, but there are \(addresses.count) AMQP "
          + "URIs: give one per node, in the same order"
      )
    }
    self.file = file
    virtualHost = addresses[0].credentials.virtualHost
    for (entry, address) in zip(file.nodes, addresses) {
      let api = try ManagementAPI(
        url: entry.management, credentials: addresses[0].credentials,
        tls: address.tlsSettings(preferring: tls))
      let amqp = try await AttachedSystem.target(address, from: LocalHost())
      nodes.append(
        Node(entry: entry, api: api, shell: NodeShell(of: entry, options: ssh), amqp: amqp))
    }
  }

  var ids: [NodeID] { file.nodes.map(\.id) }

  subscript(id: NodeID) -> Node { nodes[Int(id.rawValue) - 1] }

  func id(named name: JSONValue?) -> NodeID? { file.nodes.first { $0.name == name?.string }?.id }

  func variables(of id: NodeID) -> [String: String] {
    let name = self[id].entry.name
    return [
      "STOAT_NODE": name, "STOAT_HOST": name.cut(atFirst: "@")?.after ?? "",
      "STOAT_ADDRESS": self[id].address, "STOAT_VHOST": virtualHost,
      "STOAT_PEERS": ids.filter { $0 != id }.map { self[$0].address }.joined(separator: " "),
    ]
  }

  func filter(_ survey: ClusterSurvey, table: String, lease: Duration) -> PacketFilter {
    let sites = zip(nodes, survey.peerPorts).map {
      var site = PacketFilter.Site(
        node: $0.entry.id, host: $0.shell, address: $0.address, ports: [$1])
      site.includesStreams = true
      return site
    }
    return PacketFilter(sites, token: table, clock: MonotonicClock(), lease: lease)
  }

  func close() async {
    for node in nodes { await node.shell.close() }
  }

  // MARK: Queries

  /// Percent-encodes the segments of a resource.
  static func path(_ segments: String...) -> String {
    segments.map { segment in
      segment.utf8.map { byte -> String in
        let character = Character(Unicode.Scalar(byte))
        let isPlain =
          byte < 0x80 && (character.isLetter || character.isNumber || "-_.".contains(character))
        return isPlain ? String(character) : (byte < 16 ? "%0" : "%") + String(byte, radix: 16)
      }.joined()
    }.joined(separator: "/")
  }

  func get(_ resource: String, from id: NodeID = NodeID(1), timeout: Duration = .seconds(30))
    async throws(SystemFailure) -> JSONValue
  {
    let body = try await self[id].api.send(.GET, resource, timeout: timeout)
    guard let value = try? JSONValue(parsingLeniently: String(decoding: body, as: UTF8.self)) else {
      throw SystemFailure(.unavailable, "\(self[id].api.name) sent no JSON for \(resource)")
    }
    return value
  }

  /// The first node that answers.
  func answeringNode() async throws(SystemFailure) -> NodeID {
    for id in ids where await reaction(of: id) == .answers { return id }
    throw SystemFailure(.unavailable, "no node's management API answers")
  }

  func change(_ method: HTTPMethod, _ resource: String, _ body: JSONValue? = nil)
    async throws(SystemFailure)
  {
    try await self[answeringNode()].api.send(method, resource, body: body, timeout: .seconds(60))
  }

  /// The request involves no peer, so a partition does not delay it.
  func reaction(of id: NodeID) async -> Reaction {
    do throws(SystemFailure) {
      _ = try await get("whoami", from: id, timeout: .seconds(2))
      return .answers
    } catch {
      return error.kind == .timedOut ? .silent : error.kind == .failed ? .answers : .absent
    }
  }

  func isListening(_ id: NodeID) async -> Bool {
    let host: any Host = LocalHost()
    return
      (try? await host.accepts(
        self[id].amqp.host, port: Int(self[id].amqp.port), timeout: .seconds(1))) == true
  }

  func view(of id: NodeID, timeout: Duration = pollTimeout) async throws(SystemFailure) -> View {
    let rows = try await get(
      "nodes?columns=name,running,partitions,uptime", from: id, timeout: timeout
    ).rows
    func nodes(where matches: (JSONValue) -> Bool) -> [NodeID] {
      rows.filter(matches).compactMap { self.id(named: $0["name"]) }.sorted()
    }
    let running = nodes { $0["running"] == true }
    let reported = rows.first { self.id(named: $0["name"]) == id }?["partitions"]?.rows ?? []
    // `running` is current, while the statistics still list a partition that has ended.
    let partitioned = reported.compactMap(self.id(named:)).filter { !running.contains($0) }.sorted()
    return View(
      cluster: ClusterView(running: running, partitioned: partitioned),
      connected: nodes { $0["running"] == true || $0["uptime"]?.number != nil })
  }

  /// The views of the nodes that answer.
  func views(timeout: Duration = pollTimeout) async -> [NodeID: View] {
    let results = await atOnce(ids) { (id) async throws(SystemFailure) in
      try await view(of: id, timeout: timeout)
    }
    return zip(ids, results).reduce(into: [:]) { $0[$1.0] = try? $1.1.get() }
  }

  /// What keeps the cluster from being whole; nil if nothing does.
  func complaint(about views: [NodeID: View]) -> String? {
    if let silent = ids.first(where: { views[$0] == nil }) {
      return "\(self[silent].entry.name) does not answer"
    }
    for id in ids {
      guard let missing = ids.first(where: { views[id]?.cluster.running.contains($0) != true })
      else { continue }
      return "\(self[id].entry.name) does not see \(self[missing].entry.name)"
    }
    return nil
  }
}

/// Polls until `condition` holds; false if the time is up or the task is cancelled.
func eventually(
  within limit: Duration, _ condition: () async throws(SystemFailure) -> Bool
) async throws(SystemFailure) -> Bool {
  let deadline = ContinuousClock.now + limit
  while try await condition() == false {
    guard .now < deadline, (try? await Task.sleep(for: .milliseconds(250))) != nil else {
      return false
    }
  }
  return true
}

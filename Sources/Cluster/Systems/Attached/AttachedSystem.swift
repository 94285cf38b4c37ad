import AMQP
package import Environment
package import Harness
package import Hosts
import Locks
package import Operations
import Relays
package import Sockets
package import SystemControl

/// A cluster that already runs, and that belongs to somebody else.
///
/// Clients reach it over a relay, so that their links can be cut, shaped and reset. Nothing else is
/// done to it, and nothing is known of it but what the protocol says: its queues cannot be proved
/// empty, and what needs that is not exercised.
package final class AttachedSystem: RelayedSystem, Sendable {
  /// What is not fixed by the plan.
  package struct Options: Sendable {
    /// The path of the program `stoat-node`, which is the relay.
    package var nodeExecutable: String
    /// How long the relay lives, for as long as a run may take.
    package var relayLifetime = RelayEngine.Configuration.usualLifetime
    /// The run's addresses are 127.<octet>.x.y, 1 to 254; nil for a free one.
    package var netOctet: Int?
    /// Whom to trust and who we are, where an address is one for TLS.
    package var tls = TLSSettings()

    /// Options.
    package init(nodeExecutable: String, netOctet: Int? = nil) {
      self.nodeExecutable = nodeExecutable
      self.netOctet = netOctet
    }
  }

  /// The relay of the run, and the links between clients and nodes.
  package let relays: LinkRelays
  /// What had passed when links were restored.
  package let passedBefore = PassedBytes()
  /// The nodes, one an address.
  package let nodes: [NodeID]
  /// What clients log in with: that of the first address.
  package let credentials: Credentials
  /// What the first node said of itself.
  package let greeting: BrokerGreeting
  private let layout: NodeLayout
  private let token: String
  private let processes: NodeProcesses
  private let claim: AddressClaim
  /// The ways to those that speak TLS, which this process has to keep.
  private let gateways: [TLSGateway]
  /// Where the nodes are, as the user calls them.
  private let places: [String]
  /// Where the nodes are reached without the relay: their own ports, or their gateways.
  private let targets: [TCPEndpoint]

  /// A view of the cluster at these addresses, one a node; asks each who it is. The relay runs on
  /// `host`, from where the nodes are reached.
  ///
  /// Throws `unavailable` if one does not answer, and if the brokers are of several versions.
  package init(
    _ addresses: [AttachedAddress], from host: any Host, directory: String,
    journal: any UndoJournal, token: String, options: Options,
    clock: any RunClock = MonotonicClock()
  ) async throws(SystemFailure) {
    var targets: [TCPEndpoint] = []
    var greetings: [BrokerGreeting] = []
    var gateways: [TLSGateway] = []
    var places: [String] = []
    for address in addresses {
      var target = try await Self.target(address, from: host)
      let place = address.isEncrypted ? "\(target) over TLS" : target.description
      guard !places.contains(place) else {
        throw SystemFailure(.unavailable, "\(place) is listed twice; list each node once")
      }
      places.append(place)
      if address.isEncrypted {
        let gateway = try await TLSGateway(
          to: target, named: address.host, address.tlsSettings(preferring: options.tls))
        gateways.append(gateway)
        target = gateway.endpoint
      }
      greetings.append(try await BrokerGreeting.ask(target, from: host))
      targets.append(target)
    }
    guard let first = addresses.first, let greeting = greetings.first else {
      throw SystemFailure(.failed, "there is no address to attach to")
    }
    try Self.checkVersions(of: greetings)
    let (layout, claim) = try await AddressBlock(
      host: host, nodeCount: addresses.count, directory: directory, token: token
    ).claim(octet: options.netOctet)
    self.greeting = greeting
    self.gateways = gateways
    self.places = places
    self.targets = targets
    self.layout = layout
    self.token = token
    let relay = HostRelay(
      host: host, program: options.nodeExecutable, directory: layout.networkDirectory,
      lifetime: options.relayLifetime)
    let topology = NetworkTopology(links: layout.clientLinks(to: targets))
    relays = LinkRelays([LinkRelays.Part(relay: relay, topology: topology)], clock: clock)
    processes = NodeProcesses(
      programs: [:], hosts: [host], token: token, journal: journal, bootDeadline: .zero,
      clock: clock)
    credentials = first.credentials
    nodes = layout.nodes
    self.claim = claim
  }

  private static func checkVersions(of greetings: [BrokerGreeting]) throws(SystemFailure) {
    let versions = greetings.map { "\($0.product) \($0.version)" }
    guard Set(versions).count > 1 else { return }
    throw SystemFailure(
      .unavailable, "the nodes run different versions: \(versions.joined(separator: ", "))")
  }

  /// Throws `unavailable` unless all addresses are nodes of one cluster. Connects from this
  /// machine.
  package func checkMembership() async throws(SystemFailure) {
    let probe = MembershipProbe(
      nodes: zip(targets, places).map { MembershipProbe.Node(endpoint: $0.0, name: $0.1) },
      credentials: credentials, queue: "stoat.membership.\(token)", expiry: Self.queueExpiry)
    try await onOwnThread { () throws(SystemFailure) in try probe.run() }
  }

  /// Runs `body` while an exclusive queue exists, which lives on the node that accepts the
  /// connection.
  package func withExclusiveQueue<Value>(
    _ name: String, on node: NodeID, _ body: () async throws(SystemFailure) -> Value
  ) async throws(SystemFailure) -> Value {
    let index = Int(node.rawValue) - 1
    let session = Lock(BlockingSession(to: targets[index], named: places[index], credentials))
    let result: Result<Value, SystemFailure>
    do throws(SystemFailure) {
      let declaration = QueueDeclaration(
        queue: name, exclusive: true, arguments: ["x-queue-type": "classic"])
      let outcome = try await onOwnThread { () throws(SystemFailure) in
        try session.withLock { (session) throws(SystemFailure) in
          try session.perform(.declare(declaration))
        }
      }
      guard case .ok = outcome else {
        throw SystemFailure(
          .unavailable, "cannot declare \(name) at \(places[index]): check the user's permissions")
      }
      result = .success(try await body())
    } catch {
      result = .failure(error)
    }
    await onOwnThread { session.withLock { $0.stop() } }
    return try result.get()
  }

  /// Connects past the relay; nil if the node accepts no connection.
  package func shutdownWitness(on node: NodeID) async -> ShutdownWitness? {
    let index = Int(node.rawValue) - 1
    return await ShutdownWitness(to: targets[index], named: places[index], credentials)
  }

  /// Where a node is, as `host` finds it.
  package static func target(
    _ address: AttachedAddress, from host: any Host
  ) async throws(SystemFailure) -> TCPEndpoint {
    if let numeric = TCPEndpoint("\(address.host):\(address.port)") { return numeric }
    guard let numeric = try await host.address(of: address.host),
      let target = TCPEndpoint("\(numeric):\(address.port)")
    else {
      throw SystemFailure(.unavailable, "the host \(address.host) has no IPv4 address")
    }
    return target
  }

  /// Queues are named after the run and deleted some minutes after it, whatever becomes of it.
  package var guest: GuestQueues? {
    GuestQueues(suffix: ".\(token)", expiry: Self.queueExpiry)
  }

  private static let queueExpiry = Duration.seconds(600)

  /// Starts the relay; the cluster is there already.
  package func start() async throws(SystemFailure) {
    try await processes.prepare()
    try await startRelays(in: processes)
  }

  /// Refuses queues that the broker cannot have; policies are its owner's.
  package func prepare(_ queues: [QueuePlan]) async throws(SystemFailure) {
    try greeting.check(queues)
  }

  /// Who answered, and through which addresses.
  package func describe() async -> SystemDescription {
    return SystemDescription(
      name: greeting.product.lowercased(), version: greeting.version,
      settings: [
        Setting(.attachedTo, places.joined(separator: ", ")),
        Setting("addresses", layout.addresses),
      ])
  }

  /// Ends the relay.
  package func stop() async -> [String] {
    let left = await processes.stop()
    for gateway in gateways { gateway.stop() }
    await claim.release()
    return left
  }
}

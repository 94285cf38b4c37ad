import BrokerServer
package import Environment
package import Harness
package import Hosts
import Operations
package import SystemControl
package import Systems

/// A cluster of nodes of our own broker, each a process `stoat-node broker`.
///
/// Links, processes and files are as those of `RabbitMQSystem`, and so are its queue types.
package final class EmbeddedSystem: HostedSystem, MountedSystem, Sendable {
  /// What is not fixed by the plan.
  package struct Options: Sendable {
    /// How nodes of any broker are run.
    package var cluster: ClusterOptions
    /// The names of the mistakes that the nodes make on purpose.
    package var plantedBugs: [String]

    /// Options.
    package init(_ cluster: ClusterOptions, plantedBugs: [String] = []) {
      self.cluster = cluster
      self.plantedBugs = plantedBugs
    }
  }

  /// The queue arguments that it implements; it accepts some others and ignores them.
  package static let queueArguments = [
    "x-dead-letter-exchange", "x-dead-letter-routing-key", "x-dead-letter-strategy",
    "x-delivery-limit", "x-expires", "x-max-length", "x-max-length-bytes", "x-message-ttl",
    "x-overflow", "x-queue-leader-locator", "x-queue-type", "x-quorum-initial-group-size",
    "x-single-active-consumer",
  ]

  /// The policy keys that it implements, besides those of `Mirroring`.
  package static let policyKeys = [
    "dead-letter-exchange", "dead-letter-routing-key", "dead-letter-strategy", "delivery-limit",
    "expires", "ha-sync-batch-size", "max-length", "max-length-bytes", "message-ttl", "overflow",
  ]

  /// Addresses, ports and paths of this run.
  package let layout: NodeLayout
  package var nodeLayout: NodeLayout { layout }
  /// The processes of the nodes and of the relays.
  package let processes: NodeProcesses
  /// The relays and links of the run.
  package let relays: LinkRelays
  /// What cuts the links between nodes instead of them, if anything does.
  package let filter: PacketFilter?
  /// What kernels do to the packets between nodes, if the plan asks for it.
  package let disorder: PacketDisorder?
  /// What had passed when links were restored.
  package let passedBefore = PassedBytes()
  /// The nodes that are off the network.
  package let silenced = SilencedNodes()
  /// The data directories of the nodes.
  package let disks: NodeDisks
  let configuration: EmbeddedConfiguration
  private let hosts: [NodeHost]
  private let options: Options
  private let end: ClusterEnd

  /// A system that is not started yet; its addresses are its own from now on, until `stop`.
  ///
  /// `directory` is the run directory, absolute, on the machine of `controller`. The nodes are
  /// spread over `hosts` in turn. Throws `addressInUse` with the address and the process that has
  /// it.
  package init(
    on hosts: [NodeHost], from controller: LocalHost, plan: ClusterPlan, directory: String,
    journal: any UndoJournal, token: String, options: Options,
    clock: any RunClock = MonotonicClock()
  ) async throws(SystemFailure) {
    let hosts = Array(hosts.prefix(max(1, plan.nodes)))
    let network = try await ClusterNetwork(
      ClusterNetwork.Request(
        nodes: plan.nodes, places: hosts, controller: controller, directory: directory,
        token: token, hasPortMapper: false, options: options.cluster),
      clock: clock)
    self.hosts = hosts
    self.options = options
    layout = network.layout
    configuration = EmbeddedConfiguration(
      layout: network.layout, plan: plan, credentials: .drawn(), plantedBugs: options.plantedBugs)
    relays = network.relays
    filter = network.filter(options.cluster, token: token, clock: clock)
    disorder = network.disorder(options.cluster, token: token, journal: journal, clock: clock)
    processes = NodeProcesses(
      programs: configuration.programs(on: hosts), hosts: network.hosts, token: token,
      journal: journal, bootDeadline: plan.bootDeadline, clock: clock)
    disks = NodeDisks(network.layout, on: hosts, options: options.cluster)
    end = ClusterEnd(
      network: network, places: hosts, processes: processes, disks: disks, filter: filter,
      disorder: disorder,
      options: options.cluster,
      files: DistantFiles(network.layout, on: hosts, controller: controller, clock: clock))
  }

  /// The run's own user; there is no other.
  package var credentials: Credentials { configuration.credentials }

  /// The version of the program and the settings of its nodes.
  package func describe() async -> SystemDescription {
    var settings = [
      Setting("nodes", "\(nodes.count)"),
      Setting("net-tick", "\(configuration.plan.netTick)"),
      Setting("addresses", layout.addresses),
    ]
    settings += disks.settings + layout.settings(of: hosts)
    if filter != nil { settings.append(Setting(.cutsBetweenNodes, "by nftables")) }
    if !options.plantedBugs.isEmpty {
      settings.append(Setting(.plantedBugs, options.plantedBugs.joined(separator: ", ")))
    }
    return SystemDescription(
      name: Self.name, version: stoatVersion, settings: settings)
  }

  /// What results call our own broker.
  package static let name = BrokerGreeting.embeddedProduct

  /// Starts the relay of each host and then all nodes, and waits until all see each other. The undo
  /// of each process is in the journal before the next on its host is started.
  package func start() async throws(SystemFailure) {
    try await processes.prepare { (node) async throws(SystemFailure) in
      let host = self.hosts[self.layout.sitePlace(of: node)].host
      try await host.write(
        try self.configuration.settings(of: node), to: self.configuration.settingsFile(of: node),
        mode: 0o600)
    }
    try await startRelays(in: processes)
    try await filter?.start(journal: processes.journal)
    try await disorder?.start()
    try await disks.mount(in: processes)
    for node in nodes { try await processes.start(node) }
    try await processes.forEachNode { (node) async throws(SystemFailure) in
      try await self.awaitBoot(node, onRetry: self.options.cluster.onNotice)
    }
    try await awaitCluster(within: configuration.plan.bootDeadline, log: layout.outputFile)
  }

  /// Sets the policies of the queues, and removes those of an earlier call.
  package func prepare(_ queues: [QueuePlan]) async throws(SystemFailure) {
    await processes.markLogs()
    try await replacePolicies(for: queues)
  }

  /// Ends the nodes and at last the relays, and looks for anything else that carries the run's
  /// mark. May be called at any time, also while the system starts, and again. Returns what is
  /// left, for people.
  package func stop() async -> [String] { await end.stop() }

  /// How a node is asked on its own host, past all links.
  func control(of node: NodeID) -> NodeControl {
    NodeControl(
      on: hosts[layout.sitePlace(of: node)].host, path: configuration.controlPath(of: node))
  }
}

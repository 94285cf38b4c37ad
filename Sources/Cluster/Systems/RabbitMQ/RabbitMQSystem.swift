package import Environment
import Features
package import Harness
package import Hosts
import Locks
import Operations
import Relays
package import SystemControl

/// A cluster of real RabbitMQ nodes, started as an ordinary user.
///
/// The nodes are on one host or spread over several. Every node finds its peers, and the clients
/// find every node, at addresses of a relay, whose links can be cut. All processes carry
/// `STOAT_RUN=token`, all files are in the run directory, at the end also those of other hosts. How
/// processes are started, watched and ended is `NodeProcesses`'.
package final class RabbitMQSystem: HostedSystem, MountedSystem, StreamReplication, Sendable {
  /// What is not fixed by the plan.
  package typealias Options = ClusterOptions

  /// The hosts of the nodes, each with the RabbitMQ that is run there.
  package let hosts: [RabbitMQHost]
  /// Names, addresses, ports and paths of this run.
  package let layout: RabbitMQLayout
  package var nodeLayout: NodeLayout { layout.places }
  /// The processes of the nodes, of epmd and of the relays.
  package let processes: NodeProcesses
  /// The relays and links of the run.
  package let relays: LinkRelays
  /// What cuts the links between nodes instead of them, if anything does.
  package let filter: PacketFilter?
  /// What kernels do to the packets between nodes, if the plan asks for it.
  package let disorder: PacketDisorder?
  package let streamLinks: StreamLinks?
  /// What had passed when links were restored.
  package let passedBefore = PassedBytes()
  /// The nodes that are off the network.
  package let silenced = SilencedNodes()
  /// The data directories of the nodes.
  package let disks: NodeDisks
  let configuration: RabbitMQConfiguration
  let plan: ClusterPlan
  let options: Options
  let clock: any RunClock
  let call: ErlangCall
  /// What the nodes reported after their first boot; nil before.
  let reportedSettings = Lock<NodeSettings?>(nil)
  let clocks = Lock<[NodeID: FakeClock]>([:])
  let wipes = Lock(Wipes())
  let kills = Lock(ProcessKills())
  private let end: ClusterEnd

  /// A system that is not started yet; its addresses are its own from now on, until `stop`.
  ///
  /// `directory` is the run directory, absolute, on the machine of `controller`. The nodes are
  /// spread over `hosts` in turn; those for which there is no node are left alone. Throws
  /// `addressInUse` with the address or port and the process that has it, and `unavailable` if the
  /// hosts have different versions.
  package init(
    on hosts: [RabbitMQHost], from controller: LocalHost, plan: ClusterPlan, directory: String,
    journal: any UndoJournal, token: String, options: Options,
    clock: any RunClock = MonotonicClock()
  ) async throws(SystemFailure) {
    let hosts = Array(hosts.prefix(max(1, plan.nodes)))
    try RabbitMQHost.checkVersions(of: hosts)
    let places = hosts.map(\.place)
    var clockLibraries: [String] = []
    for place in places where options.fakesClocks {
      clockLibraries.append(try await FakeClock.library(on: place.host))
    }
    let network = try await ClusterNetwork(
      ClusterNetwork.Request(
        nodes: plan.nodes, places: places, controller: controller, directory: directory,
        token: token, hasPortMapper: true, options: options),
      clock: clock)
    let layout = RabbitMQLayout(network.layout)
    var configuration = RabbitMQConfiguration(layout: layout, plan: plan, secrets: .drawn())
    configuration.clockLibraries = clockLibraries
    configuration.tracesReplicas = options.tracesReplicas
    streamLinks =
      options.hasStreams
      ? try await StreamLinks(network.layout, on: places, token: token, clock: clock) : nil
    configuration.machineNames = streamLinks?.names ?? []
    self.hosts = hosts
    self.layout = layout
    self.configuration = configuration.adapted(to: hosts[0].installation, options)
    self.plan = plan
    self.options = options
    self.clock = clock
    relays = network.relays
    filter = network.filter(options, token: token, clock: clock)
    disorder = network.disorder(options, token: token, journal: journal, clock: clock)
    processes = NodeProcesses(
      programs: configuration.programs(on: hosts), hosts: network.hosts, token: token,
      journal: journal, bootDeadline: plan.bootDeadline, clock: clock)
    call = ErlangCall(hosts: hosts, layout: layout, token: token)
    disks = NodeDisks(network.layout, on: places, options: options)
    end = ClusterEnd(
      network: network, places: places, processes: processes, disks: disks, filter: filter,
      disorder: disorder,
      options: options,
      files: DistantFiles(network.layout, on: places, controller: controller, clock: clock))
  }

  /// A system whose nodes are all on the controller's own machine.
  package convenience init(
    installation: RabbitMQInstallation, on host: LocalHost, plan: ClusterPlan,
    directory: String, journal: any UndoJournal, token: String, options: Options,
    next: RabbitMQInstallation? = nil, clock: any RunClock = MonotonicClock()
  ) async throws(SystemFailure) {
    let place = NodeHost(
      host: host, address: NodeLayout.ownAddress, directory: directory,
      nodeExecutable: options.nodeExecutable)
    var only = RabbitMQHost(place, installation)
    only.next = next
    try await self.init(
      on: [only], from: host, plan: plan, directory: directory,
      journal: journal, token: token, options: options, clock: clock)
  }

  /// The run's own user; there is no other.
  package var credentials: Credentials { configuration.secrets.credentials }

  /// Versions, settings, and a hash of each file that the nodes were configured with, secrets left
  /// out.
  package func describe() async -> SystemDescription {
    // All hosts have the same versions.
    let (host, installation) = (hosts[0].place.host, hosts[0].installation)
    let reported = reportedSettings.withLock { $0 }
    var settings = [
      Setting("erlang", installation.erlangVersion),
      Setting("server", installation.serverScript),
      Setting("nodes", "\(plan.nodes)"),
      Setting("cluster_partition_handling", reported?.partitionHandling ?? "unknown"),
      Setting("net_ticktime", reported.map { "\($0.netTickSeconds) s" } ?? "unknown"),
      Setting(
        "dead_letter_worker_publisher_confirm_timeout",
        configuration.deadLetterTimeout),
      Setting("addresses", layout.places.addresses),
    ]
    if let store = await metadataStore() {
      let remark = store == .khepri ? "cluster_partition_handling has no effect" : nil
      settings.append(Setting(store, remark: remark))
    }
    if let obstacle = await obstacleToCounting() {
      settings.append(Setting("messages of quorum queues", obstacle))
    }
    if let next = hosts[0].next {
      settings.append(
        Setting(.upgradedTo, "\(next.version) on Erlang \(next.erlangVersion)"))
    }
    settings += disks.settings
    if filter != nil { settings.append(Setting(.cutsBetweenNodes, "by nftables")) }
    if let disorder {
      settings.append(Setting(.packetDisorder, disorder.method))
    }
    if options.fakesClocks { settings.append(Setting("wall clocks", "from libfaketime")) }
    settings += layout.places.settings(of: hosts.map(\.place))
    for (name, package) in [
      ("package of the server", "rabbitmq-server "), ("package of erlang", "erlang-base "),
    ] {
      guard let revision = installation.packages.first(where: { $0.hasPrefix(package) }) else {
        continue
      }
      settings.append(Setting(name, revision))
    }
    var installed: String?
    for (name, file) in [
      ("package of the server", installation.serverScript),
      ("package of erlang", installation.erlangRoot + "/bin/erl"),
    ] {
      guard let revision = await PackageRevision.ofFile(file, on: host) else { continue }
      settings.append(Setting(name, revision))
      if file == installation.serverScript { installed = revision }
    }
    for node in nodes {
      for file in configuration.withoutSecrets.files(of: node) {
        settings.append(Setting("\(node)/\(file.name)", Fingerprint.text(of: file.text)))
      }
    }
    var description = SystemDescription(
      name: "rabbitmq", version: installation.version, settings: settings)
    description.changes = changes(installed: installed)
    return description
  }

  /// Sets the policies of the queues, and removes those of an earlier call.
  package func prepare(_ queues: [QueuePlan]) async throws(SystemFailure) {
    await processes.markLogs()
    try await set(PolicyCommand(queues: queues, erlangName: layout.erlangName(of:)))
  }

  /// Ends the nodes, epmd and at last the relays, and looks for anything else that carries the
  /// run's mark. May be called at any time, also while the system starts, and again.
  ///
  /// Returns what still runs, and which files could not be brought from other hosts or removed
  /// there, for people. The logs are in the run directory; the databases are deleted unless they
  /// are to be kept or something still runs.
  package func stop() async -> [String] { await (streamLinks?.filter?.stop() ?? []) + end.stop() }

  package func obstacleToCuttingStreams() async -> String? { await streamLinks?.obstacle() }
}

package import Environment
import Harness
import Hosts
import Locks
import Operations
import Relays
import SystemControl

extension RabbitMQSystem {
  private static let portMapperTimeout = Duration.seconds(10)
  private static let settingsTimeout = Duration.seconds(30)

  /// Starts epmd and the relay of each host and then all nodes, and waits until all see each other.
  /// The undo of each process is in the journal before the next on its host is started.
  package func start() async throws(SystemFailure) {
    try await checkPlugins()
    try await processes.prepare { (node) async throws(SystemFailure) in
      try await self.writeFiles(of: node)
    }
    try await atOnce(Array(hosts.indices)) { (place) async throws(SystemFailure) in
      try await self.startPortMapper(of: place)
    }.check()
    try await startRelays(in: processes)
    try await filter?.start(journal: processes.journal)
    try await disorder?.start()
    try await streamLinks?.filter?.start(journal: processes.journal)
    try await disks.mount(in: processes)
    for node in nodes { try await processes.start(node) }
    try await awaitFirstBoot()
    try await awaitCluster(within: plan.bootDeadline, log: layout.keptLogFile)
    try await checkSettings()
    try await checkAlarms()
    if options.fakesClocks { try await calibrateClocks() }
    if options.usesKhepri { try await moveToKhepri() }
  }

  /// Throws if a node runs with other settings than the plan's, and keeps them for `describe`.
  private func checkSettings() async throws(SystemFailure) {
    for node in nodes {
      let lines = try await call.lines(
        NodeSettings.expression, on: node, asking: "its settings", timeout: Self.settingsTimeout)
      let settings = try NodeSettings(
        lines, of: call.title(of: node), partitionHandling: plan.partitionHandling.rawValue,
        netTickSeconds: configuration.netTickSeconds)
      reportedSettings.withLock { $0 = settings }
    }
  }

  /// Lets the cluster move its metadata from Mnesia to Khepri; for good, as there is no way back.
  private func moveToKhepri() async throws(SystemFailure) {
    let expression = """
      case catch rabbit_feature_flags:enable(khepri_db) of ok -> <<>>;
        Other -> iolist_to_binary(io_lib:format("~0p", [Other])) end
      """
    let refused = try await call.lines(
      expression, on: nodes[0], asking: "the migration to Khepri",
      timeout: plan.bootDeadline)
    guard refused.isEmpty else {
      throw SystemFailure(
        .unavailable,
        "RabbitMQ \(hosts[0].installation.version) could not enable Khepri: "
          + "\(refused.joined(separator: " ").prefix(200))")
    }
  }

  private func writeFiles(of node: NodeID) async throws(SystemFailure) {
    let host = hosts[layout.places.sitePlace(of: node)].place.host
    let config = layout.places.configDirectory(of: node)
    for file in configuration.files(of: node) {
      try await host.write(file.text, to: "\(config)/\(file.name)", mode: 0o600)
    }
    let tracing: [NodeModule] = options.tracesReplicas ? [.trace, .raft, .log] : []
    for module in [NodeModule.failpoint, .state] + tracing {
      try await host.write(module.source, to: "\(config)/\(module.fileName)", mode: 0o600)
    }
    if options.fakesClocks { try await setClock(of: node, to: ClockSkew()) }
    // Erlang refuses a cookie that others may read.
    try await host.write(
      configuration.secrets.cookie, to: "\(config)/.erlang.cookie", mode: 0o400)
  }

  private func startPortMapper(of place: Int) async throws(SystemFailure) {
    let host = hosts[place].place.host
    let site = layout.places.sites[place]
    let port = layout.places.portMapperPort(ofSite: place)
    let log = "\(site.networkDirectory)/epmd.log"
    try await host.makeDirectory(site.networkDirectory, mode: 0o755)
    let daemon = Daemon(
      hosts[place].installation.epmd, ["-port", "\(port)"],
      environment: ["PATH": "/usr/bin:/bin", "ERL_EPMD_ADDRESS": site.address],
      workingDirectory: "/", output: log)
    let identity = try await processes.startAuxiliary(daemon, as: "epmd", on: host)
    let deadline = clock.now() + Self.portMapperTimeout
    while try await !host.accepts(site.address, port: port, timeout: .seconds(1)) {
      guard try await host.state(of: identity) != .over, clock.now() < deadline else {
        throw SystemFailure(
          .failed,
          "epmd does not listen on \(site.address):\(port)\(host.onName): "
            + (await processes.told(by: log, on: host)))
      }
      try await processes.pause(.milliseconds(10), "epmd")
    }
  }
}

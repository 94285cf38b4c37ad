import Features
package import Harness
import Hosts
package import Operations
import SystemControl

/// The files and the environment of one node, as text.
package struct RabbitMQConfiguration: Hashable, Sendable {
  /// Where everything is.
  package var layout: RabbitMQLayout
  /// What the plan fixes.
  package var plan: ClusterPlan
  /// What is in files that only this user may read.
  package var secrets: RabbitMQSecrets
  /// The path of libfaketime per host; empty without clock faults.
  var clockLibraries: [String] = []
  /// See `StreamLinks.names`; empty without streams.
  var machineNames: [Setting] = []
  /// Whether rabbitmq.conf restores the default of official 4.3 releases, which Debian changes.
  var deniesTransientQueues = false
  var tracesReplicas = false

  /// The same with words in place of the secrets: what a run tells of its configuration.
  var withoutSecrets: RabbitMQConfiguration {
    var shown = RabbitMQConfiguration(layout: layout, plan: plan, secrets: .hidden)
    shown.deniesTransientQueues = deniesTransientQueues
    return shown
  }

  /// The same for the nodes of an installation. The user's own setting takes precedence.
  func adapted(to installation: RabbitMQInstallation, _ options: ClusterOptions) -> Self {
    let isGiven =
      plan.configuration.settings.contains { $0.key == Self.transientQueuesKey }
      || plan.configuration.advanced.contains { $0.key == "permit_deprecated_features" }
    var adapted = self
    adapted.deniesTransientQueues =
      installation.release.has(.transientQueuesDenied) && !options.hasTransientQueues
      && !isGiven
    return adapted
  }

  private static let transientQueuesKey = "deprecated_features.permit.transient_nonexcl_queues"

  /// `net_ticktime` in whole seconds, at least one.
  package var netTickSeconds: Int64 { max(1, plan.netTick.components.seconds) }

  /// After how many seconds a dead letter that its new queue has not confirmed is sent again: three
  /// net-ticks, as with RabbitMQ's defaults of 180 s and 60 s.
  package var deadLetterTimeoutSeconds: Int64 { 3 * netTickSeconds }

  /// That timeout for reports; the user's advanced.config may set another.
  var deadLetterTimeout: String {
    let given = plan.configuration.advanced.first { $0.key == Self.deadLetterKey }
    return given.map { "\($0.term) ms" } ?? "\(deadLetterTimeoutSeconds) s"
  }

  static let deadLetterKey = "dead_letter_worker_publisher_confirm_timeout"

  /// The files of a node by name, in the order in which they are to be shown.
  package func files(of node: NodeID) -> [(name: String, text: String)] {
    let plugins = plan.configuration.plugins.map(\.erlangAtom)
    return [
      ("rabbitmq.conf", serverSettings(of: node)),
      ("advanced.config", hiddenSettings(of: node)),
      ("inetrc", hostNames(of: node)),
      ("enabled_plugins", "[\(plugins.joined(separator: ","))].\n"),
    ]
  }

  /// ERL_INETRC: a node knows itself at its own address and each peer at the relay's address for
  /// that link, so that all traffic between nodes goes through the relay.
  package func hostNames(of node: NodeID) -> String {
    var lines = ["{lookup,[file,native]}."]
    for other in layout.nodes {
      let address =
        other == node
        ? address(of: node) : layout.places.peerAddress(from: node, to: other)
      lines.append("{host,\(Self.erlangTuple(address)),[\"\(other)\"]}.")
    }
    for host in machineNames.dropFirst(layout.places.sitePlace(of: node)).prefix(1) {
      // An entry replaces an earlier one with the same address.
      let own = host.value == address(of: node) ? "\"\(node)\"," : ""
      lines.append("{host,\(Self.erlangTuple(host.value)),[\(own)\"\(host.name)\"]}.")
    }
    return lines.map { $0 + "\n" }.joined()
  }

  /// Where the node listens, for everything.
  private func address(of node: NodeID) -> String { layout.places.site(of: node).address }

  /// A numeric address as Erlang writes it: `{127,0,0,1}`.
  private static func erlangTuple(_ address: String) -> String {
    "{" + address.split(separator: ".").joined(separator: ",") + "}"
  }

  /// rabbitmq.conf. Settings made at run time would be gone after a restart.
  package func serverSettings(of node: NodeID) -> String {
    var lines = [
      "listeners.tcp.1 = \(address(of: node)):\(layout.places.clientPort(of: node))",
      "cluster_formation.peer_discovery_backend = classic_config",
    ]
    for (index, other) in layout.nodes.enumerated() {
      lines.append(
        "cluster_formation.classic_config.nodes.\(index + 1) = \(layout.erlangName(of: other))")
    }
    lines += [
      "cluster_partition_handling = \(plan.partitionHandling.rawValue)",
      "net_ticktime = \(netTickSeconds)",
      "default_user = \(secrets.credentials.user)",
      "default_pass = \(secrets.credentials.password)",
    ]
    let given = plan.configuration.settings
    // An absolute limit of Stoat's would take precedence over the user's relative one.
    for (limit, value) in [("disk_free_limit", "50MB"), ("vm_memory_high_watermark", "1GB")]
    where !given.contains(where: { $0.key.hasPrefix(limit + ".") }) {
      lines.append("\(limit).absolute = \(value)")
    }
    if deniesTransientQueues { lines.append("\(Self.transientQueuesKey) = false") }
    lines += given.map { "\($0.key) = \(value(of: $0))" }
    return lines.map { $0 + "\n" }.joined()
  }

  /// The value as RabbitMQ needs it: a plan names nodes as `n1`.
  private func value(of setting: ConfSetting) -> String {
    guard setting.key.hasPrefix("cluster_partition_handling.pause_if_all_down.nodes."),
      let node = layout.nodes.first(where: { $0.description == setting.value })
    else { return setting.value }
    return layout.erlangName(of: node)
  }

  /// advanced.config: what rabbitmq.conf has no name for, in any version.
  ///
  /// Up to 3.8 nodes that boot together wait for a minute at most before they look for a cluster,
  /// lest two of them begin one. Here the first begins it, and the others join it one by one: of
  /// two that do so at once, one may hang.
  package func hiddenSettings(of node: NodeID) -> String {
    let place = layout.nodes.firstIndex(of: node) ?? 0
    let wait = place == 0 ? 0 : Self.firstBootSeconds + (place - 1) * Self.joinSeconds
    let timeout = AdvancedSetting(
      application: "rabbit", key: Self.deadLetterKey, term: "\(deadLetterTimeoutSeconds * 1000)")
    let formation = AdvancedSetting(
      application: "rabbit", key: "cluster_formation",
      term: "[{peer_discovery_backend,rabbit_peer_discovery_classic_config},\n"
        + "    {randomized_startup_delay_range,{\(wait),\(wait)}}]")
    return ([timeout] + plan.configuration.advanced + [formation] + pluginListeners(of: node))
      .fileText
  }

  /// Keeps plugins from their default ports, which are on all interfaces and the same for every
  /// node. It covers every plugin that listens, since one may be enabled as a dependency.
  private func pluginListeners(of node: NodeID) -> [AdvancedSetting] {
    if plan.configuration.plugins.isEmpty { return [] }
    // The HTTP plugins fall back to their default port if they are given no listener.
    let http = layout.places.pluginPorts(of: node).map {
      "[{ip,\"\(address(of: node))\"},{port,\($0)}]"
    }
    let listeners: [(String, String, String)] = [
      ("management", "tcp_config", http[0]), ("prometheus", "tcp_config", http[1]),
      ("web_mqtt_examples", "listener", http[2]), ("web_stomp_examples", "listener", http[2]),
      ("mqtt", "tcp_listeners", "[]"), ("stomp", "tcp_listeners", "[]"),
      ("stream", "tcp_listeners", "[]"), ("web_mqtt", "tcp_config", "[]"),
      ("web_stomp", "tcp_config", "[]"),
    ]
    return listeners.map { AdvancedSetting(application: "rabbitmq_\($0.0)", key: $0.1, term: $0.2) }
  }

  private static let firstBootSeconds = 15
  private static let joinSeconds = 8

  /// The whole environment of a node: its own directories, no file of the machine's, and a script
  /// that becomes the Erlang machine itself, so that a signal hits that. The cookie is in the file
  /// that Erlang reads in HOME.
  package func environment(
    of node: NodeID, installation: RabbitMQInstallation
  ) -> [String: String] {
    let config = layout.places.configDirectory(of: node)
    let data = layout.places.dataDirectory(of: node)
    let logs = layout.places.logDirectory(of: node)
    var variables = [
      "PATH": "\(installation.erlangRoot)/bin:/usr/local/bin:/usr/bin:/bin",
      "HOME": config,
      "LANG": "C.UTF-8",
      // Logs before 3.9 do not say by which clock they are.
      "TZ": "UTC",
      "ERL_INETRC": "\(config)/inetrc",
      "ERL_EPMD_PORT": "\(layout.epmdPort(of: node))",
      "ERL_EPMD_ADDRESS": address(of: node),
      // Also reaches the temporary Erlang nodes that RabbitMQ starts while it boots.
      "ERL_FLAGS": "-kernel inet_dist_use_interface \(Self.erlangTuple(address(of: node)))",
      "ERL_CRASH_DUMP": "\(logs)/erl_crash.dump",
      "ERL_CRASH_DUMP_BYTES": "1000000",
      "RUNNING_UNDER_SYSTEMD": "true",
      "RABBITMQ_NODENAME": layout.erlangName(of: node),
      "RABBITMQ_DIST_PORT": "\(layout.places.peerPort(of: node))",
      "RABBITMQ_MNESIA_BASE": data,
      "RABBITMQ_LOG_BASE": logs,
      "RABBITMQ_CONFIG_FILE": "\(config)/rabbitmq.conf",
      "RABBITMQ_ADVANCED_CONFIG_FILE": "\(config)/advanced.config",
      "RABBITMQ_ENABLED_PLUGINS_FILE": "\(config)/enabled_plugins",
      "RABBITMQ_PID_FILE": layout.places.pidFile(of: node),
      "RABBITMQ_CONF_ENV_FILE": "/dev/null",
      // The default is the machine's conf.d, which overrides rabbitmq.conf. The value is a glob, so
      // a path in the run's directory could be malformed or match other files.
      "RABBITMQ_CONFIG_FILES": "/dev/null",
      "RABBITMQ_MOTD_FILE": "\(config)/motd",
      // RabbitMQ binds its first scheduler to the first core, which all nodes of a host would
      // then share; and 3.8.9 lets schedulers spin while they wait.
      "RABBITMQ_SCHEDULER_BIND_TYPE": "u",
      "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS":
        "+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none -noinput",
    ]
    variables["RABBITMQ_DISTRIBUTION_BUFFER_SIZE"] = plan.distributionBuffer?.kibibytes.description
    return variables
  }
}

extension RabbitMQConfiguration {
  /// How each node runs on its host, of those over which the layout spreads them.
  func programs(on hosts: [RabbitMQHost]) -> [NodeID: NodeProgram] {
    let places = layout.places
    return layout.nodes.reduce(into: [:]) { programs, node in
      let host = hosts[places.sitePlace(of: node)]
      let data = places.dataDirectory(of: node)
      programs[node] = NodeProgram(
        host: host.place.host,
        daemon: Daemon(
          host.installation.serverScript,
          environment: environment(of: node, installation: host.installation),
          workingDirectory: data, output: places.outputFile(of: node)),
        directories: [places.configDirectory(of: node), places.logDirectory(of: node), data],
        log: layout.logFile(of: node), service: places.service(of: node))
      if tracesReplicas {
        programs[node]?.daemon.environment.merge(RabbitMQSystem.traceEnvironment) { $1 }
      }
      guard !clockLibraries.isEmpty else { return }
      let variables = FakeClock.environment(
        library: clockLibraries[places.sitePlace(of: node)], file: places.clockFile(of: node))
      programs[node]?.daemon.environment.merge(variables) { $1 }
    }
  }
}

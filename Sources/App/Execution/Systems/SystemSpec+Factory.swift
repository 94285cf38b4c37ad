import Broker
import BrokerServer
import EmbeddedCluster
package import Harness
import Hosts
import Management
import Operations
package import Planning
import Program
package import RemoteHosts
import Systems

/// Makes a system once the directory of its run exists.
package typealias SystemFactory = @Sendable (SystemRequest) async throws -> any Harness.System

extension SystemSpec {
  /// How to make the system, on this machine unless hosts are given. Throws at once if the broker
  /// is missing or does not fit the plan.
  package func factory(
    on hosts: ReachedHosts?, for plan: TestPlan? = nil
  ) async throws -> SystemFactory {
    switch broker {
    case .rabbitmq: return try await rabbitMQ(options(on: hosts, for: plan), on: hosts, for: plan)
    case .embedded: return try await embedded(options(on: hosts, for: plan), on: hosts, for: plan)
    case .attached: return try attached(on: hosts, for: plan)
    case .simulated:
      throw CommandFailure.usage("this command needs real nodes: use --system rabbitmq or embedded")
    }
  }

  private func options(on hosts: ReachedHosts?, for plan: TestPlan?) async throws -> ClusterOptions
  {
    if let netOctet, !NodeLayout.octets.contains(netOctet) {
      throw CommandFailure.usage("--net-octet takes 1 to 254, not \(netOctet)")
    }
    var options = ClusterOptions(
      nodeExecutable: try Paths.nodeExecutable(), netOctet: netOctet, keepData: keepsData)
    if cuts == .nft, hosts == nil {
      throw CommandFailure.usage("--cuts nft needs a host for each node: add --hosts or --host")
    }
    options.cutsPackets = cuts == .nft
    options.disordersPackets = plan?.schedule.disordersPackets ?? false
    if options.disordersPackets { options.lacksNetem = await Self.lacksNetem(hosts) }
    options.fakesClocks = plan?.schedule.changesClocks ?? false
    options.mountsDisks = plan?.schedule.needsFaultFileSystem ?? false
    options.keepsDistantFiles = keepsRemoteFiles
    options.usesKhepri = usesKhepri
    options.hasStreams = plan?.hasStreams ?? false
    options.hasTransientQueues = plan?.mayDeclareTransientQueues ?? false
    return options
  }

  private func embedded(
    _ options: ClusterOptions, on hosts: ReachedHosts?, for plan: TestPlan?
  ) throws -> SystemFactory {
    if usesKhepri {
      throw CommandFailure.usage("--khepri applies only to RabbitMQ: remove --system")
    }
    for bug in plantedBugs {
      _ = try known("bug", bug, among: PlantedBugs.allNames) { PlantedBugs(named: $0) }
    }
    let chosen = EmbeddedSystem.Options(options, plantedBugs: plantedBugs)
    let places = (hosts?.hosts ?? []).map(\.nodeHost)
    let hasMirrors = plan?.queues.contains(where: { $0.kind == .mirrored }) ?? true
    return { request in
      // Only mirrored queues need partition handling here; runs without them never pause a node.
      var cluster = request.cluster
      if !hasMirrors { cluster.partitionHandling = .ignore }
      var options = chosen
      options.cluster.relayLifetime = request.relayLifetime
      let own = NodeHost(
        host: HostsAtHand.controller, address: NodeLayout.ownAddress,
        directory: request.directory, nodeExecutable: options.cluster.nodeExecutable)
      return try await EmbeddedSystem(
        on: places.isEmpty ? [own] : places, from: HostsAtHand.controller, plan: cluster,
        directory: request.directory, journal: request.journal, token: request.token,
        options: options)
    }
  }

  private func attached(on hosts: ReachedHosts?, for plan: TestPlan?) throws -> SystemFactory {
    guard hosts == nil else { throw Self.attachedWithHosts }
    let program = try Paths.nodeExecutable()
    let given = [
      ("--attach-ca", tls.authorities), ("--attach-certificate", tls.certificate),
      ("--attach-key", tls.key), ("--attach-name", tls.serverName),
    ].first { $0.1 != nil }
    if let given, disruption == nil, !addresses.contains(where: \.isEncrypted) {
      throw CommandFailure.usage(
        "\(given.0) applies only to amqps:// addresses, and none was given")
    }
    return { request in
      var options = AttachedSystem.Options(nodeExecutable: program, netOctet: netOctet)
      options.tls = tls
      options.relayLifetime = request.relayLifetime
      let system = try await AttachedSystem(
        addresses, from: HostsAtHand.controller, directory: request.directory,
        journal: request.journal, token: request.token, options: options)
      do {
        if let disruption, let plan {
          return try await ManagedSystem(
            system, access: access(by: disruption), consent: disruption.consent, plan: plan,
            journal: request.journal, token: request.token)
        }
        try await system.checkMembership()
      } catch {
        _ = await system.stop()
        throw error
      }
      return system
    }
  }
}

extension TestPlan {
  /// An application's own declarations do not count: it must meet RabbitMQ's defaults.
  var mayDeclareTransientQueues: Bool {
    application == nil && queueDescriptions.contains { $0.isChurnTemplate || $0.isRoutingTemplate }
  }
}

extension ReachedHost {
  var nodeHost: NodeHost {
    NodeHost(host: host, address: address, directory: directory, nodeExecutable: nodeExecutable)
  }
}

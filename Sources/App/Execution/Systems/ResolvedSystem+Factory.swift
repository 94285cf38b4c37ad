import Environment
import Healing
import Capabilities
import EmbeddedCluster
package import Harness
import Hosts
import Management
import Operations
import Planning
import Program
import RemoteHosts
package import SystemControl
import Systems

/// Makes a system once the directory of its run exists.
package typealias SystemFactory = @Sendable (SystemRequest) async throws -> any SystemControl.System

extension ResolvedSystem {
  /// How to make the system for a plan that it supports. Throws if its machines lack something.
  package func factory(for plan: TestPlan? = nil) async throws -> SystemFactory {
    if let refusal = capabilities.optionRefusals.first { throw CommandFailure(refusal) }
    if let lack = try await shortfall(for: plan.map { [$0] } ?? []) { throw lack }
    switch spec.broker {
    case .rabbitmq: return markingDirectories(try await rabbitMQ(options(for: plan)))
    case .embedded: return markingDirectories(try await embedded(options(for: plan), for: plan))
    case .attached: return try attached(for: plan)
    case .simulated:
      throw CommandFailure.usage("this command needs real nodes: use --system rabbitmq or embedded")
    }
  }

  /// Lets a later run remove this one's directories from the hosts, unless they are to be kept.
  private func markingDirectories(_ factory: @escaping SystemFactory) -> SystemFactory {
    guard let hosts, !spec.keepsData, !spec.keepsRemoteFiles else { return factory }
    return { request in
      let system = try await factory(request)
      let problems = await hosts.problems { (host) async throws(SystemFailure) in
        try await DistantRuns(on: host.host, under: host.directory).createDisposable(request.token)
      }
      if !problems.isEmpty { _ = await system.stop() }
      try problems.check()
      return system
    }
  }

  private func options(for plan: TestPlan?) async throws -> ClusterOptions {
    var options = ClusterOptions(
      nodeExecutable: try Paths.nodeExecutable(), netOctet: spec.netOctet, keepData: spec.keepsData)
    options.cutsPackets = spec.cuts == .nft
    options.disordersPackets = plan?.schedule.disordersPackets ?? false
    if options.disordersPackets { options.lacksNetem = await lacksNetem() }
    options.fakesClocks = plan?.schedule.changesClocks ?? false
    options.mountsDisks = plan?.schedule.needsFaultFileSystem ?? false
    options.keepsDistantFiles = spec.keepsRemoteFiles
    options.usesKhepri = spec.usesKhepri
    options.tracesReplicas = spec.tracesReplicas
    options.hasStreams = plan?.hasStreams ?? false
    options.hasTransientQueues = plan?.mayDeclareTransientQueues ?? false
    return options
  }

  private func rabbitMQ(_ chosen: ClusterOptions) -> SystemFactory {
    guard let installations, let first = installations.first else {
      preconditionFailure("a system without a shortfall has its RabbitMQ")
    }
    return { request in
      var options = chosen
      options.relayLifetime = request.relayLifetime
      guard installations.places.isEmpty else {
        return try await RabbitMQSystem(
          on: installations.places, from: HostsAtHand.controller, plan: request.cluster,
          directory: request.directory, journal: request.journal, token: request.token,
          options: options)
      }
      return try await RabbitMQSystem(
        installation: first, on: HostsAtHand.controller, plan: request.cluster,
        directory: request.directory, journal: request.journal, token: request.token,
        options: options, next: installations.next)
    }
  }

  private func embedded(_ options: ClusterOptions, for plan: TestPlan?) -> SystemFactory {
    let chosen = EmbeddedSystem.Options(options, plantedBugs: spec.plantedBugs)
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

  private func attached(for plan: TestPlan?) throws -> SystemFactory {
    let program = try Paths.nodeExecutable()
    return { request in
      var options = AttachedSystem.Options(nodeExecutable: program, netOctet: spec.netOctet)
      options.tls = spec.tls
      options.relayLifetime = request.relayLifetime
      let system = try await AttachedSystem(
        spec.addresses, from: HostsAtHand.controller, directory: request.directory,
        journal: request.journal, token: request.token, options: options)
      do {
        if let disruption = spec.disruption, let plan {
          return try await ManagedSystem(
            system, access: spec.access(by: disruption), consent: disruption.consent, plan: plan,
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

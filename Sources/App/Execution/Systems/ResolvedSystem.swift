import Broker
import BrokerServer
package import Capabilities
import Clients
import EmbeddedCluster
import Features
import Harness
import Management
package import Planning
package import Program
package import RemoteHosts
package import Systems

/// A system whose installation has been looked up, and what it supports. No node has started.
package struct ResolvedSystem: Sendable {
  package let spec: SystemSpec
  package let capabilities: SystemCapabilities
  /// Nil until the hosts of the nodes have been reached, and without hosts.
  let hosts: ReachedHosts?
  /// Nil unless Stoat starts RabbitMQ.
  let installations: RabbitMQInstallations?

  /// The version that the nodes will report; nil for another broker, or if only a run can tell.
  package var version: String? {
    spec.hosts == nil ? installations?.first?.version ?? spec.disruption?.survey.version : nil
  }

  /// The RabbitMQ that the nodes start with, on this machine or on their first host.
  package var installation: RabbitMQInstallation? { installations?.first }

  /// Doubts about the versions that the nodes start with and upgrade to.
  package var versionWarnings: [String] {
    [installations?.first, installations?.next].compactMap { $0?.versionWarning }
  }

  /// Why this machine does not have the RabbitMQ that the nodes start with.
  package var missingBroker: CommandFailure? { installations?.missingFirst }

  /// Whether a version that it starts with or upgrades to is missing or cannot run.
  package var lacksInstallation: Bool {
    guard let installations else { return false }
    return (try? installations.check()) == nil
  }

  package var traits: SystemTraits { capabilities.traits }
}

extension SystemSpec {
  /// Looks the system up on this machine, or on its hosts once they have been reached. Throws for
  /// malformed options, but not for what this machine lacks. `copies` are determined if not given.
  package func resolved(on reached: ReachedHosts? = nil, copies: RabbitMQCopies? = nil)
    async throws -> ResolvedSystem
  {
    try checkValues()
    var installations: RabbitMQInstallations?
    var capabilities: SystemCapabilities
    switch broker {
    case .rabbitmq:
      let found = try await RabbitMQInstallations(of: self, on: reached, copies: copies)
      installations = found
      capabilities = .rabbitMQ(
        found.release, upgrade: found.upgrade, usesKhepri: usesKhepri,
        isConfirmed: found.isConfirmed)
    case .embedded:
      capabilities = .embedded(
        policyKeys: EmbeddedSystem.policyKeys, queueArguments: EmbeddedSystem.queueArguments)
    case .simulated: capabilities = .simulated(queueArguments: EmbeddedSystem.queueArguments)
    case .attached: capabilities = disruption?.capabilities ?? .attached(nodes: addresses.count)
    }
    capabilities.options = givenOptions
    if !traits.isVirtual { restrict(&capabilities) }
    return ResolvedSystem(
      spec: self, capabilities: capabilities, hosts: reached, installations: installations)
  }

  private var givenOptions: [SystemOption] {
    SystemOption.allCases.filter { option in
      switch option {
      case .hosts: hosts != nil
      case .version: version != nil
      case .home: home != nil
      case .upgradeTo: upgradeTo != nil
      case .khepri: usesKhepri
      case .trace: tracesReplicas
      case .packetFilter: cuts != .relay
      case .otherClient: client != .stoat
      case .plantedBugs: !plantedBugs.isEmpty
      }
    }
  }

  /// Removes what the hosts, the partition method and the client library rule out on real nodes.
  private func restrict(_ capabilities: inout SystemCapabilities) {
    if upgradeTo == nil {
      let lack = Limitation(
        "there is no version to upgrade to",
        remedy: "set one with --upgrade-to; stoat doctor lists the available versions")
      capabilities.remove(.fault(.upgrade), because: lack)
    }
    if cuts == .nft {
      let lack = Limitation("dropping packets cannot produce that", remedy: "remove --cuts nft")
      capabilities.remove(.fault(.oneWayStream), because: lack)
    }
    if hosts == nil {
      capabilities.remove(
        .option(.packetFilter),
        because: Limitation(
          "--cuts nft needs a host for each node", remedy: "add --hosts or --host"))
      // On this machine, netem would have to take over the whole loopback device.
      let lack = Limitation(
        "the scenario duplicates or reorders packets, which needs hosts with netem",
        remedy: "give a host for each node with --hosts or --host", effect: .unavailable)
      capabilities.remove(.packetDisorder, because: lack)
      if !traits.startsNodes { capabilities.remove(.packetLoss, because: lack) }
    }
    guard client != .stoat else { return }
    capabilities.remove(
      .variedMethods,
      because: Limitation(
        "a behaviour uses methods or flags that only --client stoat supports", remedy: "use it"))
    capabilities.remove(.routing, because: .routing)
    capabilities.remove(
      .sharedConnections,
      because: Limitation(
        "only --client stoat supports several channels per connection",
        remedy: "use it, or --set channels-per-connection=1"))
  }

  private func checkValues() throws {
    if !traits.isRabbitMQ { _ = try PlantedBugs(names: plantedBugs) }
    if traits.startsNodes, !traits.isVirtual, let netOctet, !NodeLayout.octets.contains(netOctet) {
      throw CommandFailure.usage("--net-octet takes 1 to 254, not \(netOctet)")
    }
    let tlsOptions = [
      ("--attach-ca", tls.authorities), ("--attach-certificate", tls.certificate),
      ("--attach-key", tls.key), ("--attach-name", tls.serverName),
    ]
    if !traits.startsNodes, disruption == nil, !addresses.contains(where: \.isEncrypted),
      let (option, _) = tlsOptions.first(where: { _, value in value != nil })
    {
      throw CommandFailure.usage("\(option) applies only to amqps:// addresses, and none was given")
    }
  }
}

extension Disruption {
  fileprivate var capabilities: SystemCapabilities {
    let cluster = SystemCapabilities.FixedCluster(
      nodes: file.nodeIDs.count, netTick: survey.netTick,
      partitionHandling: file.partitionHandling)
    var capabilities = SystemCapabilities.managed(
      cluster, release: survey.release, store: survey.usesKhepri ? .khepri : .mnesia)
    for kind in FaultKind.allCases {
      if let reason = file.obstacle(to: kind, on: []) {
        capabilities.remove(.fault(kind), because: Limitation(reason))
        continue
      }
      for node in file.nodeIDs {
        guard let reason = file.obstacle(to: kind, on: [node]) else { continue }
        capabilities.remove(.fault(kind), because: Limitation(reason, node: node))
      }
    }
    return capabilities
  }
}

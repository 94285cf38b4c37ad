import Broker
import BrokerServer
import Campaign
import Harness
import Operations
import RemoteHosts
import Systems

extension SystemArguments {
  /// The names of the systems that can be started.
  static let systems = ["rabbitmq", "embedded"]

  /// How to make a cluster of our own broker, on this machine unless hosts are given.
  func embedded(
    _ options: ClusterOptions, on hosts: ReachedHosts?, for plan: TestPlan?
  ) throws -> @Sendable (SystemRequest) async throws -> any Harness.System {
    for queue in plan?.queues ?? [] where !EmbeddedSystem.kinds.contains(queue.kind) {
      throw CommandFailure(
        ExitStatus.usage,
        "the embedded broker has no \(queue.kind.rawValue) queues yet: use --kinds "
          + EmbeddedSystem.kinds.map(\.rawValue).joined(separator: ","))
    }
    for bug in plantBug {
      _ = try known("bug", bug, among: PlantedBugs.allNames) { PlantedBugs(named: $0) }
    }
    let chosen = EmbeddedSystem.Options(options, plantedBugs: plantBug)
    let places = (hosts?.hosts ?? []).map { host in
      NodeHost(
        host: host.host, address: host.address, directory: host.directory,
        nodeExecutable: host.nodeExecutable)
    }
    return { request in
      var options = chosen
      options.cluster.relayLifetime = request.relayLifetime
      let own = NodeHost(
        host: HostsAtHand.controller, address: NodeLayout.ownAddress,
        directory: request.directory, nodeExecutable: options.cluster.nodeExecutable)
      return try await EmbeddedSystem(
        on: places.isEmpty ? [own] : places, from: HostsAtHand.controller, plan: request.cluster,
        directory: request.directory, journal: request.journal, token: request.token,
        options: options)
    }
  }
}

import Clients
import EmbeddedCluster
import Harness
package import Operations
import RemoteHosts
import Systems
import Workloads

extension SystemSpec {
  /// The queue types of the broker, as far as this machine can tell: all of them for a RabbitMQ
  /// that is not installed here.
  package func availableKinds() async throws -> [QueueKind] {
    if [.embedded, .simulated].contains(broker) { return EmbeddedSystem.kinds }
    if let home = try await resolvedHome() {
      return try await RabbitMQInstallation.local(home: home).kinds
    }
    return (try? await RabbitMQInstallation.local(home: nil))?.kinds ?? QueueKind.allCases
  }

  /// Throws if the system cannot carry out the plan, before anything is started.
  func check(_ plan: TestPlan, on hosts: ReachedHosts?) async throws {
    if broker == .attached { try checkAttached(plan) }
    if client != .stoat, plan.clients?.contains(where: { $0.connectionOwner != nil }) == true {
      throw CommandFailure(
        ExitStatus.usage,
        "only --client stoat has several channels a connection: take it, or "
          + "--set channels-per-connection=1")
    }
    let steps = plan.schedule.steps
    if upgradeTo == nil, let step = steps.first(where: { $0.fault.kind == .upgrade }) {
      throw CommandFailure(
        ExitStatus.usage,
        "step \(step.id) upgrades nodes: --upgrade-to says to which version; stoat doctor lists "
          + "what is there")
    }
    if cuts == .nft, let step = steps.first(where: { $0.fault.kind == .oneWayStream }) {
      throw CommandFailure(
        ExitStatus.usage,
        "step \(step.id) is one-way-stream, which no loss of packets can do: leave out --cuts nft")
    }
    guard plan.schedule.disordersPackets else { return }
    guard let hosts else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "the schedule loses, doubles or reorders packets, which needs the kernels of hosts that "
          + "have netem: name a host for each node by --hosts or --host")
    }
    for host in hosts.hosts {
      try await PacketDisorder.check(host.host, mixing: plan.schedule.mixesDuplicatingNetems)
    }
  }

  private func checkAttached(_ plan: TestPlan) throws {
    guard plan.cluster.nodes == addresses.count else {
      throw CommandFailure(
        ExitStatus.usage,
        "the plan has \(plan.cluster.nodes) nodes, and there are \(addresses.count) addresses of "
          + "brokers: name one for each node")
    }
    guard !plan.queues.contains(where: { $0.kind == .mirrored }) else {
      throw CommandFailure(
        ExitStatus.usage,
        "whether a queue is mirrored decides a policy of the cluster, which nobody can see or set "
          + "from here: use --kinds plain,quorum (plain are those that your policies may mirror)")
    }
  }
}

import Clients
import EmbeddedCluster
import Harness
package import Operations
import RemoteHosts
import Systems
import Workloads

extension SystemSpec {
  /// The queue types of the broker, as far as this machine can tell: all of them for a RabbitMQ
  /// that is not installed here. With an upgrade, only those that both versions have.
  package func availableKinds() async throws -> [QueueKind] {
    if [.embedded, .simulated].contains(broker) { return EmbeddedSystem.kinds }
    let first: RabbitMQInstallation? =
      if let home = try await resolvedHome() {
        try await RabbitMQInstallation.local(home: home)
      } else {
        try? await RabbitMQInstallation.local(home: nil)
      }
    let kinds = first?.kinds ?? QueueKind.allCases
    // A target that is missing here may exist on the hosts; the run reports it otherwise.
    guard let upgradeTo,
      let next = try? await RabbitMQInstallation.local(home: Self.home(ofUpgrade: upgradeTo))
    else { return kinds }
    return kinds.filter { next.kinds.contains($0) }
  }

  /// Throws if the system cannot carry out the plan, before anything is started.
  func check(_ plan: TestPlan, on hosts: ReachedHosts?) async throws {
    try checkConfiguration(of: plan)
    if broker == .attached { try checkAttached(plan) }
    if client != .stoat, plan.clients?.contains(where: { $0.connectionOwner != nil }) == true {
      throw CommandFailure(
        ExitStatus.usage,
        "only --client stoat supports several channels per connection: use it, or "
          + "--set channels-per-connection=1")
    }
    let steps = plan.schedule.steps
    if upgradeTo == nil, let step = steps.first(where: { $0.fault.kind == .upgrade }) {
      throw CommandFailure(
        ExitStatus.usage,
        "step \(step.id) upgrades nodes: set the version with --upgrade-to; stoat doctor lists the "
          + "available versions")
    }
    if cuts == .nft, let step = steps.first(where: { $0.fault.kind == .oneWayStream }) {
      throw CommandFailure(
        ExitStatus.usage,
        "step \(step.id) is one-way-stream, which dropping packets cannot produce: "
          + "remove --cuts nft")
    }
    guard plan.schedule.disordersPackets else { return }
    guard let hosts else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "the scenario drops, duplicates or reorders packets, which needs hosts with netem: give a "
          + "host for each node with --hosts or --host")
    }
    for host in hosts.hosts {
      try await PacketDisorder.check(host.host, mixing: plan.schedule.mixesDuplicatingNetems)
    }
  }

  private func checkAttached(_ plan: TestPlan) throws {
    guard plan.cluster.nodes == addresses.count else {
      throw CommandFailure(
        ExitStatus.usage,
        "the plan has \(plan.cluster.nodes) nodes, but there are \(addresses.count) broker "
          + "addresses: give one per node")
    }
    guard !plan.queues.contains(where: { $0.kind == .mirrored }) else {
      throw CommandFailure(
        ExitStatus.usage,
        "mirroring is set by a cluster policy, which Stoat cannot read or change over AMQP: use "
          + "--kinds classic,quorum (your policies may mirror the classic queues)")
    }
  }
}

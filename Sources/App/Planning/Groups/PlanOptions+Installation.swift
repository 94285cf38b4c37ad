package import Configurations
import Harness
package import Operations
import Scenarios
import Workloads

/// Test queues that stand for a group of the user's queues.
package struct ModelledGroup: Sendable {
  package let id: Int
  package let kinds: [QueueKind]
  let profile: QueueProfile

  package init(id: Int, kinds: [QueueKind], profile: QueueProfile) {
    self.id = id
    self.kinds = kinds
    self.profile = profile
  }
}

extension PlanOptions {
  /// Runs the workload on each of these groups. A scenario with groups of its own keeps those.
  package mutating func test(_ modelled: [ModelledGroup]) {
    guard scenario.groups.isEmpty, !modelled.isEmpty else { return }
    for index in queueLayers.indices { queueLayers[index].profile.removePatterns() }
    shareTraffic(among: modelled)
    groups = modelled.map { group in
      var own = self
      own.queueLayers = [QueueLayer(profile: group.profile, replication: ReplicationChoice())]
      return GroupOptions(written: ScenarioGroup(id: group.id, kinds: group.kinds), options: own)
    }
    testsInstallation = true
  }

  /// Leaves only this group of the installation.
  package mutating func keepGroup(_ id: Int) {
    if testsInstallation { groups.removeAll { $0.written.id != id } }
  }

  /// Makes the default consumers fast enough to keep their queues empty.
  package mutating func letConsumersKeepUp() {
    guard hasDefault("hold-ns") else { return }
    set(WorkloadSettings.Entry("hold-ns", 5_000_000))
    if hasDefault("prefetch") { set(WorkloadSettings.Entry("prefetch", 10)) }
  }

  /// The groups share the default rate of one queue, which is what two cores sustain. Consumers
  /// slow down alike, so that a backlog still builds up.
  private mutating func shareTraffic(among modelled: [ModelledGroup]) {
    guard hasDefault("publish-interval-ns"), trafficParameters.rate == nil else { return }
    var shares = modelled.count
    for case .unconfirmed(let kind, _)? in plan().schedule.steps.map(\.trigger.occasion) {
      // This trigger needs the whole rate on its queue type.
      shares = min(shares, max(1, modelled.count { $0.kinds.contains(kind) }))
    }
    for parameter in workload.parameters
    where ["publish-interval-ns", "hold-ns"].contains(parameter.name) && hasDefault(parameter.name)
    {
      set(WorkloadSettings.Entry(parameter.name, parameter.defaultValue * Int64(shares)))
    }
  }

  private func hasDefault(_ name: String) -> Bool {
    workload.name == QueueWorkload.name && !parameters.contains { $0.name == name }
  }
}

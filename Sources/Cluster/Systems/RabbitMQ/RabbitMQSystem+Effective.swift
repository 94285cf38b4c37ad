import Configurations
package import Environment
package import Harness
import Locks
import Operations
package import SystemControl

extension RabbitMQSystem: EffectiveSettings {
  private static let effectiveTimeout = Duration.seconds(30)
  /// How often a node is asked for the queues: its metadata may lag behind the declaration.
  private static let queueAttempts = 15

  /// Asks every node, unless the run has only Stoat's own settings.
  package func effectiveSettings(of queues: [QueuePlan]) async throws(SystemFailure) -> [Setting] {
    guard plan.hasUserSettings || queues.contains(where: \.hasUserSettings) else { return [] }
    var settings: [Setting] = []
    // `start` has checked both on every node.
    if let reported = reportedSettings.withLock({ $0 }) {
      settings.append(Setting("effective cluster_partition_handling", reported.partitionHandling))
      settings.append(Setting("effective net_ticktime", "\(reported.netTickSeconds)"))
    }
    if plan.hasUserSettings { settings += try await nodeSettings() }
    var views: [(NodeID, [EffectiveQueue])] = []
    for node in nodes { views.append((node, try await verified(queues, on: node))) }
    for (index, queue) in queues.enumerated() {
      settings.append(
        Setting(
          effective: "queue \(queue.name)", values: views.map { ($0.0, $0.1[index].summary) }))
    }
    return settings
  }

  private func nodeSettings() async throws(SystemFailure) -> [Setting] {
    let query = EffectiveNodeSettings(configuration: plan.configuration)
    var answers: [(node: NodeID, lines: [String])] = []
    for node in nodes {
      let lines = try await call.lines(
        query.expression, on: node, asking: "its effective settings",
        timeout: Self.effectiveTimeout)
      answers.append((node: node, lines: lines.map(configuration.secrets.redacting)))
    }
    return try query.settings(answers)
  }

  /// The queues as `node` reports them, once they have the planned policies.
  private func verified(
    _ queues: [QueuePlan], on node: NodeID
  ) async throws(SystemFailure) -> [EffectiveQueue] {
    var failure = SystemFailure(.failed, "\(call.title(of: node)) lacks a declared queue")
    for _ in 0..<Self.queueAttempts {
      let lines = try await call.lines(
        EffectiveQueue.expression(for: queues.map(\.name)), on: node,
        asking: "the queues' effective policies", timeout: Self.effectiveTimeout)
      let found = EffectiveQueue.queues(in: lines)
      if found.count == queues.count {
        guard let mismatch = mismatch(between: queues, and: found, on: node) else { return found }
        failure = mismatch
      }
      try await processes.pause(.milliseconds(200), "the queues' policies")
    }
    throw failure
  }

  private func mismatch(
    between queues: [QueuePlan], and found: [EffectiveQueue], on node: NodeID
  ) -> SystemFailure? {
    for (queue, effective) in zip(queues, found) {
      let policy = PlannedPolicy.policy(of: queue, layout.erlangName(of:))
      let differences = effective.differences(policy: policy, operatorPolicy: queue.operatorPolicy)
      if differences.isEmpty { continue }
      return SystemFailure(
        .rejected,
        "\(call.title(of: node)) does not apply the planned policy to the queue \(queue.name): "
          + "\(differences.joined(separator: ", ")). RabbitMQ ignores a whole policy if the queue "
          + "type does not support one of its keys; remove that key (policy: \(policy.summary); "
          + "operator policy: \(queue.operatorPolicy.summary))")
    }
    return nil
  }
}

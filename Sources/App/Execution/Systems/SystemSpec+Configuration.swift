package import Planning
import Program
import Configurations
import EmbeddedCluster
package import Harness
import YAMLDocuments

extension SystemSpec {
  /// Throws if the plan has node settings, policies or queue arguments that the broker cannot take,
  /// or that are not safe to run: a stored plan may have been edited.
  package func checkConfiguration(of plan: TestPlan) throws {
    try checkApplication(of: plan)
    do throws(DocumentError) {
      try plan.cluster.configuration.checkSafety()
    } catch {
      throw CommandFailure(ExitStatus.corrupt, error.description)
    }
    switch broker {
    case .rabbitmq: try Self.checkLimits(of: plan)
    case .attached:
      let reason = "Stoat cannot configure an attached cluster over AMQP"
      try Self.refuseNodeSettings(of: plan, because: reason)
      if disruption == nil { try Self.refusePolicies(of: plan, because: reason) }
      try Self.refuseDeadLettering(of: plan)
    case .embedded, .simulated:
      let name = broker == .embedded ? "the embedded broker" : "the simulated broker"
      let reason = "\(name) is not RabbitMQ and has no such settings"
      guard plan.cluster.partitionHandling != .pauseIfAllDown else {
        throw CommandFailure.usage(
          "\(name) does not implement pause_if_all_down: use ignore, pause_minority or autoheal, "
            + "or test RabbitMQ")
      }
      try Self.refuseNodeSettings(of: plan, because: reason)
      if broker == .embedded {
        try Self.checkEmbeddedPolicies(of: plan)
      } else {
        try Self.refusePolicies(
          of: plan,
          except: "ha-sync-batch-size", because: "the simulator takes only the ha-* keys")
      }
      try Self.checkArguments(of: plan, on: name)
    }
  }

  private static func refuseNodeSettings(of plan: TestPlan, because reason: String) throws {
    let files: [OmittedSetting.Source] = [.conf, .advanced, .plugin]
    let hasOmissions = plan.cluster.configuration.omitted.contains { files.contains($0.source) }
    if plan.cluster.hasUserSettings || hasOmissions {
      throw CommandFailure.usage(
        "--rabbitmq-conf, --advanced-config and --plugin need RabbitMQ nodes that Stoat starts: "
          + reason)
    }
  }

  private static func refusePolicies(
    of plan: TestPlan, except key: String? = nil, because reason: String
  ) throws {
    for queue in plan.queues
    where queue.policy.entries.contains(where: { $0.key != key }) || !queue.operatorPolicy.isEmpty {
      throw CommandFailure.usage(
        "policies (--policy, --definitions) need RabbitMQ nodes that Stoat starts: \(reason); "
          + "use --queue-arg instead")
    }
  }

  private static func checkEmbeddedPolicies(of plan: TestPlan) throws {
    if plan.queues.contains(where: { !$0.operatorPolicy.isEmpty }) {
      throw CommandFailure.usage(
        "the embedded broker has no operator policies: remove them from --definitions, or test "
          + "RabbitMQ")
    }
    for entry in plan.queues.flatMap(\.policy.entries)
    where !EmbeddedSystem.policyKeys.contains(entry.key) {
      throw CommandFailure.usage(
        "the embedded broker does not implement the policy key \(entry.key)=\(entry.value): "
          + "remove it from --policy or --definitions, or test RabbitMQ")
    }
  }

  /// On the user's own cluster the exchange may exist, and pass test messages to real consumers.
  private static func refuseDeadLettering(of plan: TestPlan) throws {
    let keys = plan.queues.flatMap {
      $0.options.arguments.entries + $0.policy.entries + $0.operatorPolicy.entries
    }.map(\.key)
    guard
      let key = keys.first(where: {
        $0.hasSuffix("dead-letter-exchange") || $0.hasPrefix("federation-")
      })
    else { return }
    throw CommandFailure.usage(
      "\(key) could route test messages to real queues of the attached cluster: remove it, or use "
        + "--workload dead-letter, which declares its own dead-letter queues")
  }

  private static func checkArguments(of plan: TestPlan, on name: String) throws {
    for entry in plan.queues.flatMap(\.options.arguments.entries) {
      if EmbeddedSystem.queueArguments.contains(entry.key) { continue }
      throw CommandFailure.usage(
        "\(name) does not implement the queue argument \(entry.key)=\(entry.value): remove it, or "
          + "test RabbitMQ")
    }
  }

  /// Throws if a limit of the nodes would stop the workload's clients before any fault does.
  private static func checkLimits(of plan: TestPlan) throws {
    let limits = [
      ("max_message_size", "payload-max-bytes"), ("channel_max", "channels-per-connection"),
    ]
    let configuration = plan.cluster.configuration
    let entries = plan.allGroups.flatMap(\.workload.settings.entries)
    for (key, parameter) in limits {
      let advanced = configuration.advanced.first { $0.application == "rabbit" && $0.key == key }
      let given = advanced?.term ?? configuration.settings.first { $0.key == key }?.value
      guard let limit = given.flatMap({ Int64($0) }), limit > 0,
        let entry = entries.first(where: { $0.name == parameter && $0.value > limit })
      else { continue }
      throw CommandFailure.usage(
        "\(key) is \(limit), but the workload's \(parameter) is \(entry.value): lower it with "
          + "--set \(parameter)=\(limit)")
    }
  }
}

import Configurations
import Environment
package import Harness
import Operations
import YAMLDocuments

extension SystemCapabilities {
  /// The plan's programs, node settings, policies and queue arguments that the system cannot take,
  /// or that are not safe to run: a stored plan may have been edited.
  package func refusals(ofSettingsIn plan: TestPlan) -> [PlanRefusal] {
    let found = [
      refusal(ofApplicationIn: plan), Self.refusal(ofUnsafeSettingsIn: plan),
      plan.queues.contains { $0.usage?.policyInterval ?? .zero > .zero }
        ? refusal(of: .policyChanges) : nil,
      refusal(ofNodeSettingsIn: plan), refusal(ofPoliciesIn: plan), refusal(ofArgumentsIn: plan),
      refusal(ofExchangesIn: plan), refusal(ofDeliveryLimitsIn: plan),
    ]
    return found.compactMap(\.self) + Self.refusals(ofNodeLimitsIn: plan)
  }

  private func refusal(ofApplicationIn plan: TestPlan) -> PlanRefusal? {
    guard plan.application != nil else { return nil }
    if let lack = refusal(of: .applications) { return lack }
    if plan.groups.isEmpty, plan.schedule.first(.setMirroring) == nil { return nil }
    return PlanRefusal("--app cannot run a scenario with groups or set-mirroring")
  }

  private static func refusal(ofUnsafeSettingsIn plan: TestPlan) -> PlanRefusal? {
    do throws(DocumentError) {
      try plan.cluster.configuration.checkSafety()
      return nil
    } catch {
      return PlanRefusal(error.description, effect: .badData)
    }
  }

  private func refusal(ofNodeSettingsIn plan: TestPlan) -> PlanRefusal? {
    if plan.cluster.partitionHandling == .pauseIfAllDown, let lack = refusal(of: .pauseIfAllDown) {
      return lack
    }
    if plan.cluster.distributionBuffer != nil, !supports(.nodeSettings) {
      return PlanRefusal("distribution-buffer-kib needs RabbitMQ nodes that Stoat starts")
    }
    let files: [OmittedSetting.Source] = [.conf, .advanced, .plugin]
    let hasOmissions = plan.cluster.configuration.omitted.contains { files.contains($0.source) }
    return plan.cluster.hasUserSettings || hasOmissions ? refusal(of: .nodeSettings) : nil
  }

  /// A system without `policies` may still implement some keys.
  private func refusal(ofPoliciesIn plan: TestPlan) -> PlanRefusal? {
    let imported = plan.application?.definitions.virtualHosts[0].policies ?? []
    let entries =
      plan.queues.flatMap(\.policy.entries)
      + imported.flatMap(\.definition.entries).filter {
        !PlannedPolicy.mirroringKeys.contains($0.key)
      }
    let unlisted = entries.first { policyKeys?.contains($0.key) != true }
    let hasOperatorPolicy =
      plan.queues.contains { !$0.operatorPolicy.isEmpty }
      || imported.contains(where: \.isOperatorPolicy)
    if unlisted != nil || hasOperatorPolicy, let lack = refusal(of: .policies) { return lack }
    if hasOperatorPolicy, let lack = refusal(of: .operatorPolicies) { return lack }
    guard policyKeys != nil, let unlisted else { return nil }
    return PlanRefusal(
      "\(traits.name) does not implement the policy key \(unlisted.key)=\(unlisted.value)",
      remedy: "remove it from --policy or --definitions, or test RabbitMQ")
  }

  private func refusal(ofArgumentsIn plan: TestPlan) -> PlanRefusal? {
    let entries = plan.queues.flatMap(\.options.arguments.entries)
    guard let queueArguments, let entry = entries.first(where: { !queueArguments.contains($0.key) })
    else { return nil }
    return PlanRefusal(
      "\(traits.name) does not implement the queue argument \(entry.key)=\(entry.value)",
      remedy: "remove it, or test RabbitMQ")
  }

  private func refusal(ofExchangesIn plan: TestPlan) -> PlanRefusal? {
    let entries = plan.queues.flatMap {
      $0.options.arguments.entries + $0.policy.entries + $0.operatorPolicy.entries
    }
    let key = entries.map(\.key).first {
      $0.hasSuffix("dead-letter-exchange") || $0.hasPrefix("federation-")
    }
    return key.flatMap { refusal(of: .externalExchanges, subject: "\($0) ") }
  }

  private func refusal(ofDeliveryLimitsIn plan: TestPlan) -> PlanRefusal? {
    let limit = plan.queues.flatMap(\.declaredDeliveryLimits).first { $0 < 0 }
    let isBehaviour = plan.queues.contains { queue in
      queue.usage != nil && queue.declaredDeliveryLimits.contains { $0 < 0 }
    }
    return limit.flatMap { refusal(of: .negativeLimits, subject: "delivery-limit=\($0) ") }
      ?? (isBehaviour ? refusal(of: .unlimitedDeliveries) : nil)
  }

  /// The limits of the nodes that would stop the workload's clients before any fault does.
  private static func refusals(ofNodeLimitsIn plan: TestPlan) -> [PlanRefusal] {
    let limits = [
      ("max_message_size", "payload-max-bytes"), ("channel_max", "channels-per-connection"),
    ]
    let configuration = plan.cluster.configuration
    let entries = plan.allGroups.flatMap(\.workload.settings.entries)
    return limits.compactMap { key, parameter in
      let advanced = configuration.advanced.first { $0.application == "rabbit" && $0.key == key }
      let given = advanced?.term ?? configuration.settings.first { $0.key == key }?.value
      guard let limit = given.flatMap({ Int64($0) }), limit > 0,
        let entry = entries.first(where: { $0.name == parameter && $0.value > limit })
      else { return nil }
      return PlanRefusal(
        "\(key) is \(limit), but the workload's \(parameter) is \(entry.value)",
        remedy: "lower it with --set \(parameter)=\(limit)")
    }
  }
}

package import Features
package import Harness
package import Operations

extension ApplicationDefinitions.Policy {
  func covers(_ target: NamedPolicy.Target) -> Bool {
    NamedPolicy.Target.covered(by: applyTo)?.contains(target) == true
  }
}

extension ApplicationDefinitions.VirtualHost {
  /// The policies that the broker gets, the highest priority first.
  ///
  /// Only one policy applies to a queue, so each of the user's also gets the keys of the `template`
  /// queue. The template's own comes last, and matches every queue.
  package func policies(with template: QueuePlan, _ nodeName: (NodeID) -> String)
    -> [ApplicationDefinitions.Policy]
  {
    let whole = PlannedPolicy.policy(of: template, nodeName)
    var merged = policies
    for (index, policy) in policies.enumerated()
    where policy.covers(template.kind == .quorum ? .quorum : .classic) {
      var keys = policy.definition["ha-mode"] == nil ? whole : template.policy
      if policy.isOperatorPolicy { keys = template.operatorPolicy }
      merged[index].definition = policy.definition.overridden(by: keys)
    }
    for (definition, isOperatorPolicy) in [(whole, false), (template.operatorPolicy, true)] {
      merged.append(
        ApplicationDefinitions.Policy(
          name: PlannedPolicy.namePrefix + ApplicationPlan.templateName, pattern: "^",
          applyTo: "queues", isOperatorPolicy: isOperatorPolicy, definition: definition))
    }
    return merged.filter { !$0.definition.isEmpty }
  }
}

/// Tells what the policies of one virtual host make of a queue or an exchange.
package struct PolicyTable: Sendable {
  private var policies: [NamedPolicy] = []
  private var exchangePolicies: [NamedPolicy] = []
  private let release: BrokerRelease

  /// `ranked` has the highest priority first. `release` is nil for the embedded broker.
  package init(_ ranked: [ApplicationDefinitions.Policy], release: BrokerRelease?) {
    self.release = release ?? .assumed
    for (index, policy) in ranked.enumerated() {
      guard let pattern = try? PolicyPattern(policy.pattern) else { continue }
      let named = NamedPolicy(
        name: policy.name, isOperatorPolicy: policy.isOperatorPolicy, pattern: pattern,
        targets: NamedPolicy.Target.covered(by: policy.applyTo) ?? [], priority: Int64(-index),
        definition: policy.definition)
      policies.append(named)
      if ["all", "exchanges"].contains(policy.applyTo), !policy.isOperatorPolicy {
        exchangePolicies.append(named)
      }
    }
  }

  /// The effective policy merged with the arguments, whose keys lose their `x-`.
  package func settings(ofQueue name: String, isQuorum: Bool, arguments: QueueSettings)
    -> QueueSettings
  {
    let target: NamedPolicy.Target = isQuorum ? .quorum : .classic
    let matches = policies.matching(name, target)
    func chosen(ofOperator: Bool) -> QueueSettings {
      let candidates = matches.filter { $0.isOperatorPolicy == ofOperator }
      return PolicyChoice(among: candidates, for: target, on: release).definition
    }
    let setup = QueueSetup(
      arguments: arguments, policy: chosen(ofOperator: false),
      operatorPolicy: chosen(ofOperator: true))
    return setup.effectiveSettings(of: target, on: release)
  }

  package func alternateExchange(of exchange: String) -> String? {
    exchangePolicies.first { $0.pattern.matches(exchange) }?.definition["alternate-exchange"]?
      .string
  }
}

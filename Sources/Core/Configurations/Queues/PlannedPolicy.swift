package import Harness
package import Operations

/// The policy that a broker gets for one queue of a plan. `nodeName` is what the broker calls a
/// node.
package enum PlannedPolicy {
  /// Each queue has a policy of its own, named after the queue with this prefix.
  package static let namePrefix = "stoat "

  /// The keys that `definition` can set.
  package static let mirroringKeys = MirroringKeys.names.sorted()

  /// A regular expression that matches `name` and nothing else, except the queues that are
  /// churned with it as their template. The template of an application matches every queue.
  package static func pattern(of name: String) -> String {
    if name == ApplicationPlan.templateName { return "^" }
    let escaped = escaped(name)
    let churned =
      [QueueDescription.churnSuffix, QueueDescription.routingSuffix].contains(where: name.hasSuffix)
      ? #"(\.n[0-9]+\.[0-9]+)?"# : ""
    return "^\(escaped)\(churned)$"
  }

  static func escaped(_ name: String) -> String {
    let special = #"\.^$|()[]{}*+?-#"#.unicodeScalars
    return name.unicodeScalars.map { special.contains($0) ? "\\\($0)" : "\($0)" }.joined()
  }

  /// The whole policy of a queue: its own keys and, for a mirrored queue, those of its mirroring.
  package static func policy(of queue: QueuePlan, _ nodeName: (NodeID) -> String) -> QueueSettings {
    guard queue.kind == .mirrored else { return queue.policy }
    return queue.policy.overridden(by: definition(queue.mirroring, nodeName))
  }

  /// The mirroring as a question for the effective policy answers, in order of its keys.
  package static func words(_ mirroring: Mirroring, _ nodeName: (NodeID) -> String) -> String {
    words(of: definition(mirroring, nodeName))
  }

  /// The mirroring keys of a policy's definition, in the same form.
  package static func words(of definition: QueueSettings) -> String {
    let entries = definition.entries.filter { mirroringKeys.contains($0.key) }
    return "policy" + entries.map { " \($0.key)=\($0.value)" }.joined()
  }

  /// The policy keys for mirroring.
  package static func definition(
    _ mirroring: Mirroring, _ nodeName: (NodeID) -> String
  ) -> QueueSettings {
    var keys: QueueSettings = [
      "ha-mode": .string("all"), "ha-sync-mode": .string(mirroring.syncMode.rawValue),
      "ha-promote-on-failure": .string(mirroring.promoteOnFailure.rawValue),
    ]
    if let promotion = mirroring.promoteOnShutdown {
      keys["ha-promote-on-shutdown"] = .string(promotion.rawValue)
    }
    if !mirroring.named.isEmpty {
      keys["ha-mode"] = .string("nodes")
      keys["ha-params"] = .list(mirroring.named.map { QueueSettings.Value.string(nodeName($0)) })
    } else if mirroring.replicas > 0 {
      keys["ha-mode"] = .string("exactly")
      keys["ha-params"] = .integer(Int64(mirroring.replicas))
    }
    return keys
  }
}

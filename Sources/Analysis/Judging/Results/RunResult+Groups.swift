import Harness
package import Operations

extension EnvironmentSetting {
  /// One entry for each queue group of a plan.
  static func groups(of plan: TestPlan) -> [EnvironmentSetting] {
    plan.groups.map { EnvironmentSetting(name(ofGroup: $0.id), $0.summary) }
  }

  /// Names the user's queues for which the test queues of a group stand.
  package static func userQueues(_ names: String, ofGroup id: Int) -> EnvironmentSetting {
    EnvironmentSetting(name(ofUserQueues: id), names)
  }

  fileprivate static func name(ofUserQueues id: Int) -> String { "your queues in group \(id)" }

  fileprivate static func name(ofGroup id: Int) -> String { "queue group \(id)" }
}

extension RunResult {
  // These are words of results.json, which stores the clients' options only as lists of them.
  static let clientChoices = "client choices"
  static let failoverChoice = "failover to the next node"
  private static let failoverOfGroup = "failover"

  /// Whether the clients of a queue move to another node when their connection ends.
  package func failsOver(_ queue: QueueDescription) -> Bool {
    let group = EnvironmentSetting.name(ofGroup: GroupPlan.id(inQueueName: queue.name))
    let options = (setting(group) ?? setting(Self.clientChoices) ?? "").split(separator: ", ")
    return options.contains { $0 == Self.failoverChoice || $0 == Self.failoverOfGroup }
  }

  /// Such as `orders@shop and 4 more (mirrored)`; nil if the queue stands for none of the user's.
  package func userLabel(of queue: QueueDescription) -> String? {
    let id = GroupPlan.id(inQueueName: queue.name)
    guard id > 0, let names = setting(EnvironmentSetting.name(ofUserQueues: id)) else { return nil }
    // What follows the group is the type, and a suffix if the group has several queues of it.
    let role = queue.name.split(separator: ".").dropFirst(3).joined(separator: ".")
    let type = role.replacing(queue.kind.rawValue, with: queue.kind.displayName)
    return Readable.printable("\(names) (\(type))")
  }

  /// The group of a queue and its settings; nil in a run without groups.
  package func groupSettings(of queue: QueueDescription) -> String? {
    let id = GroupPlan.id(inQueueName: queue.name)
    return setting(EnvironmentSetting.name(ofGroup: id)).map {
      "group \(id): \(Readable.printable($0))"
    }
  }
}

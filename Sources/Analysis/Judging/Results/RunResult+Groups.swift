import Harness
package import Operations

extension EnvironmentSetting {
  /// One entry for each queue group of a plan.
  static func groups(of plan: TestPlan) -> [EnvironmentSetting] {
    plan.groups.map { EnvironmentSetting(name(ofGroup: $0.id), $0.summary) }
  }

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

  /// The group of a queue and its settings; nil in a run without groups.
  package func groupSettings(of queue: QueueDescription) -> String? {
    let id = GroupPlan.id(inQueueName: queue.name)
    return setting(EnvironmentSetting.name(ofGroup: id)).map {
      "group \(id): \(Readable.printable($0))"
    }
  }
}

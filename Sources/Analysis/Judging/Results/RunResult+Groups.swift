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
  /// The group of a queue and its settings; nil in a run without groups.
  package func groupSettings(of queue: QueueDescription) -> String? {
    let id = GroupPlan.id(inQueueName: queue.name)
    return setting(EnvironmentSetting.name(ofGroup: id)).map {
      "group \(id): \(Readable.printable($0))"
    }
  }
}

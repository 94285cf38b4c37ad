import Harness
import Operations

extension RunJudgement {
  /// Applies each group's own minimum of confirmed messages; the checkers know only the lowest.
  ///
  /// Plans with optional steps, bursts or simulator settings have sparse traffic by design, and
  /// keep the lowest minimum.
  mutating func requireGroupMinimums(of plan: TestPlan) {
    guard !plan.groups.isEmpty, !plan.schedule.hasOptionalSteps, plan.simulator == nil else {
      return
    }
    let deadLetterQueues = plan.queues.compactMap(\.options.deadLetters)
    for place in queues.indices {
      let id = queues[place].description.id
      let group = plan.group(of: id)
      guard group.traffic.bursts == nil, !deadLetterQueues.contains(id),
        let confirmed = queues[place].steadyConfirms, confirmed < group.minimumConfirmed
      else { continue }
      let reason =
        "\(Readable.counted(confirmed, "message")) confirmed, and group \(group.id) requires at "
        + "least \(group.minimumConfirmed)"
      for index in queues[place].findings.indices
      where queues[place].findings[index].judgement == .held {
        queues[place].findings[index].judgement = .notExercised(reason)
      }
    }
  }
}

extension QueueResult {
  /// The confirms of the queue itself, without those of churned and bound queues.
  fileprivate var steadyConfirms: Int? {
    finding(.atLeastOnce)?.exercises.first?.count ?? count(.confirmed)
  }
}

import Checkers
import Environment
import Harness
import Operations

extension RunJudgement {
  /// Records for each rule that the plan aims at whether its situation was reached. That does not
  /// affect the verdict.
  mutating func recordExercises(of aims: [ReplicationRule], in traces: TraceEvidence?) {
    if aims.isEmpty { return }
    let reached = queues.map { situations(of: $0, in: traces) }
    let lack: String? =
      if traces == nil {
        "there are no traces, which need RabbitMQ 3.13 or later"
      } else {
        queues.contains(where: \.hasIncompleteTraces) ? "the traces are incomplete" : nil
      }
    timeline.exercises = ReplicationRule.allCases.compactMap { rule in
      let evidence = reached.compactMap { $0[rule] }
      if evidence.isEmpty, !aims.contains(rule) { return nil }
      let reason = (rule.queueType == .quorum ? lack : nil) ?? "no queue reached the situation"
      return RuleExercise(rule, queues: evidence.count, detail: evidence.first ?? reason)
    }
  }

  /// Mirrors have no traces, but crash when they notice that they differ from their leader. A run
  /// that aims at their rules therefore fails on a crash of theirs that no fault explains. A crash
  /// whose report does not name its queue fails all mirrored queues.
  mutating func claimIntactMirrors(for aims: [ReplicationRule]) {
    guard aims.contains(where: { $0.queueType == .mirrored }), hostFailure == nil else { return }
    let mirrored = queues.indices.filter { queues[$0].kind == .mirrored }
    for record in timeline.unexplainedCrashRecords where record.crash?.site(in: .mirrored) != nil {
      let owner = mirrored.first {
        record.event.detail.hasSuffix(" of queue " + queues[$0].description.name)
      }
      for index in owner.map({ [$0] }) ?? mirrored where !queues[index].concerns(.cleanLogs) {
        queues[index].claimed.append(.cleanLogs)
      }
    }
  }

  private func situations(of queue: QueueResult, in traces: TraceEvidence?) -> [ReplicationRule:
    String]
  {
    if queue.kind == .mirrored { return promotions(of: queue) }
    if queue.hasIncompleteTraces { return [:] }
    var found = traces?.situations(of: queue.description.name) ?? [:]
    if queue.count(.redelivered) ?? 0 == 0 { found[.lostConsumer] = nil }
    // After a kill, the kernel still writes what was not synced.
    let faults = timeline.faults.filter { $0.event.stage == .proved }.map(\.event.name)
    if !faults.contains(FaultKind.powerLoss.rawValue) { found[.durableCommit] = nil }
    return found
  }

  /// A mirror flags every message that it has, so flagged first deliveries show a backlog.
  private func promotions(of queue: QueueResult) -> [ReplicationRule: String] {
    let leaders = timeline.brokerEvents.filter {
      $0.event.kind == .leader && $0.event.queue == queue.description.id
    }
    let backlog = queue.count(.flaggedFirstDeliveries) ?? 0
    var found: [ReplicationRule: String] = [:]
    for (old, new) in zip(leaders, leaders.dropFirst()) where backlog > 0 {
      guard let before = old.event.node, let node = new.event.node, node != before else { continue }
      found[.mirrorPromotion] =
        "\(node) took over from \(before); mirrors delivered \(backlog) waiting messages"
      let hasRejoined = timeline.faults.contains {
        $0.at < new.at && $0.event.stage == .proved && $0.event.nodes.contains(node)
          && FaultKind(rawValue: $0.event.name)?.startsNode == true
      }
      if hasRejoined {
        found[.mirrorSync] = "\(node) restarted, and later took over from \(before)"
      }
    }
    return found
  }
}

extension QueueResult {
  /// Such a queue cannot tell whether a rule held, so it has not exercised any.
  fileprivate var hasIncompleteTraces: Bool {
    switch finding(.stateMachineSafety)?.judgement {
    case .unknown?, .notExercised?: true
    default: false
    }
  }
}

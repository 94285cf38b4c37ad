import Environment
import Harness
import Judging
import Operations

/// One queue can stall because another does.
extension BugEvidence {
  /// The names of the stalled queues that can account for all stalls of this one.
  func queues(stalling name: String) -> [String] {
    guard let source = plan.queues.first(where: { $0.name == name }),
      !hidesLoss(in: [name]), !hasTracedLoss(in: [name])
    else { return [] }
    return plan.queues.filter { holdsDeadLetters(of: source, $0) || holdsConfirms(of: source, $0) }
      .map(\.name)
  }

  /// A queue keeps its dead letters while their queue is full.
  private func holdsDeadLetters(of source: QueuePlan, _ other: QueuePlan) -> Bool {
    source.options.deadLetters == other.id && other.dropPolicy.rejectsPublishes
      && states.has(.onlyDeadLetters, in: source.id)
      && Self.canFollow(stalls(of: source), from: stalls(of: other))
  }

  /// Whether none of these stalls had ended before the first of its possible causes.
  static func canFollow(_ stalls: [Witness], from causes: [Witness]) -> Bool {
    causes.map(\.from).min().map { first in stalls.allSatisfy { first <= $0.to } } == true
  }

  /// A message that is routed to several queues is confirmed only when each has it.
  private func holdsConfirms(of source: QueuePlan, _ other: QueuePlan) -> Bool {
    let bound = plan.queues.filter { plan.source(ofDeadLetters: $0.id) == nil }
    guard source.id != other.id, [source, other].allSatisfy(bound.contains),
      source.usage?.behaviours.contains(where: { $0.name == "fan-out" }) == true,
      plan.group(of: source.id) == plan.group(of: other.id),
      result(of: source)?.violates(.eventualDrain) == false
    else { return false }
    let (own, others) = (stalls(of: source), stalls(of: other))
    return !own.isEmpty
      && own.allSatisfy { stall in
        stall.symptom == .noConfirms
          && others.contains {
            $0.symptom == .noConfirms && $0.from <= stall.to && stall.from <= $0.to
          }
      }
  }

  private func result(of queue: QueuePlan) -> QueueResult? {
    run.queues.first { $0.description.id == queue.id }
  }

  private func stalls(of queue: QueuePlan) -> [Witness] {
    result(of: queue)?.finding(.progress)?.witnesses ?? []
  }
}

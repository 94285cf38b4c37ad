import Environment
import Harness
import Operations
import Record

/// When the limits of a queue were in force, given the changes of its policy; instants in
/// nanoseconds.
struct LimitPeriods {
  /// By how much a limit may have been higher than planned.
  let factor: Int
  private var possible: [ClosedRange<Int64>] = []
  private var certain: [ClosedRange<Int64>] = []

  init(of queue: UsedQueue) {
    let changes = queue.recorded.operations.filter {
      [.setPolicy, .changePolicy, .removePolicy].contains($0.action) && $0.stage != .fail
    }
    factor = changes.contains { $0.action == .changePolicy } ? QueuePlan.changedLimitFactor : 1
    var (possibleFrom, certainFrom): (Int64?, Int64?) = (.min, .min)
    for (number, change) in changes.enumerated() {
      let applied = change.stage == .ok ? change.endedAt + QueuePlan.policyLag.nanoseconds : .max
      let next = changes.indices.contains(number + 1) ? changes[number + 1].invokedAt : .max
      // A disturbance may keep a change from the queue until the next one.
      let isApplied = applied < next && queue.isCalm(from: change.invokedAt, to: applied)
      guard change.action == .removePolicy else {
        possibleFrom = possibleFrom ?? change.invokedAt
        if isApplied { certainFrom = certainFrom ?? applied }
        continue
      }
      if let from = certainFrom.take() { certain.append(from...change.invokedAt) }
      if isApplied, let from = possibleFrom.take() { possible.append(from...applied) }
    }
    if let possibleFrom { possible.append(possibleFrom...Int64.max) }
    if let certainFrom { certain.append(certainFrom...Int64.max) }
  }

  /// Whether the limits may have been in force at some time in a period.
  func mayApply(from start: Int64, to end: Int64) -> Bool {
    possible.contains { $0.lowerBound <= end && start <= $0.upperBound }
  }

  /// Whether they were in force throughout it.
  func apply(from start: Int64, to end: Int64) -> Bool {
    certain.contains { $0.lowerBound <= start && end <= $0.upperBound }
  }
}

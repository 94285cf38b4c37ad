import Environment
import Harness

/// The deadline of a drain, which moves while the backlog of some queue shrinks.
struct DrainDeadline {
  private(set) var deadline: Deadline
  private let start: Instant
  private let planned: Duration
  private let processingTime: Duration
  private var backlogs: [Int?] = []

  init(_ plan: TestPlan, from start: Instant) {
    self.start = start
    let liveness = LivenessPlan(plan)
    planned = max(plan.deadlines.drain, liveness.deadLetterRetryDeadline)
    processingTime = liveness.processingTime
    deadline = Deadline(after: planned, from: start)
  }

  /// Takes the number of messages in each queue; nil where no node could count them.
  mutating func observe(_ counts: [Int?], at now: Instant) {
    let hasShrunk = zip(backlogs, counts).contains { ($1 ?? .max) < ($0 ?? 0) }
    backlogs = counts
    guard hasShrunk else { return }
    // Longer than the checker's pause, so that it can tell a drain that then gets stuck.
    let length = now - start + processingTime
    let wanted = length + LivenessPlan.drainPause(after: length) * 2
    deadline = Deadline(
      after: min(max(planned, wanted), planned * LivenessPlan.drainExtension), from: start)
  }
}

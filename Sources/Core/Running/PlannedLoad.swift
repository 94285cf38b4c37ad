import ClientLogic
import Environment
import Harness
import Operations
import SystemControl

/// Waits for the part of the load that the plan asks for, before any extension.
struct PlannedLoad {
  let plan: TestPlan
  let pool: any ClientPool
  let application: (any ApplicationPool)?
  let clients: [ClientDescription]
  let faults: FaultState
  let traffic: TrafficWatch
  let clock: any RunClock

  /// Waits for the planned load, or for the tail after the last step has been verified.
  func awaitLoad() async throws {
    let start = clock.now()
    var end: Deadline { Deadline(after: plan.load + faults.current.lateness, from: start) }
    guard let tail = plan.tail else {
      try await runLoad(for: plan.load)
      while hasOverdueStep || end.remaining(at: clock.now()) > .zero, !shouldEndEarly {
        try await clock.sleep(for: .milliseconds(100))
      }
      return
    }
    guard plan.schedule.hasTriggers else {
      // Each step has a deadline for its verification.
      while !traffic.isScheduleDone, !shouldEndEarly {
        try await clock.sleep(for: .milliseconds(100))
      }
      return try await runLoad(for: max(tail, end.remaining(at: clock.now())))
    }
    while !traffic.isScheduleDone, hasOverdueStep || !end.hasPassed(at: clock.now()),
      !shouldEndEarly
    {
      try await clock.sleep(for: .milliseconds(100))
    }
    try await runLoad(for: min(tail, end.remaining(at: clock.now())))
    if !shouldEndEarly { try await awaitConfirms(until: end) }
  }

  /// Whether a step that was planned during the load has not happened yet.
  private var hasOverdueStep: Bool {
    let state = faults.current
    return plan.schedule.steps.contains {
      $0.trigger.latest < plan.load && state[$0.id]?.lateness == nil
    }
  }

  private func runLoad(for time: Duration) async throws {
    if application == nil { return try await clock.sleep(for: time) }
    let end = Deadline(after: time, from: clock.now())
    while !end.hasPassed(at: clock.now()), !shouldEndEarly {
      try await clock.sleep(for: min(.milliseconds(100), end.remaining(at: clock.now())))
    }
  }

  /// An application that cannot be tested ends the load as soon as no fault is in force.
  var shouldEndEarly: Bool { application?.lacksFeature == true && faults.current.isQuiet }

  /// Keeps the clients running until the cluster is repaired and every queue with publishers has
  /// the minimum of confirms. What is missing at a deadline shows in the verdict.
  func awaitRepairAndConfirms() async throws {
    let repaired = Deadline(after: plan.cluster.bootDeadline, from: clock.now())
    while !traffic.isScheduleDone, !repaired.hasPassed(at: clock.now()) {
      try await clock.sleep(for: RunExecutor.pollInterval)
    }
    try await awaitConfirms(
      until: Deadline(after: LivenessPlan(plan).progressDeadline, from: clock.now()))
  }

  private func awaitConfirms(until deadline: Deadline) async throws {
    let published = clients.filter { $0.role == .publisher }.map { Int($0.queue.rawValue) }
    let minimum = plan.criteria.minimumConfirmed
    while !deadline.hasPassed(at: clock.now()) {
      let queues = try await pool.snapshot().progress.queues
      if published.allSatisfy({ queues[$0].confirmed >= minimum }) { return }
      try await clock.sleep(for: RunExecutor.pollInterval)
    }
  }
}

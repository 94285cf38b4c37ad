import ClientLogic
import Environment
import Harness
import Operations
import SystemControl

/// Waits until the nodes count no message in any queue, twice in a row, in a healthy cluster. A
/// drain that has stopped making progress ends before its deadline.
struct InspectedDrain {
  let system: any QueueInspection
  let plan: TestPlan
  let pool: any ClientPool
  let clock: any RunClock
  let recovery: RecoveryWatch
  let lost: LostNodes
  let tellWaiting: (String, Deadline) -> Void
  let lookAtCluster: @Sendable () async -> ClusterHealth

  func run() async throws {
    let queues = plan.queueDescriptions
    var limit = DrainDeadline(plan, from: clock.now())
    // What the poll before found, if the cluster was healthy then.
    var last: Emptiness?
    var stall = DrainStall(recovery)
    while true {
      let health = await lookAtCluster()
      var emptiness = await Emptiness.ask(system, queues: queues, without: lost.all)
      for node in plan.nodes where system.statisticsDelay != nil {
        emptiness.refresh(
          with: try await pool.count(queues, on: node, within: .seconds(5)), from: node)
      }
      var laggards: [QueueID: String] = [:]
      for stream in queues where stream.isStream {
        let all = try await pool.snapshot().holdings[Int(stream.id.rawValue)].laggards
        let awaited = emptiness.countUnread(of: stream.id, all).prefix(5).map(\.text)
        if !awaited.isEmpty {
          laggards[stream.id] = (awaited + health.complaints).joined(separator: "; ")
        }
      }
      // Replacing a corrupted node deletes its classic queues.
      if plan.schedule.steps.contains(where: { $0.fault.kind == .corruptFile }) {
        emptiness.abandonDeletedQueues()
      }
      if health.isWell, emptiness.allProved, last?.allProved == true {
        return conclude(emptiness, before: last, health)
      }
      limit.observe(emptiness.backlogs, at: clock.now())
      let deadline = limit.deadline
      let diagnosis = stall.observe(emptiness, health, at: clock.now())
      if diagnosis != nil || deadline.hasPassed(at: clock.now()) {
        return conclude(emptiness, before: last, health, diagnosis: diagnosis, laggards: laggards)
      }
      last = health.isWell ? emptiness : nil
      if let queue = queues.first(where: { !emptiness.isVerified($0.id) }) {
        let found = laggards[queue.id] ?? emptiness.event(for: queue.id, health, before: nil).detail
        tellWaiting("\(queue.title) is not empty yet: \(found)", deadline)
      } else if !health.isWell {
        tellWaiting(health.complaints.joined(separator: "; "), deadline)
      }
      try await clock.sleep(for: system.statisticsDelay ?? RunExecutor.pollInterval)
    }
  }

  /// Records for each queue that it is empty, or what stood in the way.
  private func conclude(
    _ emptiness: Emptiness, before: Emptiness?, _ health: ClusterHealth, diagnosis: String? = nil,
    laggards: [QueueID: String] = [:]
  ) {

    for queue in plan.queueDescriptions {
      var event = emptiness.event(for: queue.id, health, before: before)

      event.detail = laggards[queue.id] ?? event.detail
      if queue.isStream, event.kind == .drained { event.detail = "all readers reached the end" }
      if let diagnosis, event.kind == .undrained { event.detail += "; " + diagnosis }
      pool.observe(.broker(event))
    }
  }
}

extension System {
  /// Nil if its counts are current.
  var statisticsDelay: Duration? { (self as? any DelayedInspection).map { $0.statisticsDelay } }
}

import Environment
import Harness
import Operations
import SystemControl

/// Records the milestones that steps wait for, and the elections that start bursts.
struct MilestoneRecorder: Sendable {
  private let system: any MilestoneWatch
  private let queues: [QueuePlan]
  private let awaited: [Milestone]
  /// The latest deadline of a step, from the start of the load.
  private let bound: Duration
  private let recordsElections: Bool
  /// Tells which later occurrences are awaited; nil if only first ones can be.
  private let triggers: Triggers?

  /// Nil if no milestone is needed, or the system reports none.
  init?(_ schedule: FaultSchedule, for injector: FaultInjector) {
    let awaited = schedule.steps.compactMap(\.trigger.milestone)
    var latest = Duration.zero
    for step in schedule.steps {
      guard case .on(let event, _, let bound) = step.trigger, event.nodeEvent != nil else {
        continue
      }
      latest = max(latest, bound)
    }
    let awaitsOperation = schedule.steps.contains { $0.trigger.occasion?.operation != nil }
    guard !awaited.isEmpty || awaitsOperation || injector.recordsElections,
      let watch = injector.cluster.system as? any MilestoneWatch
    else { return nil }
    if injector.recordsElections { latest = schedule.latestStart + ScheduleRepair.delay }
    recordsElections = injector.recordsElections
    triggers =
      awaitsOperation || schedule.steps.contains(where: { $0.armedFrom != nil })
      ? injector.triggers : nil
    self.system = watch
    self.queues = injector.cluster.queues.filter { $0.kind == .quorum }
    self.awaited = awaited
    bound = latest
  }

  /// Watches all nodes until every milestone has occurred or no step waits any longer.
  func run(from start: Instant, clock: any RunClock, report: @Sendable (Event) -> Void) async {
    let (events, sink) = AsyncStream.makeStream(of: BrokerEvent.self)
    await withDiscardingTaskGroup { group in
      for node in system.nodes {
        group.addTask {
          await system.watchMilestones(of: node, queues: queues.map(\.name)) { reached in
            if let operation = reached.occasion.operation {
              triggers?.observe(operation, on: node)
            }
            guard case .milestone(let milestone) = reached.occasion else { return }
            let queue = queues.first { $0.name == reached.queue }
            sink.yield(BrokerEvent(kind: milestone.eventKind, node: node, queue: queue?.id))
          }
        }
      }
      group.addTask {
        try? await clock.sleep(until: start + bound)
        sink.finish()
      }
      var missing = awaited.map(\.eventKind)
      for await event in events {
        let isAwaited = triggers?.isAwaited(event.kind) ?? missing.contains(event.kind)
        guard isAwaited || (recordsElections && event.kind == .electionWon) else { continue }
        report(.broker(event))
        missing.removeAll { $0 == event.kind }
        if missing.isEmpty, triggers == nil, !recordsElections { break }
      }
      group.cancelAll()
    }
  }
}

package import Environment
package import Operations

/// Tells when one publisher is in a burst.
package struct BurstTimer: Sendable {
  /// How long a publisher makes up for missing confirms after the load or a fault event.
  private static let catchUp = Duration.seconds(2)

  private let bursts: Bursts
  private let queue: QueueID
  /// The times of the timed steps, from the start of the load, in ascending order.
  private let stepTimes: [Duration]
  private let load: Duration
  private let minimumConfirmed: Int
  private var burstEnd = Instant.zero
  private var lastFault = Instant.zero

  /// Nil if the publishers of this queue always keep their own pace.
  package init?(of queue: QueueID, in plan: TestPlan) {
    let chosen = plan.group(of: queue).traffic.bursts
    let catchesUp = plan.schedule.hasOptionalSteps
    guard chosen != nil || catchesUp else { return nil }
    bursts = chosen ?? Bursts(before: .zero, after: .zero)
    self.queue = queue
    var times: [Duration] = []
    for step in plan.schedule.steps {
      if case .at(let time) = step.trigger { times.append(time) }
    }
    stepTimes = bursts.before > .zero ? times.sorted() : []
    load = plan.load
    minimumConfirmed = catchesUp ? plan.criteria.minimumConfirmed : 0
  }

  /// Takes a fault or broker event, and returns whether it may have started a burst.
  package mutating func observe(_ event: Event, at now: Instant) -> Bool {
    switch event {
    case .fault(let fault) where fault.stage != .skipped:
      lastFault = now
      if fault.stage == .began { burstEnd = now + bursts.after }
      return true
    case .broker(let broker) where broker.kind == .leader || broker.kind == .electionWon:
      guard broker.queue == queue else { return false }
      burstEnd = now + bursts.after
      return true
    default: return false
    }
  }

  /// The time between publishes now; nil outside a burst.
  package func interval(at now: Instant, loadBegan: Instant, confirmed: Int) -> Duration? {
    if now < burstEnd { return bursts.interval }
    let elapsed = now - loadBegan
    if let next = stepTimes.first(where: { $0 >= elapsed }), next - elapsed <= bursts.before {
      return bursts.interval
    }
    guard confirmed < minimumConfirmed, elapsed >= load else { return nil }
    return now < max(loadBegan + load, lastFault) + Self.catchUp ? bursts.interval : nil
  }

  /// The next start of a burst that no event announces.
  package func nextStart(after now: Instant, loadBegan: Instant) -> Instant? {
    let elapsed = now - loadBegan
    if let next = stepTimes.first(where: { $0 - bursts.before > elapsed }) {
      return loadBegan + (next - bursts.before)
    }
    return minimumConfirmed > 0 && elapsed < load ? loadBegan + load : nil
  }
}

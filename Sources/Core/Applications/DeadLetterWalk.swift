import Environment
import Harness
import Operations
import Record

/// Follows a message from queue to queue, by what consumers saw of it and by its dead-letter route.
struct DeadLetterWalk {
  /// A message's time in one queue.
  struct Stay {
    let queue: QueueID
    /// A delivery before this time belongs to an earlier stay.
    let since: Instant
    /// The earliest time at which it can have entered.
    let enteredAt: Instant
    /// The queues through which it is assumed to have passed since it was last seen.
    var unseenPath: [QueueID] = []
    var isFirst = false
    var followsDiscard = false
    /// Whether it was dead-lettered at most once during a failure, since it was last seen.
    var mayNotHaveArrived = false
  }

  /// Where a message ended.
  enum End {
    /// Every copy was acked.
    case consumed
    /// The application's own settings removed it.
    case dropped(ApplicationFinding.Kind, Exemption, from: QueueID, String)
    case unknown(String)
    /// It should have been in this queue.
    case missing(Stay)

    var isConsumed: Bool { if case .consumed = self { true } else { false } }
    var isDropped: Bool { if case .dropped = self { true } else { false } }
  }

  private enum Departure {
    case discard, expiry, deliveryLimit
    /// A length limit may have dropped it, or a later delivery shows that it left.
    case other
  }

  /// That of RabbitMQ 4, which a queue may get during a migration.
  private static let defaultDeliveryLimit = 20

  private let history: MessageTrails
  private let policies: [DropPolicy]
  private let liveness: LivenessPlan
  /// By queue: what can lose its dead letters, and its transient messages. Empty before rules 4.
  private var hazards: [QueueID: (letters: FaultEffects, memory: FaultEffects)] = [:]
  /// By queue, in the order of publishing: the earliest delivery of that message or a later one.
  private var overtakings: [QueueID: [(publishedAt: Instant, deliveredAt: Instant)]] = [:]

  init(_ history: MessageTrails, plan: TestPlan) {
    if let faults = history.faults(under: plan) {
      let effects = faults.effects
      for queue in history.header.queues {
        hazards[queue.id] = (
          effects.only(Exemption.deadLetterHandover.causes, in: faults.scope(of: queue)),
          effects.only(Exemption.transientMessages.causes, in: faults.scope(of: queue, from: []))
        )
      }
    }
    self.history = history
    policies = plan.queues.map(\.dropPolicy)
    liveness = LivenessPlan(plan)
  }

  func policy(of queue: QueueID) -> DropPolicy {
    policies.dropFirst(Int(queue.rawValue)).first ?? DropPolicy()
  }

  func hops(of trail: MessageTrail) -> [ApplicationRecord.Hop] {
    history.record.routes.dropFirst(Int(trail.facts?.route ?? .max)).first ?? []
  }

  static func firstStay(of trail: MessageTrail) -> Stay {
    Stay(queue: trail.queue, since: trail.publishedAt, enteredAt: trail.publishedAt, isFirst: true)
  }

  /// A dead letter loses its own TTL.
  func timeToLive(of trail: MessageTrail, in stay: Stay) -> Duration {
    let own = stay.isFirst ? trail.facts?.expiration ?? .max : .max
    return min(policy(of: stay.queue).messageTTL ?? .milliseconds(own), .milliseconds(own))
  }

  func mayOverflow(_ queue: QueueID) -> Bool {
    let policy = policy(of: queue)
    let bytes = history.record.migration?.publishedBytes ?? .max
    let canFill =
      policy.maxLengthBytes.map { bytes > $0 } == true
      || history.trails.count > policy.maxLength ?? .max
    return policy.dropsHead && canFill
  }

  mutating func end(of trail: MessageTrail) -> End {
    if trail.first.isAcked { return .consumed }
    let isChain = hops(of: trail).allSatisfy { $0.targets.count <= 1 }
    if trail.ackedReceipt != nil, isChain { return .consumed }
    return follow(trail, Self.firstStay(of: trail))
  }

  private mutating func follow(_ trail: MessageTrail, _ entered: Stay) -> End {
    var stay = entered
    let (visit, queue) = (trail[stay.queue], stay.queue)
    if visit.isAcked { return .consumed }
    let isSeen = visit.state != .unseen && visit.deliveredAt >= stay.since
    if isSeen {
      stay.unseenPath = []
      stay.mayNotHaveArrived = false
      stay.followsDiscard = false
    }
    if isSeen, visit.state == .discarded {
      return leave(trail, stay, by: .discard, at: visit.settledAt + .nanoseconds(1))
    }
    guard let drainedAt = history.drainedAt[queue],
      history.purgedAt[queue] ?? .zero <= trail.publishedAt
    else { return .missing(stay) }
    if stay.unseenPath.contains(queue) {
      if stay.followsDiscard { return .missing(stay) }
      let text =
        "came back to \(history.name(of: queue)) without a rejection, so RabbitMQ dropped it"
      return .dropped(.deadLetterUnroutable, .unroutedDeadLetter, from: queue, text)
    }
    if isSeen, visit.deliveries > policy(of: queue).deliveryLimit ?? .max {
      return leave(trail, stay, by: .deliveryLimit, at: visit.deliveredAt)
    }
    let expiry = stay.enteredAt + timeToLive(of: trail, in: stay)
    if expiry <= drainedAt {
      let end = leave(trail, stay, by: .expiry, at: expiry)
      // Later messages were delivered while it should have been waiting before them.
      if case .dropped = end, stay.isFirst, !trail.wasSeen, wasOvertaken(trail, before: expiry) {
        return .missing(stay)
      }
      return end
    }
    let isSeenLater = trail.later.contains { $0.queue != queue && $0.deliveredAt >= stay.since }
    let isShovelled = hops(of: trail).contains { $0.queue == queue && $0.isShovel }
    guard mayOverflow(queue) || (isSeenLater && stay.isFirst) || isShovelled else {
      return .missing(stay)
    }
    return leave(trail, stay, by: .other, at: stay.enteredAt)
  }

  /// Why a message reached a dead-letter queue instead of its own consumers, which neither rejected
  /// it nor used up its delivery limit; nil if it did not.
  func diversion(of trail: MessageTrail) -> (kind: ApplicationFinding.Kind, text: String)? {
    guard !trail.first.isAcked, !trail.wasDiscarded,
      trail.first.deliveries <= policy(of: trail.queue).deliveryLimit ?? Self.defaultDeliveryLimit,
      history.uses[trail.queue]?.consumers.isEmpty == false, let later = trail.later.first,
      !hops(of: trail).contains(where: { $0.queue == trail.queue && $0.isShovel })
    else { return nil }
    let ttl = timeToLive(of: trail, in: Self.firstStay(of: trail))
    let target = history.name(of: later.queue)
    return trail.publishedAt + ttl <= later.deliveredAt
      ? (.expired, "waited for over \(ttl.written), and was dead-lettered to \(target)")
      : (.droppedAtLimit, "was dead-lettered to \(target), although no consumer rejected it")
  }

  private mutating func leave(
    _ trail: MessageTrail, _ stay: Stay, by departure: Departure, at time: Instant
  ) -> End {
    let name = history.name(of: stay.queue)
    if trail.facts?.route == PublishFacts.unknownRoute {
      return .unknown("may have been dead-lettered from \(name), by keys that Stoat cannot follow")
    }
    guard let hop = hops(of: trail).first(where: { $0.queue == stay.queue }) else {
      return drop(trail, stay, by: departure)
    }
    if let doubt = hop.doubt {
      return .unknown("may have been dead-lettered from \(name): \(doubt)")
    }
    // A message with its own TTL expires only once it is at the head of its queue.
    let isTimed = departure != .other && (departure != .expiry || trail.facts?.expiration == .max)
    let latest = isTimed ? time : max(time, history.stoppedAt)
    // Only at-least-once dead-lettering keeps trying until a queue appears.
    let isTooEarly = hop.targets.allSatisfy {
      !hop.isAtLeastOnce && history.record.declaredAt.time(of: $0) > latest + .seconds(1)
    }
    if isTooEarly {
      if departure == .other || stay.mayNotHaveArrived { return .missing(stay) }
      let text = "was dead-lettered from \(name), whose dead-letter exchange led to no queue"
      return .dropped(.deadLetterUnroutable, .unroutedDeadLetter, from: stay.queue, text)
    }
    // Each delivery belongs to one stay, which also ends the walk through a cycle.
    let since =
      departure == .discard
      ? time : max(stay.since, trail[stay.queue].deliveredAt + .nanoseconds(1))
    var worst = End.consumed
    for target in hop.targets {
      var next = Stay(
        queue: target, since: since, enteredAt: time)
      next.unseenPath = departure == .discard ? [] : stay.unseenPath + [stay.queue]
      next.followsDiscard = stay.followsDiscard || departure == .discard
      next.mayNotHaveArrived =
        stay.mayNotHaveArrived
        || (!hop.isAtLeastOnce && hadFailure(of: [stay.queue, target], from: time, to: latest))
      let end = follow(trail, next)
      if case .consumed = end { continue }
      let isUnseen = trail[target].state == .unseen
      if isUnseen, !hop.isAtLeastOnce, history.record.boundAt.time(of: target) > time {
        worst = .unknown("may have been dead-lettered before \(history.name(of: target)) was bound")
      } else if hop.isAtLeastOnce, history.drainedAt[stay.queue] == nil {
        worst = .unknown("may still be in \(name), which was not confirmed empty")
      } else {
        return end
      }
    }
    return worst
  }

  /// The end in a queue without a dead-letter exchange.
  private func drop(_ trail: MessageTrail, _ stay: Stay, by departure: Departure) -> End {
    if stay.mayNotHaveArrived { return .missing(stay) }
    let (queue, visit) = (stay.queue, trail[stay.queue])
    let place = "\(history.name(of: queue)), which has no dead-letter exchange"
    switch departure {
    case .discard:
      let text = "was rejected at \(visit.settledAt.inSeconds) from \(place)"
      return .dropped(.discarded, .discarded, from: queue, text)
    case .expiry:
      let text = "waited for over \(timeToLive(of: trail, in: stay).written) in \(place)"
      return .dropped(.expired, .messageTTL, from: queue, text)
    case .deliveryLimit:
      let text = "was delivered \(visit.deliveries) times from \(place)"
      return .dropped(.deliveryLimit, .deliveryLimit, from: queue, text)
    case .other: return .missing(stay)
    }
  }

  /// Whether a queue can have lost its transient messages since an instant; nil before rules 4.
  func mayLoseMemory(of queue: QueueID, since instant: Instant) -> Bool? {
    hazards[queue]?.memory.occur(from: instant)
  }

  /// Whether a node or a process of these queues can have been down or cut off, or not yet
  /// recovered, at some such time.
  private func hadFailure(of queues: [QueueID], from start: Instant, to end: Instant) -> Bool {
    guard hazards.isEmpty else {
      let arrival = end + max(FaultEffects.transit, liveness.cluster.netTick * 2)
      return queues.contains { hazards[$0]?.letters.occur(from: start, to: arrival) == true }
    }
    func overlaps(_ first: Instant, _ last: Instant) -> Bool {
      first <= end + liveness.cluster.netTick * 2 && start <= last + liveness.progressDeadline
    }
    if let first = history.nodeFailures.first, overlaps(first.at, history.lastNodeChange) {
      return true
    }
    let kinds = history.header.queues.filter { queues.contains($0.id) }.map(\.kind)
    return history.processKills.contains { kinds.contains($0.kind) && overlaps($0.at, $0.at) }
  }

  private mutating func wasOvertaken(_ trail: MessageTrail, before expiry: Instant) -> Bool {
    if overtakings[trail.queue] == nil {
      var earliest = Instant(nanoseconds: .max)
      var times: [(Instant, Instant)] = []
      for other in history.trails.reversed() where other.queue == trail.queue {
        if other.first.state != .unseen { earliest = min(earliest, other.first.deliveredAt) }
        times.append((other.publishedAt, earliest))
      }
      overtakings[trail.queue] = times.reversed()
    }
    let times = overtakings[trail.queue] ?? []
    var (low, high) = (0, times.count)
    while low < high {
      let middle = (low + high) / 2
      if times[middle].publishedAt > trail.completedAt { high = middle } else { low = middle + 1 }
    }
    return low < times.count && times[low].deliveredAt < expiry
  }
}

extension [Instant] {
  fileprivate func time(of queue: QueueID) -> Instant {
    dropFirst(Int(queue.rawValue)).first ?? .zero
  }
}

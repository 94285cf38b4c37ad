import Environment

/// The queues that live on this node, in one list per way of hosting them.
///
/// Code that treats all queues alike uses `queue(_:)` and the totals. Code that differs by type
/// switches over `location(of:)` and changes the queue in place.
struct HostedQueues: Sendable {
  /// A list and an index into it, valid until a queue is added or removed.
  enum Location: Sendable {
    case home(Int)
    case replica(Int)
  }

  /// Classic queues without mirrors.
  var homes: [PlainHome] = []
  /// Replicas of quorum queues.
  var replicas: [QueueReplica] = []
  /// The replicas with proposals that are not flushed yet.
  private var dirtyReplicas: [UInt32] = []
  /// The applied orders that their sessions have not been told about.
  private var applied: [AppliedRun] = []

  func location(of id: UInt32) -> Location? {
    if let place = homes.place(of: id) { return .home(place) }
    if let place = replicas.place(of: id) { return .replica(place) }
    return nil
  }

  /// A copy for reading. Keeping it while the queue changes would copy the queue's messages.
  func queue(_ id: UInt32) -> (any HostedQueue)? {
    switch location(of: id) {
    case .home(let place)?: return homes[place]
    case .replica(let place)?: return replicas[place]
    case nil: return nil
    }
  }

  var nextTick: Instant { min(replicas.nextTick, homes.nextTick) }

  var footprint: Int { replicas.footprint + homes.footprint }

  /// The ids of the queues whose timer is due.
  func due(at now: Instant) -> [UInt32] { replicas.due(at: now) + homes.due(at: now) }

  /// Removes a queue, and returns whether it was hosted here.
  mutating func remove(_ id: UInt32) -> Bool {
    switch location(of: id) {
    case .home(let place)?: homes.remove(at: place)
    case .replica(let place)?: replicas.remove(at: place)
    case nil: return false
    }
    return true
  }

  mutating func removeReplicas() {
    replicas = []
    dirtyReplicas = []
  }

  /// Schedules a flush of the replica at `place`.
  mutating func markDirty(_ place: Int) {
    guard !replicas[place].isDirty else { return }
    replicas[place].isDirty = true
    dirtyReplicas.append(replicas[place].id)
  }

  mutating func popDirty() -> UInt32? { dirtyReplicas.popLast() }

  var hasApplied: Bool { !applied.isEmpty }

  /// Records that an order was applied. Consecutive orders of a session are reported together.
  mutating func noteApplied(_ number: UInt64, of session: SessionID, _ queue: UInt32) {
    if let last = applied.last, last.queue == queue, last.session == session,
      last.numbers.upperBound + 1 == number
    {
      applied[applied.count - 1].numbers = last.numbers.lowerBound...number
    } else {
      applied.append(AppliedRun(queue: queue, session: session, numbers: number...number))
    }
  }

  mutating func takeApplied() -> [AppliedRun] {
    defer { applied = [] }
    return applied
  }
}

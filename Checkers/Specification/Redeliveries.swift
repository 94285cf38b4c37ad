/// Orders the deliveries of each message, and finds those that only a release explains.
///
/// Arrival does not give that order: a session that the queue has given up may receive late.
struct Redeliveries {
  /// A hold that ended without a requeue by its consumer.
  struct ReleasedHold {
    var delivery: Int32
    /// A later delivery of its message.
    var next: Int32
    /// Its consumer's releases that can have ended it in time.
    var chances: [Chance]

  }

  struct Chance {
    /// The index among its consumer's releases.
    var release: Int
    /// The earliest instant.
    var at: Int64
    /// Nil if the consumer has no `ReleasePoints`.
    var points: ClosedRange<Int>?
  }

  /// A delivery is compared with so many of its message that arrived before it.
  private static let maxDistance = 8

  private(set) var released: [ReleasedHold] = []
  private(set) var violations: [SpecificationViolation] = []
  /// The consumers with a delivery whose start was raised.
  private(set) var changed: Set<Int> = []
  private let queue: RecordedQueue
  private let timelines: [ConsumerTimeline]

  init(
    of messages: [Int32], in queue: RecordedQueue, timelines: [ConsumerTimeline],
    starts: inout [Int64]
  ) {
    self.queue = queue
    self.timelines = timelines
    for message in messages { order(queue.chain(of: queue[message: message]), &starts) }
  }

  private mutating func order(_ chain: [Int32], _ starts: inout [Int64]) {
    let unflagged = chain.filter { !queue[delivery: $0].isFlagged }
    var successors: [Int32: Int32] = [:]
    for (place, later) in chain.enumerated() {
      for earlier in chain[..<place].suffix(Self.maxDistance).reversed() {
        let forward = handover(from: earlier, to: later, starts)
        let backward = handover(from: later, to: earlier, starts)
        guard let instant = forward ?? backward else {
          if queue[delivery: later].isFlagged,
            queue.consumer(of: earlier) != queue.consumer(of: later),
            earliestReturn(of: later, before: earlier, starts) != nil
          {
            return violations.append(.unflagged(earlier, after: later))
          }
          let mayBeBack = earliestReturn(of: earlier, before: later, starts) != nil
          let proof = timelines[queue.consumer(of: earlier)].proofs[earlier]
          return violations.append(
            mayBeBack
              ? .unflagged(later, after: earlier) : .repeated(later, after: earlier, proof: proof))
        }
        guard forward == nil || backward == nil else { continue }
        let (first, second) = forward == nil ? (later, earlier) : (earlier, later)
        successors[first] = min(successors[first] ?? second, second)
        guard instant > starts[Int(second)] else { continue }
        starts[Int(second)] = instant
        changed.insert(queue.consumer(of: second))
      }
    }
    if unflagged.count > 1 {
      return violations.append(.unflagged(unflagged[1], after: unflagged[0]))
    }
    // The last hold must end with an ack, or else the message would still be there.
    let lastHolds = chain.filter { successors[$0] == nil }.map { queue[delivery: $0].end }
    if queue.drainedAt != nil, !queue.mayDrop,
      chain.contains(where: { queue[delivery: $0].isAcked }),
      lastHolds.allSatisfy({ $0 == .requeued || $0 == .abandoned })
    {
      violations.append(.lost(queue[delivery: chain[0]].message))
    }
    for number in chain {
      guard let next = successors[number], requeue(of: number, before: next) == nil else {
        continue
      }
      released.append(
        ReleasedHold(
          delivery: number, next: next, chances: chances(of: number, before: next, starts)))
    }
  }

  /// The earliest instant at which `second` can follow `first`; nil if it cannot.
  private func handover(from first: Int32, to second: Int32, _ starts: [Int64]) -> Int64? {
    guard queue[delivery: second].isFlagged,
      first < second || queue.consumer(of: first) != queue.consumer(of: second)
    else { return nil }
    return earliestReturn(of: first, before: second, starts)
  }

  private func earliestReturn(of hold: Int32, before next: Int32, _ starts: [Int64]) -> Int64? {
    chances(of: hold, before: next, starts).reduce(requeue(of: hold, before: next)) {
      min($0 ?? .max, $1.at)
    }
  }

  private func requeue(of hold: Int32, before next: Int32) -> Int64? {
    let delivery = queue[delivery: hold]
    let isInTime = delivery.end == .requeued && delivery.endedAt <= queue[delivery: next].receivedAt
    return isInTime ? delivery.endedAt : nil
  }

  private func chances(of hold: Int32, before next: Int32, _ starts: [Int64]) -> [Chance] {
    let (start, successor) = (starts[Int(hold)], queue[delivery: next])
    guard queue[delivery: hold].end != .taken, start <= successor.receivedAt else { return [] }
    let timeline = timelines[queue.consumer(of: hold)]
    let proof = timeline.proofs[hold]
    // A release after the arrival of the message whose ack is the proof would have returned both.
    let latest =
      proof.map { $0.at < .max ? $0.at : queue[delivery: $0.delivery].receivedAt } ?? .max
    let candidates = timeline.releases.indices.filter { place in
      let release = timeline.releases[place]
      guard release.from <= successor.receivedAt,
        release.receivedFrom <= queue[delivery: hold].receivedAt
      else { return false }
      return switch release.kind {
      case .close: proof == nil && successor.session != release.session
      case .interruption: start <= release.to && release.from <= latest
      case .inFlight: false
      }
    }
    guard let points = timeline.points else {
      return candidates.map { Chance(release: $0, at: max(timeline.releases[$0].from, start)) }
    }
    let (first, delivery) = (points.point(before: hold) + 1, queue[delivery: hold])
    var last =
      queue.consumer(of: hold) == queue.consumer(of: next) ? points.point(before: next) : points.end
    if delivery.endedAt < .max,
      timeline.failures.keepsOrder(from: delivery.endedAt, to: successor.receivedAt)
    {
      last = min(last, points.last(beforeEffectOf: delivery))
    }
    // Unless something disturbs its channel, a settlement takes effect within seconds.
    let effect =
      delivery.endedAt < .max ? timeline.failures.deadline(after: delivery.endedAt) : .max
    return candidates.compactMap { place in
      let release = timeline.releases[place]
      let isClose = release.kind == .close
      let to = min(successor.receivedAt, isClose ? .max : min(release.to, effect))
      return points.range(isClose ? points.end : first, last, from: release.from, to: to).map {
        Chance(release: place, at: max(release.from, points.instant(at: $0.lowerBound)), points: $0)
      }
    }
  }
}

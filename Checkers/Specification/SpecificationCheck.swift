import Operations

/// Checks one queue's history against `QueueSpecification`, without a search.
///
/// It derives what every linearization must satisfy, so it never rejects a legal history. First it
/// dates the deliveries, and orders those of each message. Then it collects the messages that only
/// a release can explain, and matches them to the releases that the sessions had room for.
struct SpecificationCheck {
  /// Dates and orders refine each other; further rounds hardly find more.
  private static let maxRounds = 3

  private let queue: RecordedQueue
  private let timelines: [ConsumerTimeline]
  private let released: [Redeliveries.ReleasedHold]
  private var found: [SpecificationViolation] = []
  /// The messages whose place in the order is not checked.
  private var ignored: Set<Int32>

  /// `lost` are the losses that the ledger found; nil if it did not run.
  init(_ queue: RecordedQueue, lost: [Int32]?, starts: inout [Int64]) {
    self.queue = queue
    var timelines = queue.consumers.map { ConsumerTimeline(of: $0, in: queue, starts: &starts) }
    let repeated = queue.recorded.messages.filter {
      let last = queue[message: $0].last
      return last >= 0 && queue[delivery: last].previous >= 0
    }
    var redeliveries = Redeliveries(of: repeated, in: queue, timelines: timelines, starts: &starts)
    for _ in 1..<Self.maxRounds where !redeliveries.changed.isEmpty {
      for place in redeliveries.changed.sorted() {
        timelines[place] = ConsumerTimeline(of: queue.consumers[place], in: queue, starts: &starts)
      }
      redeliveries = Redeliveries(of: repeated, in: queue, timelines: timelines, starts: &starts)
    }
    self.timelines = timelines
    released = redeliveries.released
    let lost = lost ?? queue.recorded.messages.filter { Self.isLost($0, in: queue) }
    ignored = Set(lost)
    found = redeliveries.violations + lost.map { .lost($0) }
    found += timelines.flatMap(\.excess).map { .prefetch($0) }
    found += queue.strays.map {
      .fresh(queue.record.messageID(of: $0), at: queue[delivery: $0].receivedAt)
    }
    for number in queue.recorded.messages where queue[message: number].hasFailed {
      guard let first = queue.chain(of: queue[message: number]).first else { continue }
      found.append(.fresh(queue[message: number].message, at: queue[delivery: first].receivedAt))
    }
  }

  /// The violations as a FIFO queue, or as a queue that may deliver in any order.
  func violations(isOrdered: Bool, starts: [Int64]) -> [SpecificationViolation] {
    let ready = PassedMessages(
      in: queue, timelines: timelines, starts: starts, isOrdered: isOrdered, ignoring: ignored)
    return found + ready.violations + unmatched(ready.unseen)
  }

  private static func isLost(_ number: Int32, in queue: RecordedQueue) -> Bool {
    let message = queue[message: number]
    guard !queue.mayDrop, let drainedAt = queue.drainedAt else { return false }
    if message.last < 0 { return message.confirmedAt < drainedAt }
    return !queue[delivery: message.last].isAcked
      && queue.chain(of: message).allSatisfy {
        [.requeued, .abandoned].contains(queue[delivery: $0].end)
      }
  }

  private func unmatched(_ unseen: [PassedMessages.UnseenDelivery]) -> [SpecificationViolation] {
    var releases = timelines.flatMap(\.releases)
    let offsets = timelines.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.releases.count) }
    var matching = ReleaseMatching(capacities: releases.map(\.capacity))
    var violations: [SpecificationViolation] = []
    // The holds that were passed on soonest after their ack, if any, are the least suspicious.
    func suspicion(of hold: Redeliveries.ReleasedHold) -> Int64 {
      let arrival = queue[delivery: hold.next].receivedAt
      return arrival - min(arrival, queue[delivery: hold.delivery].endedAt)
    }
    for hold in released.sorted(by: { suspicion(of: $0) < suspicion(of: $1) }) {
      let offset = offsets[queue.consumer(of: hold.delivery)]
      if hold.releases.count == 1, case let only = offset + hold.releases[0],
        releases[only].kind == .close
      {
        // The session had ended by the time that its message went to another.
        releases[only].to = min(releases[only].to, queue[delivery: hold.next].receivedAt)
      }
      if matching.assign(toOneOf: hold.releases.map { $0 + offset }) { continue }
      violations.append(.repeated(hold.next, after: hold.delivery, proof: nil))
    }
    var waiting = releases.indices.sorted { releases[$0].unseenFrom < releases[$1].unseenFrom }[...]
    var active: [Int] = []
    for delivery in unseen.sorted(by: { $0.from < $1.from }) {
      while let next = waiting.first, releases[next].unseenFrom <= delivery.to {
        active.append(waiting.removeFirst())
      }
      active.removeAll { releases[$0].to < delivery.from }
      if matching.assign(toOneOf: active.filter { fits(delivery, releases[$0]) }) { continue }
      violations.append(delivery.otherwise)
    }
    return violations
  }

  private func fits(_ delivery: PassedMessages.UnseenDelivery, _ release: Consumer.Release) -> Bool
  {
    guard release.unseenFrom <= delivery.to,
      !delivery.isInOrder || release.horizon <= queue[message: delivery.message].confirmedAt
    else { return false }
    guard delivery.next >= 0 else { return true }
    let next = queue[delivery: delivery.next]
    return release.from <= next.receivedAt
      && (release.kind != .close || release.session != next.session)
  }
}

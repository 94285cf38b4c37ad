import Environment
import Operations

/// Assigns the deliveries that need a release to the releases that the consumers had.
struct ReleaseAssignment {
  private typealias Chance = (release: Int, points: ClosedRange<Int>?)

  private let queue: RecordedQueue
  private let timelines: [ConsumerTimeline]
  /// Those of all consumers, the consumer of each, and where those of a consumer begin.
  private var releases: [Consumer.Release]
  private let owners: [Int]
  private let offsets: [Int]
  private var matching: ReleaseMatching
  /// By consumer: the deliveries that only its interruptions explain.
  private var needs: [[(need: ReleaseCount.Need, otherwise: SpecificationViolation)]]
  /// By empty answer: who held the messages that it did not find.
  private var hidden: [Int32: ReleaseMatching] = [:]
  private var found: [SpecificationViolation] = []

  init(in queue: RecordedQueue, timelines: [ConsumerTimeline]) {
    (self.queue, self.timelines) = (queue, timelines)
    releases = timelines.flatMap(\.releases)
    owners = timelines.indices.flatMap { repeatElement($0, count: timelines[$0].releases.count) }
    offsets = timelines.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.releases.count) }
    matching = ReleaseMatching(capacities: releases.map(\.capacity))
    needs = timelines.map { _ in [] }
  }

  /// The violations that remain because no release is left for them.
  mutating func violations(
    of holds: [Redeliveries.ReleasedHold], _ unseen: [PassedMessages.UnseenDelivery]
  ) -> [SpecificationViolation] {
    for hold in holds.sorted(by: { suspicion(of: $0) < suspicion(of: $1) }) { assign(hold) }
    var waiting = releases.indices.sorted { releases[$0].unseenFrom < releases[$1].unseenFrom }[...]
    var active: [Int] = []
    for delivery in unseen.sorted(by: { $0.from < $1.from }) {
      while let next = waiting.first, releases[next].unseenFrom <= delivery.to {
        active.append(waiting.removeFirst())
      }
      active.removeAll { releases[$0].to < delivery.from }
      let chances = active.sorted().compactMap { chance(for: delivery, at: $0) }
      if let empty = delivery.empty, queue.hasInstants, !hide(from: empty, by: chances) {
        found.append(.empty(empty, despite: delivery.message))
      } else {
        assign(chances, otherwise: delivery.otherwise)
      }
    }
    for consumer in timelines.indices { addNeedsOfCredit(of: consumer) }
    let counts = releases.map(\.count)
    for own in needs where own.count > 1 {
      found += ReleaseCount.unmet(own.map(\.need), counts: counts).sorted().map {
        own[$0].otherwise
      }
    }
    return found
  }

  /// The holds that were passed on soonest after their ack, if any, are the least suspicious.
  private func suspicion(of hold: Redeliveries.ReleasedHold) -> Int64 {
    let arrival = queue[delivery: hold.next].receivedAt
    return arrival - min(arrival, queue[delivery: hold.delivery].endedAt)
  }

  private mutating func assign(_ hold: Redeliveries.ReleasedHold) {
    let offset = offsets[queue.consumer(of: hold.delivery)]
    let chances = hold.chances.map { Chance($0.release + offset, $0.points) }
    if chances.count == 1, case let only = chances[0].release, releases[only].kind == .close {
      // The session had ended by the time that its message went to another.
      releases[only].to = min(releases[only].to, queue[delivery: hold.next].receivedAt)
    }
    assign(chances, otherwise: .repeated(hold.next, after: hold.delivery, proof: nil))
  }

  private mutating func assign(_ chances: [Chance], otherwise: SpecificationViolation) {
    guard matching.assign(toOneOf: chances.map(\.release)) else { return found.append(otherwise) }
    guard let owner = chances.first.map({ owners[$0.release] }),
      chances.allSatisfy({
        owners[$0.release] == owner && releases[$0.release].kind == .interruption
      }),
      let lower = chances.compactMap(\.points?.lowerBound).min(),
      let upper = chances.compactMap(\.points?.upperBound).max()
    else { return }
    needs[owner].append((.init(points: lower...upper, releases: chances.map(\.release)), otherwise))
  }

  private mutating func addNeedsOfCredit(of consumer: Int) {
    guard let points = timelines[consumer].points else { return }
    for (delivery, range) in timelines[consumer].releasesForCredit(in: queue) {
      let usable = (offsets[consumer]..<offsets[consumer + 1]).filter { place in
        let to = min(releases[place].to, queue[delivery: delivery].receivedAt)
        return releases[place].kind == .interruption
          && points.range(range.lowerBound, range.upperBound, from: releases[place].from, to: to)
            != nil
      }
      if !usable.isEmpty {
        needs[consumer].append((.init(points: range, releases: usable), .prefetch(delivery)))
      }
    }
  }

  /// The messages that an empty answer missed were all held at its instant, however many releases
  /// followed.
  private mutating func hide(from empty: Int32, by chances: [Chance]) -> Bool {
    chances.isEmpty
      || hidden[empty, default: ReleaseMatching(capacities: timelines.map(\.mostUnseen))]
        .assign(toOneOf: chances.map { owners[$0.release] }.uniqued())
  }

  private func chance(for delivery: PassedMessages.UnseenDelivery, at place: Int) -> Chance? {
    guard fits(delivery, releases[place]) else { return nil }
    // What a session never saw came after all that it saw.
    if queue.hasInstants, releases[place].kind == .close,
      delivery.passer.map(queue.consumer) == owners[place]
    {
      return nil
    }
    guard releases[place].kind == .interruption, timelines[owners[place]].points != nil else {
      return (place, nil)
    }
    return points(for: delivery, releases[place], of: owners[place]).map { (place, $0) }
  }

  private func fits(_ delivery: PassedMessages.UnseenDelivery, _ release: Consumer.Release) -> Bool
  {
    guard release.unseenFrom <= delivery.to,
      !delivery.isInOrder || release.horizon <= queue.enqueuedBy(delivery.message)
    else { return false }
    guard delivery.next >= 0 else { return true }
    let next = queue[delivery: delivery.next]
    return release.from <= next.receivedAt
      && (release.kind != .close || release.session != next.session)
  }

  /// Where an interruption can have taken back a delivery that its consumer never saw.
  private func points(
    for delivery: PassedMessages.UnseenDelivery, _ release: Consumer.Release, of consumer: Int
  ) -> ClosedRange<Int>? {
    guard let points = timelines[consumer].points else { return nil }
    var (last, to) = (points.last(startingBy: delivery.to), release.to)
    if delivery.next >= 0 {
      to = min(to, queue[delivery: delivery.next].receivedAt)
      if queue.consumer(of: delivery.next) == consumer {
        last = min(last, points.point(before: delivery.next))
      }
    }
    if delivery.isInOrder {
      last = min(last, points.last(publishedBy: queue.enqueuedBy(delivery.message)))
    }
    if let passer = delivery.passer, queue.consumer(of: passer) == consumer {
      last = min(last, points.point(before: passer))
    }
    return points.range(0, last, from: max(release.from, delivery.from), to: to)
  }
}

import Environment
import Harness
import Operations

/// What the order and the credit of one consumer show; instants in nanoseconds.
///
/// A delivery takes effect after its publish, after the previous one to its consumer, and after the
/// get or the settlement that gave credit for it. That settlement has then taken effect too.
struct ConsumerTimeline {
  /// The evidence that a settlement took effect.
  struct Proof {
    /// By when it had; `.max` if it is only known to precede the end of its session.
    var at: Int64
    /// The later delivery or empty answer that shows it; the other is -1.
    var delivery: Int32 = -1
    var empty: Int32 = -1
  }

  /// By delivery, for messages that were requeued or delivered again.
  private(set) var proofs: [Int32: Proof] = [:]
  /// By delivery: an earlier one here, of a message that was behind it in the queue.
  private(set) var overtakers: [Int32: Int32] = [:]
  /// The deliveries for which there was no credit.
  private(set) var excess: [Int32] = []
  private(set) var releases: [Consumer.Release] = []
  /// Nil under earlier rules, and if a timeout can release single messages.
  private(set) var points: ReleasePoints?
  let failures: QueueFailures

  private let consumer: Consumer
  private let interruptions: [QueueFailures.Period]
  private var open = OpenHolds()
  /// The most messages that it can have held at once.
  private var mostOpen = 1
  /// How many of them it held until its end.
  private var kept = 0
  /// The session was open at the queue at this instant.
  private var aliveAt = Int64.min
  /// When it had credit for another delivery after the last.
  private var nextCredit = Int64.min
  /// When it sent the last ack that must have taken effect.
  private var lastAck = Int64.min

  /// The most deliveries that it can hold at one instant without having seen them.
  var mostUnseen: Int {
    // A cancelled consumer's deliveries are in flight beside those of the next.
    releases.reduce(consumer.isPushed ? max(0, mostOpen - kept) : 0) {
      min(.unlimited, $0 + ($1.kind == .inFlight ? $1.capacity : 0))
    }
  }

  /// The deliveries that had no credit unless an interruption released earlier ones, each with
  /// where that must have been.
  func releasesForCredit(in queue: RecordedQueue) -> [(delivery: Int32, points: ClosedRange<Int>)] {
    guard consumer.requests.count == 1, failures.recoveries.isEmpty, !interruptions.isEmpty,
      case let limit = Int(consumer.requests[0].prefetch), limit > 0
    else { return [] }
    return consumer.deliveries.enumerated().compactMap { place, number in
      let arrival = queue[delivery: number].receivedAt
      guard interruptions.contains(where: { $0.from <= arrival && arrival <= $0.to }) else {
        return nil
      }
      let unsettled = (max(0, place - 4 * limit)..<place).filter {
        queue[delivery: consumer.deliveries[$0]].endedAt > arrival
      }
      return unsettled.count < limit
        ? nil : (number, (unsettled[unsettled.count - limit] + 1)...place)
    }
  }

  /// Raises `starts`, which are the earliest instants at which deliveries can take effect.
  init(of consumer: Consumer, in queue: RecordedQueue, starts: inout [Int64]) {
    self.consumer = consumer
    failures = queue.failures(of: consumer.session)
    interruptions = Self.interruptions(of: consumer, in: queue, under: failures)
    if consumer.isPushed { datePushes(in: queue, &starts) } else { dateGets(in: queue, &starts) }
    findOvertakers(in: queue)
    proveByLaterAcks(in: queue)
    if consumer.isPushed { addPushReleases(in: queue, starts) } else { addGetReleases(in: queue) }
    if queue.hasInstants, failures.consumerTimeout == nil,
      releases.contains(where: { $0.from < .max })
    {
      points = ReleasePoints(of: consumer, in: queue, starts: starts)
    }
  }

  private static func interruptions(
    of consumer: Consumer, in queue: RecordedQueue, under failures: QueueFailures
  )
    -> [QueueFailures
    .Period]
  {
    guard consumer.session >= 0 else { return [] }
    let session = queue.sessions[Int(consumer.session)]
    let end = session.lostAt.map(failures.deadline) ?? .max
    var periods = failures.interruptions.filter {
      session.openedAt <= $0.to && $0.from <= end
    }
    guard let timeout = failures.consumerTimeout else { return periods }
    for number in consumer.deliveries {
      let delivery = queue[delivery: number]
      guard delivery.receivedAt + timeout <= delivery.endedAt else { continue }
      let last = Instant(nanoseconds: delivery.endedAt) + FaultEffects.transit
      periods.append(.init(from: delivery.receivedAt + timeout, to: last.nanoseconds))
    }
    return periods.sorted { $0.from < $1.from }
  }

  private mutating func datePushes(in queue: RecordedQueue, _ starts: inout [Int64]) {
    var credit = Credit(of: consumer, in: queue, under: failures)
    var interruption = 0
    aliveAt = consumer.requests.first?.invokedAt ?? .min
    for number in consumer.deliveries {
      let delivery = queue[delivery: number]
      credit.advance(from: aliveAt, to: delivery.receivedAt, open: &open)
      credit.receive(number, settledAt: delivery.endedAt)
      let limit = credit.limit
      while open.count >= limit, let hold = open.first {
        guard hold.end <= delivery.receivedAt else {
          excess.append(number)
          credit.exceed()
          break
        }
        aliveAt = max(aliveAt, hold.end)
        prove(hold, by: Proof(at: delivery.receivedAt, delivery: number), in: queue)
      }
      aliveAt = max(aliveAt, starts[Int(number)], queue[message: delivery.message].invokedAt)
      aliveAt = min(aliveAt, delivery.receivedAt)
      starts[Int(number)] = aliveAt
      guard limit < .unlimited else { continue }
      while interruption < interruptions.count, interruptions[interruption].to < aliveAt {
        interruption += 1
      }
      let mayBeReleased = interruption < interruptions.count && !queue.isAckedForGood(number)
      let release = mayBeReleased ? max(aliveAt, interruptions[interruption].from) : .max
      open.insert(
        number, endingAt: min(delivery.endedAt, release),
        position: queue.hasInstants ? delivery.endPosition : 0)
    }
    let limit = credit.limit
    credit.advance(from: .min, to: .max, open: &open)
    if credit.limit == limit, open.count >= limit, consumer.requests.count == 1 {
      nextCredit = open.first?.end ?? .min
    }
    mostOpen = credit.capacity
  }

  private mutating func dateGets(in queue: RecordedQueue, _ starts: inout [Int64]) {
    var empties = consumer.empties[...]
    let gets = queue.recorded.gets
    var get = 0
    func answer(invokedAt: Int64, _ proof: Proof) {
      aliveAt = max(aliveAt, invokedAt)
      while let hold = open.first, hold.end < invokedAt { prove(hold, by: proof, in: queue) }
    }
    func answerEmpties(before instant: Int64) {
      while let number = empties.first, case let empty = queue.empties[Int(number)],
        empty.endedAt < instant
      {
        answer(invokedAt: empty.invokedAt, Proof(at: empty.endedAt, empty: number))
        empties.removeFirst()
      }
    }
    for number in consumer.deliveries {
      let delivery = queue[delivery: number]
      get = gets.firstPlace(near: get) { queue.record.requests[Int($0)].hold < number }
      let invokedAt = queue.record.requests[Int(gets[get])].invokedAt
      answerEmpties(before: delivery.receivedAt)
      answer(invokedAt: invokedAt, Proof(at: delivery.receivedAt, delivery: number))
      aliveAt = max(aliveAt, starts[Int(number)], queue[message: delivery.message].invokedAt)
      starts[Int(number)] = min(aliveAt, delivery.receivedAt)
      open.insert(number, endingAt: delivery.endedAt)
      mostOpen = max(mostOpen, open.count)
    }
    answerEmpties(before: .max)
  }

  /// Ends the first open hold. A channel keeps its settlements in order unless the queue fails.
  private mutating func prove(
    _ hold: OpenHolds.Entry, by proof: Proof, in queue: RecordedQueue
  ) {
    open.removeFirst()
    let delivery = queue[delivery: hold.delivery]
    guard !queue.isOnly(hold.delivery) || !delivery.isAcked, hold.end == delivery.endedAt,
      !failures.reaching.occur(between: hold.end, and: proof.at)
    else { return }
    proofs[hold.delivery] = proof
  }

  /// An ack whose message never came back took effect, and so did the settlements before it. So did
  /// a requeue whose message came back to its session, if nothing else can have released it.
  private mutating func proveByLaterAcks(in queue: RecordedQueue) {
    var next: Int32?
    var returned: Set<Int32> = []
    let isCalm = queue.hasInstants && interruptions.isEmpty && failures.reaching.incidents.isEmpty
    for number in consumer.deliveries.reversed() {
      let (hold, settledAt) = (queue[delivery: number], queue[delivery: number].endedAt)
      if isCalm, hold.previous >= 0, hold.isFlagged { returned.insert(hold.previous) }
      if queue.isAckedForGood(number) {
        next = number
        lastAck = max(lastAck, settledAt)
      } else if next == nil, hold.end == .requeued, returned.contains(number) {
        next = number
      } else if let next, case let later = queue[delivery: next].endedAt, settledAt <= later,
        !queue.hasInstants
          || queue[delivery: number].endPosition <= queue[delivery: next].endPosition,
        proofs[number] == nil, !failures.reaching.occur(between: settledAt, and: later)
      {
        proofs[number] = Proof(at: .max, delivery: next)
      }
    }
  }

  private mutating func findOvertakers(in queue: RecordedQueue) {
    guard consumer.session >= 0, queue.sessions[Int(consumer.session)].hasOrderedTags else {
      return
    }
    var newest = (publishedAt: Int64.min, delivery: Int32(-1))
    // By publishing channel: the delivery of its latest message.
    var latest: [Int32: Int32] = [:]
    for number in consumer.deliveries {
      let message = queue.message(of: number)
      if let channel = queue.channel(of: message),
        let other = latest.updateValue(number, forKey: channel),
        queue.message(of: other).operation > message.operation
      {
        (latest[channel], overtakers[number]) = (other, other)
      }
      if queue.enqueuedBy(queue[delivery: number].message) < newest.publishedAt {
        overtakers[number] = newest.delivery
      }
      if message.invokedAt > newest.publishedAt { newest = (message.invokedAt, number) }
    }
  }

  /// When its session was lost, or can have been without its client noticing.
  private func loss(in queue: RecordedQueue) -> Int64? {
    guard consumer.session >= 0 else { return nil }
    let session = queue.sessions[Int(consumer.session)]
    return session.lostAt
      ?? failures.disconnection(from: session.owner?.node, aliveAt: max(aliveAt, lastAck))
  }

  /// A session that outlives the run may have deliveries in flight, but releases none.
  private func closing(in queue: RecordedQueue, capacity: Int) -> Consumer.Release {
    let lostAt = loss(in: queue)
    let hasEnded = lostAt != nil || !queue.record.isOver || consumer.session < 0
    let end = consumer.requests.last.flatMap(queue.record.endOfChannel) ?? lostAt
    return Consumer.Release(
      kind: .close, session: consumer.session, from: hasEnded ? max(aliveAt, lastAck) : .max,
      to: end.map(failures.deadline) ?? .max, capacity: capacity)
  }

  private mutating func addGetReleases(in queue: RecordedQueue) {
    // Each failure can strand the acks that were on their way.
    let failures = Set(failures.reaching.incidents.map(\.from)).count
    let close = closing(in: queue, capacity: min(.unlimited, mostOpen * (1 + failures)))
    releases =
      [close]
      + interruptions.map {
        .init(
          kind: .interruption, session: consumer.session, from: $0.from, to: $0.to,
          capacity: close.capacity * $0.count, count: $0.count, receivedFrom: $0.receivedFrom)
      }
    let isReleased = close.from < .max || !interruptions.isEmpty
    for get in consumer.requests {
      releases.append(
        .init(
          kind: .inFlight, session: consumer.session, from: isReleased ? get.invokedAt : .max,
          to: close.to,
          capacity: get.kind == .drain ? .unlimited : 1, unseenFrom: get.invokedAt))
    }
  }

  private mutating func addPushReleases(in queue: RecordedQueue, _ starts: [Int64]) {
    var close = closing(in: queue, capacity: max(open.count, mostOpen))
    if queue.hasInstants, interruptions.isEmpty, consumer.requests.count == 1, mostOpen < .unlimited
    {
      // What it never settled, and nobody got again, used up credit to the end.
      kept = open.deliveries.count { queue[delivery: $0].endedAt == .max && queue.isOnly($0) }
      close.capacity -= kept
    }
    for period in interruptions {
      let capacity = mostOpen * period.count
      releases.append(
        .init(
          kind: .interruption, session: consumer.session, from: period.from, to: period.to,
          capacity: capacity, count: period.count, receivedFrom: period.receivedFrom))
    }
    for cancel in consumer.requests where cancel.kind == .cancel {
      // A cancel waits for its queue to have a leader, which delivers until it has applied it.
      let answeredAt = cancel.outcome == .answered ? cancel.endedAt : cancel.invokedAt
      let (from, to) = (cancel.invokedAt, failures.deadline(after: answeredAt))
      releases.append(
        .init(
          kind: .inFlight, session: consumer.session, from: from, to: to,
          capacity: mostOpen))
    }
    releases.sort { $0.from < $1.from }
    // What nobody saw was delivered after everything that had arrived before the release.
    var unseen = (from: consumer.requests.first?.invokedAt ?? .min, horizon: Int64.min)
    var rest = consumer.deliveries[...]
    func advance(to instant: Int64) -> (Int64, Int64) {
      while let number = rest.first, queue[delivery: number].receivedAt < instant {
        unseen = (starts[Int(number)], max(unseen.horizon, queue.message(of: number).invokedAt))
        rest.removeFirst()
      }
      return unseen
    }
    for place in releases.indices {
      (releases[place].unseenFrom, releases[place].horizon) = advance(to: releases[place].from)
    }
    (close.unseenFrom, close.horizon) = advance(to: .max)
    if consumer.session >= 0, case let session = queue.sessions[Int(consumer.session)],
      let lostAt = loss(in: queue),
      let stop = failures.stop(of: session.owner?.node, lostAt: lostAt)
    {
      var again = close
      (again.kind, again.from, again.unseenFrom) = (.inFlight, stop, max(stop, close.unseenFrom))
      // The first release has freed the credit of what it kept, which a limit may have dropped.
      again.capacity += kept
      releases.append(again)
    }
    close.unseenFrom = max(close.unseenFrom, nextCredit)
    releases.append(close)
  }
}

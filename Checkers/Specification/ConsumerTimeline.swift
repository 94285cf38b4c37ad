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
  /// By delivery: an earlier one here, of a message that was published after its confirm.
  private(set) var overtakers: [Int32: Int32] = [:]
  /// The deliveries for which there was no credit.
  private(set) var excess: [Int32] = []
  private(set) var releases: [Consumer.Release] = []
  private let consumer: Consumer
  private let interruptions: [QueueFailures.Period]
  private var open = OpenHolds()
  /// The most messages that it can have held at once.
  private var mostOpen = 1
  /// The session was open at the queue at this instant.
  private var aliveAt = Int64.min
  /// When it had credit for another delivery after the last.
  private var nextCredit = Int64.min
  /// When it sent the last ack that must have taken effect.
  private var lastAck = Int64.min

  /// Raises `starts`, which are the earliest instants at which deliveries can take effect.
  init(of consumer: Consumer, in queue: RecordedQueue, starts: inout [Int64]) {
    self.consumer = consumer
    interruptions = Self.interruptions(of: consumer, in: queue)
    if consumer.isPushed { datePushes(in: queue, &starts) } else { dateGets(in: queue, &starts) }
    findOvertakers(in: queue)
    proveByLaterAcks(in: queue)
    if consumer.isPushed { addPushReleases(in: queue, starts) } else { addGetReleases(in: queue) }
  }

  private static func interruptions(of consumer: Consumer, in queue: RecordedQueue)
    -> [QueueFailures
    .Period]
  {
    guard consumer.session >= 0 else { return [] }
    let session = queue.sessions[Int(consumer.session)]
    let end = session.lostAt.map(queue.failures.deadline) ?? .max
    var periods = queue.failures.interruptions.filter {
      session.openedAt <= $0.to && $0.from <= end
    }
    guard let timeout = queue.failures.consumerTimeout else { return periods }
    for number in consumer.deliveries {
      let delivery = queue[delivery: number]
      guard delivery.receivedAt + timeout <= delivery.endedAt else { continue }
      let last = Instant(nanoseconds: delivery.endedAt) + FaultEffects.transit
      periods.append(.init(from: delivery.receivedAt + timeout, to: last.nanoseconds))
    }
    return periods.sorted { $0.from < $1.from }
  }

  private mutating func datePushes(in queue: RecordedQueue, _ starts: inout [Int64]) {
    var credit = Credit(of: consumer, under: queue.failures)
    var interruption = 0
    aliveAt = consumer.requests.first?.invokedAt ?? .min
    for number in consumer.deliveries {
      let delivery = queue[delivery: number]
      credit.advance(from: aliveAt, to: delivery.receivedAt, open: &open)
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
      open.insert(number, endingAt: min(delivery.endedAt, release))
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
    _ hold: (end: Int64, delivery: Int32), by proof: Proof, in queue: RecordedQueue
  ) {
    open.removeFirst()
    let delivery = queue[delivery: hold.delivery]
    guard !queue.isOnly(hold.delivery) || !delivery.isAcked, hold.end == delivery.endedAt,
      !queue.failures.reaching.occur(between: hold.end, and: proof.at)
    else { return }
    proofs[hold.delivery] = proof
  }

  /// An ack whose message never came back took effect, and so did the settlements before it.
  private mutating func proveByLaterAcks(in queue: RecordedQueue) {
    var next: Int32?
    for number in consumer.deliveries.reversed() {
      let settledAt = queue[delivery: number].endedAt
      if queue.isAckedForGood(number) {
        next = number
        lastAck = max(lastAck, settledAt)
      } else if let next, case let later = queue[delivery: next].endedAt, settledAt <= later,
        proofs[number] == nil, !queue.failures.reaching.occur(between: settledAt, and: later)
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
    for number in consumer.deliveries {
      let message = queue.message(of: number)
      if message.confirmedAt < newest.publishedAt { overtakers[number] = newest.delivery }
      if message.invokedAt > newest.publishedAt { newest = (message.invokedAt, number) }
    }
  }

  /// When its session was lost, or can have been without its client noticing.
  private func loss(in queue: RecordedQueue) -> Int64? {
    guard consumer.session >= 0 else { return nil }
    let session = queue.sessions[Int(consumer.session)]
    return session.lostAt
      ?? queue.failures.disconnection(from: session.owner?.node, aliveAt: max(aliveAt, lastAck))
  }

  /// A session that outlives the run may have deliveries in flight, but releases none.
  private func closing(in queue: RecordedQueue, capacity: Int) -> Consumer.Release {
    let lostAt = loss(in: queue)
    let hasEnded = lostAt != nil || !queue.record.isOver || consumer.session < 0
    return Consumer.Release(
      kind: .close, session: consumer.session, from: hasEnded ? max(aliveAt, lastAck) : .max,
      to: lostAt.map(queue.failures.deadline) ?? .max, capacity: capacity)
  }

  private mutating func addGetReleases(in queue: RecordedQueue) {
    // Each failure can strand the acks that were on their way.
    let failures = Set(queue.failures.reaching.incidents.map(\.from)).count
    let close = closing(in: queue, capacity: min(.unlimited, mostOpen * (1 + failures)))
    releases =
      [close]
      + interruptions.map {
        .init(
          kind: .interruption, session: consumer.session, from: $0.from, to: $0.to,
          capacity: close.capacity * $0.count, receivedFrom: $0.receivedFrom)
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
    for period in interruptions {
      let capacity = mostOpen * period.count
      releases.append(
        .init(
          kind: .interruption, session: consumer.session, from: period.from, to: period.to,
          capacity: capacity, receivedFrom: period.receivedFrom))
    }
    for cancel in consumer.requests where cancel.kind == .cancel {
      let (from, to) = (cancel.invokedAt, queue.failures.deadline(after: cancel.invokedAt))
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
      let stop = queue.failures.stop(of: session.owner?.node, lostAt: lostAt)
    {
      var again = close
      (again.kind, again.from, again.unseenFrom) = (.inFlight, stop, max(stop, close.unseenFrom))
      releases.append(again)
    }
    close.unseenFrom = max(close.unseenFrom, nextCredit)
    releases.append(close)
  }
}

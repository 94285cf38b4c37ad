import Environment

/// Finds the messages that were passed over while they must have been ready: by a later message,
/// or by an empty answer. Instants are in nanoseconds.
struct PassedMessages {
  /// A delivery that no client saw, without which the history is not linearizable.
  struct UnseenDelivery {
    var message: Int32
    var from: Int64
    var to: Int64
    /// The message's next delivery that was seen; -1 for none.
    var next: Int32
    /// Whether it took the message from the head of the backlog.
    var isInOrder: Bool
    /// A delivery that it must precede, and an empty answer during which its message was held.
    var passer: Int32?
    var empty: Int32?
    var otherwise: SpecificationViolation
  }

  private(set) var unseen: [UnseenDelivery] = []
  private(set) var violations: [SpecificationViolation] = []
  private let queue: RecordedQueue
  private let timelines: [ConsumerTimeline]
  private let starts: [Int64]
  private let isOrdered: Bool
  private let overtakers: [Int32: Int32]
  /// The latest invocation among the empty answers up to each, which are in order of arrival.
  private let emptyInvocations: [Int64]
  /// When messages were definitely ready; kept only if there are empty answers.
  private var spans: [(from: Int64, to: Int64, message: Int32)] = []

  /// Messages in `ignored` only count as overtaking others.
  init(
    in queue: RecordedQueue, timelines: [ConsumerTimeline], starts: [Int64], isOrdered: Bool,
    ignoring ignored: Set<Int32>
  ) {
    self.queue = queue
    self.timelines = timelines
    self.starts = starts
    self.isOrdered = isOrdered
    overtakers = timelines.reduce(into: [:]) { $0.merge($1.overtakers) { first, _ in first } }
    emptyInvocations = runningMaxima(queue.empties.map(\.invokedAt))
    let messages = queue.recorded.messages
    // By position in the order of the publishes: the first arrival of this or a later message,
    // and the latest start of a delivery that must precede it.
    var arrivals = [Int32](repeating: .max, count: messages.count + 1)
    var floors = [Int64](repeating: .min, count: messages.count + 1)
    for place in messages.indices.reversed() {
      arrivals[place] = min(arrivals[place + 1], deliveries(of: messages[place]).earliest ?? .max)
    }
    // By message: the first delivery of a later one of its channel, if that arrived before it.
    var channelPassers: [Int32: Int32] = [:]
    var channelArrivals: [Int32: Int32] = [:]
    for number in isOrdered ? messages.reversed() : [] {
      guard let channel = queue.channel(of: queue[message: number]) else { continue }
      let (own, later) = (deliveries(of: number), channelArrivals[channel] ?? .max)
      if later < own.unflagged ?? .max { channelPassers[number] = later }
      if let earliest = own.earliest, earliest < later { channelArrivals[channel] = earliest }
    }
    var floor = Int64.min
    for (place, number) in messages.enumerated() {
      floor = max(floor, floors[place])
      let message = queue[message: number]
      if message.last < 0 && (queue.mayDrop || !message.isConfirmed) || ignored.contains(number) {
        continue
      }
      let enqueuedBy = queue.enqueuedBy(number)
      let behind =
        isOrdered
        ? messages.firstPlace(near: place) { queue[message: $0].invokedAt <= enqueuedBy }
        : messages.count
      let first = min(
        arrivals[behind], (channelPassers.isEmpty ? nil : channelPassers[number]) ?? .max)
      let passer = first == .max ? nil : first
      if let first = deliveries(of: number).unflagged {
        floors[behind] = max(floors[behind], starts[Int(first)])
        if let other = overtaker(of: first, or: passer) {
          violations.append(.order(number, by: other))
        }
        if !emptyInvocations.isEmpty {
          spans.append((enqueuedBy, starts[Int(first)], number))
        }
      } else {
        explainAbsence(of: number, from: max(floor, message.invokedAt), passer: passer)
      }
      if !emptyInvocations.isEmpty, message.last >= 0,
        !queue.isOnly(message.last) || !queue[delivery: message.last].isAcked
      {
        followRequeues(of: number)
      }
    }
    judgeEmpties()
  }

  private func deliveries(of message: Int32) -> (earliest: Int32?, unflagged: Int32?) {
    var found: (earliest: Int32?, unflagged: Int32?)
    var number = queue[message: message].last
    while number >= 0 {
      found.earliest = number
      if !queue[delivery: number].isFlagged { found.unflagged = number }
      number = queue[delivery: number].previous
    }
    return found
  }

  /// A delivery of a later message that took effect before this one.
  private func overtaker(of delivery: Int32, or passer: Int32?) -> Int32? {
    guard let passer else { return nil }
    let isEarlier = queue[delivery: passer].receivedAt < starts[Int(delivery)]
    return isEarlier ? passer : overtakers[delivery]
  }

  private func firstEmpty(after instant: Int64) -> Int32? {
    let place = emptyInvocations.firstPlace { $0 <= instant }
    return place < emptyInvocations.count ? Int32(place) : nil
  }

  /// A message that never arrived without the flag may have been delivered unseen. It must have
  /// been if it was passed over, or if nothing else explains the flag.
  private mutating func explainAbsence(of number: Int32, from: Int64, passer: Int32?) {
    let message = queue[message: number]
    let chain = queue.chain(of: message)
    let empty = firstEmpty(after: queue.enqueuedBy(number))
    let emptyAt = empty.map { queue.empties[Int($0)].endedAt } ?? .max
    let arrival = chain.first.map { queue[delivery: $0].receivedAt } ?? .max
    let isRecovered = queue.failures.recoveries.contains {
      $0.from <= arrival && message.invokedAt <= $0.to
    }
    // A failover can bring back a message that had expired.
    if queue.hasInstants, queue.mayDrop, isRecovered { return }
    let violation: SpecificationViolation
    if let passer, chain.allSatisfy({ overtaker(of: $0, or: passer) != nil }) {
      let other = chain.first.flatMap { overtaker(of: $0, or: passer) }
      violation = .order(number, by: other ?? passer)
    } else if let empty, chain.allSatisfy({ emptyAt < starts[Int($0)] }) {
      violation = .empty(empty, despite: number)
    } else if let first = chain.first, !isRecovered {
      violation = .flagged(first)
    } else {
      return
    }
    let to = min(arrival, emptyAt, passer.map { queue[delivery: $0].receivedAt } ?? .max)
    unseen.append(
      UnseenDelivery(
        message: number, from: min(from, to), to: to, next: chain.first ?? -1, isInOrder: isOrdered,
        passer: passer,
        empty: chain.allSatisfy { emptyAt < starts[Int($0)] } ? empty : nil, otherwise: violation))
  }

  /// A message is ready from the proof of its requeue until it is delivered again.
  private mutating func followRequeues(of number: Int32) {
    let chain = queue.chain(of: queue[message: number])
    for (place, hold) in chain.enumerated() where queue[delivery: hold].end == .requeued {
      guard let proof = timelines[queue.consumer(of: hold)].proofs[hold],
        let empty = proof.empty >= 0 ? proof.empty : firstEmpty(after: proof.at)
      else { continue }
      let emptyAt = queue.empties[Int(empty)].endedAt
      let later = chain[(place + 1)...]
      let start = starts[Int(hold)]
      // A release may have passed the message on before its requeue was sent.
      let mayBeReleased = timelines[queue.consumer(of: hold)].releases.contains {
        $0.kind == .interruption && $0.from <= proof.at && start <= $0.to
      }
      guard !mayBeReleased, !later.isEmpty || !queue.mayDrop,
        later.allSatisfy({ emptyAt < starts[Int($0)] })
      else { continue }
      unseen.append(
        UnseenDelivery(
          message: number, from: queue[delivery: hold].endedAt, to: emptyAt,
          next: later.first ?? -1, isInOrder: false, empty: empty,
          otherwise: .empty(empty, despite: number)))
    }
  }

  /// An empty answer needs one instant in its interval at which no message was ready.
  private mutating func judgeEmpties() {
    spans.removeAll { $0.from >= $0.to }
    spans.sort { $0.from < $1.from }
    // Each span becomes the whole period without a gap up to it, with the message that ends it.
    var covers = spans
    for place in covers.indices.dropFirst() where spans[place].from < covers[place - 1].to {
      covers[place].from = covers[place - 1].from
      if covers[place].to <= covers[place - 1].to { covers[place] = covers[place - 1] }
    }
    for (number, empty) in queue.empties.enumerated() {
      let place = spans.firstPlace { $0.from < empty.endedAt } - 1
      guard place >= 0, covers[place].from < empty.invokedAt, empty.endedAt < covers[place].to
      else { continue }
      violations.append(.empty(Int32(number), despite: covers[place].message))
    }
  }
}

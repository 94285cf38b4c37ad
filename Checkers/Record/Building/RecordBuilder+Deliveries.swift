import Environment
import Harness
import Operations

extension RecordBuilder {
  /// Begins a hold. `askedAt` is the invocation of the dequeue that brought it, or nil for a push.
  mutating func receive(
    _ receipt: Receipt, from queue: Int, askedAt: Int64?, isTaken: Bool = false
  ) throws(CheckerFailure) {
    let session = try place(of: receipt.session)
    guard record.holds.count < Journal.maxRows else { throw Self.tooLong }
    let number = Int32(record.holds.count)
    let published = record.numbers.value(of: receipt.message)
    var message: Int32 = -1
    if let published { message = try markReceived(published, from: queue) }
    if message < 0 { record.strayMessages[number] = receipt.message }
    let sent = date(session, published: published, askedAt: askedAt)
    attach(session, to: queue)
    var flags = Hold.Flags(rawValue: receipt.defects.rawValue & 7)
    if receipt.redelivered { flags.insert(.redelivered) }
    if askedAt == nil { flags.insert(.pushed) }
    if consumerCounts[queue] > 1 { flags.insert(.contested) }
    var hold = Hold(
      sentAfter: min(sent.sentAfter, now), roomAfter: min(sent.roomAfter, now), receivedAt: now,
      tag: receipt.tag, message: message, session: Int32(session),
      previous: message < 0 ? -1 : record.messages[Int(message)].last, position: position,
      queue: UInt16(queue), flags: flags)
    if message >= 0 { record.messages[Int(message)].last = number }
    if hold.previous >= 0, !receipt.redelivered {
      record.countedSendTimes[number] = channels[session].sending.counted
    }
    if receipt.tag < channels[session].holds.highest {
      record.sessions[session].hasOrderedTags = false
    }
    if record.sessions[session].isLost {
      (hold.end, hold.endPosition) = (.abandoned, position)
    } else {
      channels[session].holds.add(receipt.tag, number)
    }
    record.holds.appendToLong(hold)
    record.queues[queue].holds.appendToLong(number)
    record.queues[queue].lastActivity = Instant(nanoseconds: now)
    if record.queues[queue].isStream { record.queues[queue].offsets.append(receipt.position) }
    note(.delivered, number)
    guard isTaken else { return }
    try settle(Settlement(session: receipt.session, tag: receipt.tag, multiple: false, kind: .ack))
    if record.holds[Int(number)].end == .acked { record.holds[Int(number)].end = .taken }
  }

  /// Returns the message itself, the dead letter that it is in `queue`, or -1 if it cannot be
  /// there.
  @inline(__always)
  private mutating func markReceived(
    _ number: Int32, from queue: Int
  ) throws(CheckerFailure) -> Int32 {
    let published = record.messages[Int(number)]
    if !published.flags.contains(.received) {
      record.messages[Int(number)].flags.insert(.received)
      if published.isConfirmed { countWaiting(published, by: -1) }
    }
    if published.queue == queue { return number }
    guard let hop = record.routes.hop(from: Int(published.queue), to: queue) else { return -1 }
    if let letter = record.letter(of: number, hop: hop) { return letter }
    let letter = try add(
      MessageRecord(
        message: published.message, invokedAt: published.invokedAt, operation: published.operation,
        queue: UInt16(queue), outcome: .deadLettered))
    record.letters[.init(message: number, hop: Int32(hop))] = letter
    return letter
  }

  @inline(__always)
  private mutating func date(
    _ session: Int, published: Int32?, askedAt: Int64?
  ) -> (sentAfter: Int64, roomAfter: Int64) {
    let publishedAt = published.map { record.messages[Int($0)].invokedAt } ?? .min
    let sent =
      if let askedAt {
        channels[session].sending.fetch(invokedAt: askedAt, publishedAt: publishedAt)
      } else {
        channels[session].sending.push(
          publishedAt: publishedAt, recounts: record.disturbance.recounts)
      }
    channels[session].sending.noteReceipt(at: now)
    return (channels[session].sending.sure, sent.roomAfter)
  }

  /// Notes that a session receives messages from a queue, or asks for them.
  @inline(__always)
  mutating func attach(_ session: Int, to queue: Int) {
    guard !channels[session].sources.contains(UInt16(queue)), !record.sessions[session].isLost
    else { return }
    channels[session].sources.append(UInt16(queue))
    consumerCounts[queue] += 1
  }

  mutating func settle(_ settlement: Settlement) throws(CheckerFailure) {
    let session = try place(of: settlement.session)
    if settlement.multiple, settlement.kind.isFinal { ackUnseen(of: session) }
    var isUsed = false
    while let number = channels[session].holds.close(settlement.tag, multiple: settlement.multiple)
    {
      var hold = record.holds[Int(number)]
      (hold.end, hold.endedAt, hold.endPosition) = (Hold.End(settlement.kind), now, position)
      if settlement.multiple { hold.flags.insert(.settledInBulk) }
      if settlement.kind == .reject { hold.flags.insert(.rejected) }
      record.holds[Int(number)] = hold
      channels[session].sending.free(at: now)
      if hold.end == .requeued, hold.message >= 0, !record.messages[Int(hold.message)].isDeadLetter
      {
        channels[session].requeuing.append(number)
      }
      note(.settled, number)
      isUsed = true
    }
    if !isUsed { note(.other) }
  }

  /// A multiple ack also covers what an unanswered get brought with a lower tag.
  private mutating func ackUnseen(of session: Int) {
    for queue in channels[session].doubtedQueues {
      record.queues[Int(queue)].mayBeTakenUnseen = true
    }
    guard channels[session].holds.hasGap else { return }
    for get in channels[session].unansweredGets {
      record.queues[Int(record.requests[Int(get)].queue)].possiblyAckedGets.append(get)
    }
    channels[session].unansweredGets = []
  }

  /// A channel keeps its order, so the requeues that it sent before an answered dequeue are done.
  mutating func proveRequeues(by number: Int32) {
    let request = record.requests[Int(number)]
    let session = Int(request.session)
    if channels[session].requeuing.isEmpty { return }
    let requeuing = channels[session].requeuing
    channels[session].requeuing = []
    if !record.disturbance.isNone, !record.criteria.rules.judgesAfterDisturbances { return }
    for hold in requeuing {
      let requeued = record.holds[Int(hold)]
      if requeued.endedAt < request.invokedAt, requeued.queue == request.queue {
        record.queues[Int(request.queue)].requeues.append(.init(hold: hold, request: number))
      } else {
        channels[session].requeuing.append(hold)
      }
    }
  }

  /// The sessions that the harness closes after the run say nothing about the broker.
  mutating func lose(_ id: SessionID) throws(CheckerFailure) {
    let session = try place(of: id)
    guard !record.isOver, !record.sessions[session].isLost else { return }
    record.sessions[session].lostAt = now
    while let number = channels[session].holds.close(0, multiple: true) {
      record.holds[Int(number)].end = .abandoned
      record.holds[Int(number)].endPosition = position
    }
    // The broker may have sent a delivery to a consumer that never received one.
    if channels[session].sources.isEmpty,
      let client = record.sessions[session].owner.flatMap({ record.index.client($0.client) }),
      client.role == .consumer
    {
      record.queues[try record.index.place(of: client.queue)].consumerLosses.append(now)
    }
    for queue in channels[session].sources.map(Int.init) {
      consumerCounts[queue] -= 1
      record.queues[queue].consumerLosses.append(now)
      record.queues[queue].lastConsumerLoss = position
    }
    (channels[session].holds, channels[session].requeuing) = (OpenNumbers(), [])
    channels[session].sources = []
    channels[session].sending.lose()
  }
}

import Environment
import Harness
import Operations

extension RecordBuilder {
  @inline(__always)
  mutating func invoke(_ invocation: Invocation, in event: TimedEvent) throws(CheckerFailure) {
    let queue = try record.index.place(of: invocation.queue)
    record.queues[queue].lastActivity = event.at
    if let request = RequestRecord(invocation, queue: queue, at: now) {
      guard record.requests.count < Journal.maxRows else { throw Self.tooLong }
      let number = Int32(record.requests.count)
      try operations.open(invocation.operation, .request(number))
      record.requests.appendToLong(request)
      record.queues[queue].isConsumed = true
      return note(.requested, number)
    }
    guard case .publish(let message) = invocation.action else { return }
    guard record.index.lists(message.client) else {
      throw CheckerFailure("message \(message) is published by a client that the header omits")
    }
    if record.messages.isEmpty { keep(event) }
    let number = try add(
      MessageRecord(
        message: message, invokedAt: now, operation: invocation.operation.rawValue,
        queue: UInt16(queue)))
    try record.numbers.add(message, number)
    record.queues[queue].messages.appendToLong(number)
    var attempt: QueueAvailability.Attempt?
    if isLoading {
      attempt = record.queues[queue].availability.begin(
        from: record.index.client(invocation.client)?.node, at: event.at, record.messages)
    }
    try operations.open(invocation.operation, .publish(number, attempt))
    if invocation.lateMilliseconds > 0 { record.delays.append((number, invocation.late)) }
    if let original = resends?.observe(event.event) { record.resends?.append((number, original)) }
    note(.published, number)
  }

  mutating func add(_ message: MessageRecord) throws(CheckerFailure) -> Int32 {
    guard record.messages.count < Journal.maxRows else { throw Self.tooLong }
    record.messages.appendToLong(message)
    return Int32(record.messages.count - 1)
  }

  @inline(__always)
  mutating func write(_ written: Written, in event: TimedEvent) throws(CheckerFailure) {
    let session = try place(of: written.session)
    switch operations[written.operation] {
    case .publish(let message, _)?:
      let isInOrder = channels[session].lastPublish ?? 0 <= written.operation.rawValue
      if isInOrder { channels[session].lastPublish = written.operation.rawValue }
      write(message, as: written, isInOrder: isInOrder)
    case .request(let number)?: write(request: number, to: session, in: event)
    case nil: try writeLate(written, in: event)
    }
  }

  /// An operation may be written after its deadline has ended it.
  private mutating func writeLate(_ written: Written, in event: TimedEvent) throws(CheckerFailure) {
    guard operations.isPast(written.operation) else {
      throw CheckerFailure("operation \(written.operation) is written before it is invoked")
    }
    let session = Int(written.session.rawValue)
    if written.sequence == 0 {
      channels[session].sending.consumeUnseen()
      if record.sessions[session].lateRequest.at == .max {
        record.sessions[session].lateRequest = (position, now)
      }
    }
    switch unwritten.removeValue(forKey: written.operation) {
    case .publish(let message, _)?: return write(message, as: written, isInOrder: false)
    case .request(let number)? where record.requests[Int(number)].kind == .consume:
      keep(event, request: number)
    case .request(let number)?: channels[session].unansweredGets.append(number)
    case nil: if written.sequence > 0 { number(-1, as: written) }
    }
    note(.other)
  }

  @inline(__always)
  private mutating func write(_ message: Int32, as written: Written, isInOrder: Bool) {
    record.messages[Int(message)].session = Int32(written.session.rawValue)
    if !isInOrder { record.messages[Int(message)].flags.insert(.unordered) }
    if written.sequence > 0 {
      record.messages[Int(message)].flags.insert(.numbered)
      number(message, as: written)
    }
    note(.written, message)
  }

  private mutating func write(request number: Int32, to session: Int, in event: TimedEvent) {
    record.requests[Int(number)].session = Int32(session)
    let request = record.requests[Int(number)]
    attach(session, to: Int(request.queue))
    if request.kind == .get { channels[session].unansweredGets.append(number) }
    if request.kind == .consume {
      channels[session].sending.consume(
        prefetch: request.prefetch, invokedAt: request.invokedAt,
        recounts: record.disturbance.recounts)
    }
    if !request.isDequeue {
      record.queues[Int(request.queue)].requests.append(number)
      keep(event, subscription: number)
    }
    note(.requestWritten, number)
  }

  @inline(__always)
  mutating func complete(
    _ operation: OperationID, _ outcome: Outcome, in event: TimedEvent
  ) throws(CheckerFailure) {
    switch try operations.close(operation) {
    case .publish(let number, let attempt):
      resends?.observe(event.event)
      try complete(publish: number, outcome)
      guard let attempt else { return }
      record.queues[Int(record.messages[Int(number)].queue)].availability.end(
        attempt, of: number, outcome, at: event.at, record.messages)
    case .request(let number): try complete(request: number, outcome, in: event)
    }
  }

  @inline(__always)
  private mutating func complete(publish number: Int32, _ outcome: Outcome) throws(CheckerFailure) {
    var message = record.messages[Int(number)]
    switch outcome {
    case .ok(.confirmed): message.outcome = .confirmed
    case .ok(let answer):
      throw CheckerFailure(
        "publish \(message.operation) ends with the answer \(answer), not a confirm")
    case .fail(let failure): message.outcome = failure == .returned ? .returned : .notWritten
    case .info(.nacked): message.outcome = .nacked
    case .info(.closedInOrder) where !message.flags.contains(.numbered):
      message.outcome = .interrupted
      message.flags.insert(.closedInOrder)
      closedPublishes.append(number)
    case .info(let doubt): message.outcome = doubt == .timeout ? .timedOut : .interrupted
    }
    message.endedAt = now
    record.queues[Int(message.queue)].lastActivity = Instant(nanoseconds: now)
    record.messages[Int(number)] = message
    note(.completed, number)
    if message.isConfirmed {
      record.queues[Int(message.queue)].confirmed += 1
      if !message.flags.contains(.received) { countWaiting(message, by: 1) }
    } else if message.isUnanswered {
      // An ack may be recorded just before the timeout of its publish.
      if message.flags.contains(.promised) { confirmLate(message) }
      if message.session < 0 {
        unwritten[OperationID(message.operation)] = .publish(number, nil)
      } else if message.outcome == .timedOut, message.flags.isDisjoint(with: [.acked, .nacked]) {
        channels[Int(message.session)].hasTimedOut = true
      }
    }
  }

  /// Only the messages count that a client published to its own queue.
  @inline(__always)
  mutating func countWaiting(_ message: MessageRecord, by change: Int) {
    let queue = Int(message.queue)
    guard record.index.client(message.message.client)?.queue == record.queues[queue].id else {
      return
    }
    waitingCounts[queue] += change
    record.queues[queue].mostWaiting = max(record.queues[queue].mostWaiting, waitingCounts[queue])
  }

  private mutating func complete(
    request number: Int32, _ outcome: Outcome, in event: TimedEvent
  ) throws(CheckerFailure) {
    var request = record.requests[Int(number)]
    let (queue, session) = (Int(request.queue), Int(request.session))
    (request.endedAt, request.endPosition) = (now, position)
    record.queues[queue].lastActivity = event.at
    switch outcome {
    case .info: request.outcome = .indeterminate
    case .fail: request.outcome = .failed
    case .ok(.message(let receipt)):
      if record.holds.isEmpty { keep(event) }
      (request.outcome, request.hold) = (.delivered, Int32(record.holds.count))
      try receive(receipt, from: queue, askedAt: request.invokedAt, isTaken: request.kind == .take)
      let message = record.holds[Int(request.hold)].message
      if message >= 0, !record.messages[Int(message)].isDeadLetter {
        record.queues[queue].gets.appendToLong(number)
      }
    case .ok: request.outcome = .answered
    }
    record.requests[Int(number)] = request
    note(.requestCompleted, number)
    guard request.isDequeue else { return complete(subscription: number, outcome, in: event) }
    if request.isIndeterminate { return noteUnanswered(number) }
    if request.outcome == .answered { record.queues[queue].empties.append(number) }
    guard session >= 0 else { return }
    if request.kind == .get, let place = channels[session].unansweredGets.lastIndex(of: number) {
      channels[session].unansweredGets.remove(at: place)
    }
    if request.outcome == .answered, !record.sessions[session].isLost {
      channels[session].sending.noteLife(after: request.invokedAt)
    }
    if request.outcome != .failed, request.kind != .drain { proveRequeues(by: number) }
  }

  private mutating func complete(
    subscription number: Int32, _ outcome: Outcome, in event: TimedEvent
  ) {
    let request = record.requests[Int(number)]
    keep(event, subscription: number)
    if request.kind == .consume, request.session < 0, request.outcome != .failed {
      record.queues[Int(request.queue)].requests.append(number)
      unwritten[OperationID(request.operation)] = .request(number)
    }
    // Clients record the broker's cancel as a cancel that they did not send.
    if request.kind == .cancel, outcome == .fail(.notWritten),
      let session = currentSessions[ClientID(UInt32(request.client))]
    {
      record.sessions[session].brokerCancels.append(now)
    }
  }

  private mutating func keep(_ event: TimedEvent, subscription number: Int32) {
    let queue = Int(record.requests[Int(number)].queue)
    record.queues[queue].subscriptions.append(Int32(record.timeline.count))
    keep(event, request: number)
  }

  /// A dequeue without an answer may have brought something that nobody saw.
  mutating func noteUnanswered(_ number: Int32) {
    let request = record.requests[Int(number)]
    record.queues[Int(request.queue)].requests.append(number)
    if request.kind != .get {
      record.queues[Int(request.queue)].mayBeTakenUnseen = true
    } else if request.session < 0 {
      unwritten[OperationID(request.operation)] = .request(number)
    } else if !channels[Int(request.session)].doubtedQueues.contains(request.queue) {
      channels[Int(request.session)].doubtedQueues.append(request.queue)
    }
  }
}

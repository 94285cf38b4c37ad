import Environment

/// How messages come into a plain queue, and leave it.
extension PlainQueue {
  mutating func publish(
    _ message: QueuedMessage, _ isPersistent: Bool, _ session: SessionID, _ sequence: UInt64,
    _ output: inout PlainOutput
  ) {
    dropExpired(&output)
    if limits.overflow == .rejectPublish, wouldOverflow(with: message) {
      if limits.deadLettersRejectedPublishes, limits.deadLettering != .none {
        var letter = message
        letter.dropReason = .maxLength
        output.effects.append(.deadLetter(letter))
      }
      return output.effects.append(.refused(session, sequence: sequence))
    }
    nextNumber += 1
    var message = message
    message.isRecorded = isPersistent && settings.isDurable
    if marksRedelivered { message.returns = 1 }
    ready.append(message)
    if isMirrored { output.changes.append(.enqueued(message, session, sequence: sequence)) }
    let confirm = QueueEffect.confirm(session, sequence: sequence)
    if message.isRecorded {
      output.record(message, of: settings.group, then: confirm)
    } else {
      output.effects.append(confirm)
    }
  }

  private mutating func wouldOverflow(with message: QueuedMessage) -> Bool {
    ready.countBodies(limits.countsBodiesOnly)
    var size = ready.size
    size.add(message)
    return limits.areExceeded(count: ready.count + 1, bytes: size.limited)
  }

  /// Takes deliveries from who holds them, and does something with each message.
  mutating func release(
    _ numbers: ClosedRange<UInt64>, of id: ConsumerID,
    _ body: (inout PlainQueue, QueuedMessage) -> Void
  ) {
    guard let index = consumers.place(of: id) else { return }
    let messages = consumers.members[index].held.take(numbers)
    consumers.released(by: id, at: index)
    for message in messages { body(&self, message) }
  }

  /// Puts a message back to where it was; somebody may have seen it.
  mutating func restore(_ message: QueuedMessage) {
    var message = message
    message.returns += 1
    ready.restore(message)
  }

  /// After this no start of the node brings the message back.
  mutating func forget(_ message: QueuedMessage, _ output: inout PlainOutput) {
    if message.isRecorded { output.forget(message.number, of: settings.group) }
    if isMirrored { output.changes.append(.removed(message)) }
  }

  /// Parts with a message that nobody has acknowledged.
  mutating func drop(
    _ message: QueuedMessage, _ reason: DropReason, _ output: inout PlainOutput
  ) {
    forget(message, &output)
    var message = message
    message.dropReason = reason
    output.effects.append(.dropped(number: message.number, reason))
    if limits.deadLettering != .none { output.effects.append(.deadLetter(message)) }
  }

  mutating func purge(for session: SessionID, _ output: inout PlainOutput) {
    output.effects.append(.purged(session, count: ready.count))
    while let message = ready.popFirst() { forget(message, &output) }
  }

  /// Drops what has expired at the head. What lies behind it is not looked at.
  private mutating func dropExpired(_ output: inout PlainOutput) {
    while let first = ready.first, first.expiry < now, let message = ready.popFirst() {
      drop(message, .expired, &output)
    }
  }

  mutating func serve(_ output: inout PlainOutput) {
    dropExpired(&output)
    while let (id, delivery) = consumers.handNext(of: &ready) {
      output.effects.append(.deliver(id, delivery))
      dropExpired(&output)
    }
  }

  mutating func keepLength(_ output: inout PlainOutput) {
    ready.countBodies(limits.countsBodiesOnly)
    while limits.overflow == .dropHead,
      limits.areExceeded(count: ready.count, bytes: ready.size.limited),
      let message = ready.popFirst()
    {
      drop(message, .maxLength, &output)
    }
  }
}

/// Those who take messages.
extension PlainQueue {
  mutating func chooseActive(_ output: inout PlainOutput) {
    if let next = consumers.chooseActive() { output.effects.append(.activated(next)) }
  }

  /// Whether one more consumer may come.
  func mayConsume(_ isExclusive: Bool) -> Bool {
    if isExclusive { return consumerCount == 0 }
    guard let exclusive, let place = consumers.place(of: exclusive) else { return true }
    return consumers.members[place].status == .cancelled
  }

  /// A consumer has left.
  func endIfDeserted(_ output: inout PlainOutput) {
    if settings.endsWithConsumers, consumerCount == 0 { output.effects.append(.unused) }
  }

  mutating func get(for id: ConsumerID, _ output: inout PlainOutput) {
    lastUse = now
    dropExpired(&output)
    let delivery = ready.popFirst().map { consumers.hand($0, toGetter: id) }
    output.effects.append(.got(id, delivery, remaining: ready.count))
  }

  mutating func close(_ session: SessionID, _ output: inout PlainOutput) {
    let leaving = consumers.members.map(\.id).filter { $0.session == session }
    let hadConsumers = consumerCount > 0
    if !leaving.isEmpty { lastUse = now }
    for id in leaving {
      consumers.cancel(id)
      release(0...UInt64.max, of: id) { $0.restore($1) }
    }
    chooseActive(&output)
    if hadConsumers { endIfDeserted(&output) }
  }

  mutating func reportDisuse(_ output: inout PlainOutput) {
    guard let expiry = limits.expiry, consumerCount == 0, lastUse + expiry < now else { return }
    lastUse = now
    output.effects.append(.unused)
  }
}

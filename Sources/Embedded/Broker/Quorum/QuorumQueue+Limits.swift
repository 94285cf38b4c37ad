import Environment

extension QuorumQueue {
  /// Parts with a message that nobody has acknowledged.
  mutating func drop(
    _ message: QueuedMessage, _ reason: DropReason, _ effects: inout [QueueEffect]
  ) {
    var message = message
    message.dropReason = reason
    effects.append(.dropped(number: message.number, reason))
    switch limits.effectiveDeadLettering {
    case .none: break
    case .atMostOnce: effects.append(.deadLetter(message))
    case .atLeastOnce:
      _ = deadLetters.append(message)
      forwardDeadLetters(&effects)
    }
  }

  /// Drops what has expired at the head. What lies behind it is not looked at.
  mutating func dropExpired(_ effects: inout [QueueEffect]) {
    while let first = ready.first, first.expiry < now, let message = ready.popFirst() {
      drop(message, .expired, &effects)
    }
  }

  /// Brings the queue back to its limits, or tells publishers of it.
  mutating func keepLimits(_ effects: inout [QueueEffect]) {
    ready.countBodies(limits.countsBodiesOnly)
    deadLetters.countBodies(limits.countsBodiesOnly)
    guard isRefusing || limits.maxLength != nil || limits.maxBytes != nil else { return }
    if limits.overflow == .dropHead {
      while isTooLong, let message = ready.popFirst() { drop(message, .maxLength, &effects) }
    }
    let (count, bytes) = limitedSize
    let isRefusing =
      limits.overflow == .rejectPublish
      && (self.isRefusing
        ? !limits.leaveRoom(count: count, bytes: bytes)
        : limits.areExceeded(count: count, bytes: bytes))
    guard isRefusing != self.isRefusing else { return }
    self.isRefusing = isRefusing
    for session in sessions { effects.append(.acceptPublishes(session.id, !isRefusing)) }
  }

  private var isTooLong: Bool {
    let (count, bytes) = limitedSize
    return limits.areExceeded(count: count, bytes: bytes)
  }

  /// Dead letters that are kept here take space too.
  private var limitedSize: (count: Int, bytes: Int) {
    (ready.count + deadLetters.count, ready.size.limited + deadLetters.size.limited)
  }

  mutating func configure(_ limits: QueueLimits, _ effects: inout [QueueEffect]) {
    self.limits = limits
    guard limits.effectiveDeadLettering != .atLeastOnce else { return }
    // What is on its way is still waited for; the rest goes by the new rule.
    for letter in deadLetters.take(lastForwarded + 1...UInt64.max) {
      if limits.effectiveDeadLettering == .atMostOnce { effects.append(.deadLetter(letter)) }
    }
    lastForwarded = deadLetters.nextNumber - 1
  }

  mutating func confirmDeadLetters(
    _ numbers: ClosedRange<UInt64>, _ effects: inout [QueueEffect]
  ) {
    guard numbers.lowerBound <= lastForwarded else { return }
    forwardedCount -= deadLetters.settle(numbers.clamped(to: 0...lastForwarded))
    forwardDeadLetters(&effects)
  }

  private mutating func forwardDeadLetters(_ effects: inout [QueueEffect]) {
    let room = Self.forwardLimit - forwardedCount
    guard room > 0 else { return }
    for letter in deadLetters.deliveries(from: lastForwarded + 1, limit: room) {
      effects.append(.forward(letter))
      lastForwarded = letter.number
      forwardedCount += 1
    }
  }

  mutating func purge(for session: SessionID, _ effects: inout [QueueEffect]) {
    effects.append(.purged(session, count: ready.count))
    ready = ReadyMessages()
  }

  mutating func reportDisuse(_ effects: inout [QueueEffect]) {
    guard let expiry = limits.expiry, consumerCount == 0, lastUse + expiry < now else { return }
    // If the queue is still there after as long again, the next leader tries once more.
    lastUse = now
    effects.append(.unused)
  }
}

import Environment
import Harness
import Operations

extension Ledger {
  mutating func invoke(_ invocation: Invocation, at: Instant) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    guard case .publish(let message) = invocation.action else {
      let epoch = queues[queue].proofs(before: at)
      if invocation.action == .take || invocation.action == .drain {
        queues[queue].mayHideDeliveries = true
      }
      queues[queue].doubt.begin(invocation.action, epoch: epoch)
      try operations.open(
        invocation.operation,
        .other(OtherOperation(action: invocation.action, queue: queue, at: at, epoch: epoch)))
      return
    }
    var state = MessageState()
    state.invokedAt = at.nanoseconds
    state.operation = invocation.operation.rawValue
    state.queue = UInt16(queue)
    guard index.lists(message.client) else {
      throw CheckerFailure("message \(message) is published by a client that the header omits")
    }
    let slot = try messages.add(message, state)
    try operations.open(invocation.operation, .publish(slot))
    queues[queue].totals.attempts += 1
  }

  mutating func write(_ written: Written) throws(CheckerFailure) {
    let place = try sessions.place(of: written.session)
    switch operations[written.operation] {
    case .publish(let slot):
      messages[slot].session = written.session.rawValue
      if let last = sessions[place].lastWritten, last > written.operation.rawValue {
        messages[slot].flags.insert(.unordered)
      } else {
        sessions[place].lastWritten = written.operation.rawValue
      }
    case .other(var other):
      other.session = written.session
      operations.update(written.operation, .other(other))
      ask(other, written.operation, through: place)
    case nil:
      // An operation may be written after its deadline has ended it.
      guard operations.isPast(written.operation) else {
        throw CheckerFailure("operation \(written.operation) is written before it is invoked")
      }
      if written.sequence == 0 { sessions[place].sending.consumeUnseen() }
      if let late = unwrittenGets.removeValue(forKey: written.operation) {
        sessions[place].unseen.append(late)
      }
    }
  }

  /// A session starts to get messages from a queue.
  private mutating func ask(_ other: OtherOperation, _ operation: OperationID, through place: Int) {
    join(place, other.queue)
    switch other.action {
    case .consume(let prefetch):
      // The broker may have ended an earlier consumer; nobody read what was on its way to that one.
      if sessions[place].hasConsumed { queues[other.queue].mayHideDeliveries = true }
      sessions[place].hasConsumed = true
      let allowance = criteria.allowance(of: queues[other.queue].description.id)
      queues[other.queue].cancels.subscribe(
        prefetch: allowance?.acknowledgesAutomatically == true ? 0 : Int(prefetch))
      sessions[place].sending.consume(
        prefetch: prefetch, invokedAt: other.at.nanoseconds, recounts: disturbance.recounts)
    case .get:
      sessions[place].unseen.append(
        UnseenGet(operation: operation, queue: other.queue, epoch: other.epoch))
    case .cancel:
      queues[other.queue].cancels.cancel()
      sessions[place].hasConsumed = false
      if !criteria.rules.boundsCancels { queues[other.queue].mayHideDeliveries = true }
    case .take, .drain, .publish: break
    }
  }

  mutating func complete(
    _ operation: OperationID, _ outcome: Outcome, at: Instant
  ) throws(CheckerFailure) {
    switch try operations.close(operation) {
    case .publish(let slot):
      let end = try Self.end(outcome, of: operation)
      messages[slot].complete(end, at: at)
    case .other(let other):
      if other.action == .get { answer(other, operation, outcome) }
      try complete(other, outcome, at: at)
    }
  }

  /// Notes of a get whether it is known what it brought.
  private mutating func answer(
    _ other: OtherOperation, _ operation: OperationID, _ outcome: Outcome
  ) {
    if case .info = outcome {
      guard other.session == nil else { return }
      unwrittenGets[operation] = UnseenGet(
        operation: operation, queue: other.queue, epoch: other.epoch)
      return
    }
    guard let session = other.session else { return }
    let place = Int(session.rawValue)
    guard let entry = sessions[place].unseen.firstIndex(where: { $0.operation == operation })
    else { return }
    let known = sessions[place].unseen.remove(at: entry)
    if known.isCounted { queues[known.queue].doubt.end(.take, epoch: known.epoch) }
  }

  private mutating func complete(
    _ other: OtherOperation, _ outcome: Outcome, at: Instant
  ) throws(CheckerFailure) {
    if case .info = outcome { return }
    queues[other.queue].doubt.end(other.action, epoch: other.epoch)
    guard case .ok(let answer) = outcome else { return }
    if case .cancel = other.action { queues[other.queue].cancels.answer(at: at.nanoseconds) }
    if case .message(let receipt) = answer {
      try receive(receipt, from: other.queue, at: at, asked: other.at)
      // The broker forgets what is taken: as good as an ack that cannot be lost.
      guard other.action == .take else { return }
      try settle(
        Settlement(session: receipt.session, tag: receipt.tag, multiple: false, kind: .ack),
        at: at)
    } else if let session = other.session {
      // The broker answered, so that the session was alive after the operation was invoked.
      try noteLife(of: sessions.place(of: session), after: other.at.nanoseconds)
    }
  }

  private static func end(
    _ outcome: Outcome, of operation: OperationID
  ) throws(CheckerFailure) -> PublishEnd {
    switch outcome {
    case .ok(.confirmed): return .confirmed
    case .ok(let answer):
      throw CheckerFailure("publish \(operation) ends with the answer \(answer), not a confirm")
    case .fail(.notWritten): return .refused
    case .fail(.returned): return .returned
    case .info: return .doubtful
    }
  }
}

import DequeModule
import Environment
import Harness
import Operations

extension Interpreter {
  /// Takes what a client's session reports: records it, then lets the client go on.
  mutating func receive(
    _ event: SessionEvent, of client: ClientID, at now: Instant, into actions: inout [Action]
  ) {
    let index = Int(client.rawValue)
    if clients[index].rounds != nil, followRound(event, of: index, at: now, into: &actions) {
      return advance(index, at: now, into: &actions)
    }
    switch event {
    case .opened(let incarnation):
      let session = newSession()
      clients[index].session = Client.Session(id: session, incarnation: incarnation)
      clients[index].refusal = nil
      let opening = SessionOpening(
        session: session, client: client, node: clients[index].node)
      record(.sessionOpened(opening), at: now, into: &actions)
    case .lost(let incarnation, let reason):
      lose(incarnation, of: index, reason: reason, at: now, into: &actions)
    case .written(Self.flushing(client), _, _): break
    case .completed(Self.flushing(client), let outcome):
      if case .counted(let ready, _) = outcome { clients[index].flush = .answered(ready: ready) }
    case .completed(let operation, .accepted) where operation == clients[index].pipelinedCancel:
      break
    case .completed(let operation, let outcome):
      // Deliveries for the cancelled consumer may arrive until the broker has taken the consume.
      if let cancel = clients[index].pipelinedCancel.take(), cancel != operation {
        complete(cancel, outcome, of: index, at: now, into: &actions)
      }
      complete(operation, outcome, of: index, at: now, into: &actions)
    case .attemptFailed(let reason, let code):
      clients[index].refusal = code.map(Refusal.isCertain) == true ? reason : nil
    case .consumerCancelled where clients[index].staysCancelled:
      clients[index].consumer = .cancelled
      // A cancel that is not sent tells the checkers that it no longer expects deliveries.
      let operation = invoke(.cancel, by: index, at: now, into: &actions)
      record(.completed(operation, .fail(.notWritten)), at: now, into: &actions)
    // During a pipelined resubscription, it is unknown which subscription the broker has cancelled.
    case .consumerCancelled
    where clients[index].closesChannelWhenCancelled || clients[index].pipelinedCancel != nil:
      clients[index].consumer = .closing
      actions.append(.submit(client, .closeChannel))
    case .consumerCancelled:
      clients[index].consumer = .idle(retryAt: now + Self.consumeRetry)
    default:
      note(event, of: index, at: now, into: &actions)
    }
    advance(index, at: now, into: &actions)
  }

  private mutating func lose(
    _ incarnation: UInt32, of index: Int, reason: SessionLoss, at now: Instant,
    into actions: inout [Action]
  ) {
    guard let session = clients[index].session(of: incarnation) else { return }
    clients[index].session = nil
    if clients[index].flush != .none { clients[index].flush = .unanswered }
    clients[index].held.removeAll()
    clients[index].consumer = .idle(retryAt: now + Self.consumeRetry)
    record(.sessionLost(session, reason: reason), at: now, into: &actions)
  }

  /// Events that are recorded and change little else.
  private mutating func note(
    _ event: SessionEvent, of index: Int, at now: Instant, into actions: inout [Action]
  ) {
    switch event {
    case .written(let operation, let incarnation, let sequence):
      guard let session = clients[index].session(of: incarnation) else { return }
      if sequence > 0 { clients[index].session?.unanswered.append(sequence) }
      record(
        .written(Written(operation: operation, session: session, sequence: sequence)),
        at: now, into: &actions)
    case .delivered(let incarnation, let receipt):
      guard let session = clients[index].session(of: incarnation) else { return }
      let delivery = Delivery(
        queue: clients[index].description.queue, receipt: Receipt(receipt, session: session))
      record(.delivered(delivery), at: now, into: &actions)
      hold(receipt, incarnation: incarnation, of: index, at: now, into: &actions)
    case .settled(let incarnation, let tag, let multiple, let kind):
      guard let session = clients[index].session(of: incarnation) else { return }
      record(
        .settled(Settlement(session: session, tag: tag, multiple: multiple, kind: kind)),
        at: now, into: &actions)
    case .answered(let incarnation, let sequence, let multiple, let positive):
      guard let session = clients[index].session(of: incarnation) else { return }
      clients[index].session?.noteAnswer(to: sequence, multiple: multiple)
      record(
        .answered(
          ConfirmAnswer(
            session: session, sequence: sequence, multiple: multiple, positive: positive)),
        at: now, into: &actions)
    case .returned(let incarnation, let message):
      guard let session = clients[index].session(of: incarnation) else { return }
      record(.returned(session, message), at: now, into: &actions)
    case .opened, .lost, .completed, .consumerCancelled, .attemptFailed, .closeAnswered: break
    }
  }

  private mutating func hold(
    _ receipt: SessionReceipt, incarnation: UInt32, of index: Int, at now: Instant,
    into actions: inout [Action]
  ) {
    count({ $0.delivered += 1 }, for: index)
    if let offset = receipt.offset { noteRead(of: receipt.message, at: offset, by: index) }
    let isAutomatic = clients[index].acknowledgesAutomatically
    if isAutomatic, let session = clients[index].session(of: incarnation) {
      let ack = Settlement(session: session, tag: receipt.tag, multiple: false, kind: .ack)
      record(.settled(ack), at: now, into: &actions)
    }
    guard case .consume(let consumption) = clients[index].behaviour else { return }
    let choice = consumption.answers.choice(
      of: clients[index].description.id, number: clients[index].received)
    clients[index].received += 1
    if isAutomatic {
      if choice == .drop, phase != .drain, clients[index].session(of: incarnation) != nil {
        actions.append(.submit(clients[index].description.id, .drop))
      }
      return
    }
    var held = Client.Held(
      due: now + consumption.hold, incarnation: incarnation, tag: receipt.tag, choice: choice)
    guard let habits = clients[index].habits else { return clients[index].held.append(held) }
    if case .settle(let kind) = choice {
      let handling = habits.handling(of: clients[index].received, settledAs: kind)
      (held.due, held.reach) = (held.due + handling.delay, handling.reach)
    }
    held.due = loadBegan + habits.resumption(from: held.due - loadBegan)
    // It waits behind a settlement that is to cover several deliveries.
    if let last = clients[index].held.last(where: { $0.reach != .single }) {
      held.due = max(held.due, last.due)
    }
    let place = clients[index].held.lastIndex { $0.due <= held.due }
    clients[index].held.insert(held, at: place.map { $0 + 1 } ?? 0)
  }

  mutating func complete(
    _ operation: OperationID, _ outcome: SessionOutcome, of index: Int, at now: Instant,
    into actions: inout [Action]
  ) {
    clients[index].outstanding -= 1
    clients[index].resender?.end(operation, isConfirmed: outcome == .confirmed, at: now)
    if clients[index].consumer == .asked(operation) { answered(index, outcome, at: now) }
    completeCancel(operation, outcome, of: index, at: now)
    if outcome == .confirmed { count({ $0.confirmed += 1 }, for: index) }
    if phase == .drain, outcome == .confirmed { clients[index].stream?.isMarkerConfirmed = true }
    if outcome == .empty { count({ $0.emptyGets += 1 }, for: index) }
    record(.completed(operation, history(outcome, of: index)), at: now, into: &actions)
    if case .message(let incarnation, let receipt) = outcome {
      hold(receipt, incarnation: incarnation, of: index, at: now, into: &actions)
    }
  }

  private func history(_ outcome: SessionOutcome, of index: Int) -> Outcome {
    switch outcome {
    case .confirmed: .ok(.confirmed)
    case .empty: .ok(.empty)
    case .accepted, .counted: .ok(.accepted)
    case .failed(let failure): .fail(failure)
    case .indefinite(let doubt, _): .info(doubt)
    case .message(let incarnation, let receipt):
      if let session = clients[index].session(of: incarnation) {
        .ok(.message(Receipt(receipt, session: session)))
      } else {
        .info(.connectionLost)
      }
    }
  }
}

extension Receipt {
  init(_ receipt: SessionReceipt, session: SessionID) {
    self.init(
      session: session, tag: receipt.tag, message: receipt.message,
      redelivered: receipt.redelivered, defects: receipt.defects)
    offset = receipt.offset
  }
}

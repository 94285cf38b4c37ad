import Environment
import Harness
import Operations

/// Consumers that have a `ConsumerLifecycle`.
extension Interpreter {
  /// Subscribes or leaves if that is due; returns when the next change is.
  mutating func followLifecycle(
    _ index: Int, prefetch: Int, incarnation: UInt32, at now: Instant, into actions: inout [Action]
  ) -> Instant? {
    switch clients[index].consumer {
    case .idle(let retryAt):
      var start = retryAt
      if phase == .load, let planned = clients[index].schedule?.nextStart(loadBegan: loadBegan) {
        start = max(start, planned)
      }
      if start > now { return start }
      subscribe(index, prefetch: prefetch, incarnation: incarnation, at: now, into: &actions)
    case .consuming:
      guard phase == .load, let end = clients[index].schedule?.end(acceptedBy: now) else { break }
      if end > now { return end }
      depart(index, prefetch: prefetch, incarnation: incarnation, at: now, into: &actions)
    case .asked, .cancelling, .closing, .cancelled: break
    }
    return nil
  }

  /// Takes the end of an operation if it is the client's basic.cancel.
  mutating func completeCancel(
    _ operation: OperationID, _ outcome: SessionOutcome, of index: Int, at now: Instant
  ) {
    guard case .cancelling(let awaited, let reusesTag) = clients[index].consumer,
      awaited == operation
    else { return }
    guard outcome == .accepted else {
      // The cancel was never sent, or the loss of the session is reported next.
      clients[index].consumer = .consuming
      return
    }
    let incarnation = clients[index].session?.incarnation
    clients[index].schedule?.confirmCancel(reusingTag: reusesTag, incarnation: incarnation)
    clients[index].consumer = .idle(retryAt: now)
  }

  private mutating func subscribe(
    _ index: Int, prefetch limit: Int, incarnation: UInt32, at now: Instant,
    into actions: inout [Action]
  ) {
    let client = clients[index].description
    let queue = queueNames[Int(client.queue.rawValue)]
    let prefetch = clients[index].acknowledgesAutomatically ? 0 : limit
    guard
      var subscription = clients[index].schedule?
        .subscribe(to: queue, prefetch: prefetch, incarnation: incarnation)
    else { return }
    subscription.offset = clients[index].stream?.attach()
    if subscription.offset != nil { subscription.priority = nil }
    let action = Operations.Action.consume(prefetch: UInt16(clamping: prefetch))
    let operation = invoke(action, by: index, at: now, into: &actions)
    clients[index].outstanding += 1
    clients[index].consumer = .asked(operation)
    clients[index].session?.subscriptions += 1
    guard let cancel = clients[index].pipelinedCancel else {
      return actions.append(.submit(client.id, .subscribe(operation, subscription)))
    }
    subscription.prefetch = prefetch
    actions.append(
      .submit(client.id, .resubscribe(cancel: cancel, consume: operation, subscription)))
  }

  private mutating func depart(
    _ index: Int, prefetch: Int, incarnation: UInt32, at now: Instant, into actions: inout [Action]
  ) {
    guard let tag = clients[index].schedule?.tag,
      let turn = clients[index].schedule?.depart(at: now)
    else { return }
    let command: SessionCommand
    clients[index].consumer = .closing
    switch turn.departure {
    case .resubscribe, .cancel:
      let operation = invoke(.cancel, by: index, at: now, into: &actions)
      clients[index].outstanding += 1
      if turn.isPipelined {
        clients[index].pipelinedCancel = operation
        return subscribe(
          index, prefetch: prefetch, incarnation: incarnation, at: now, into: &actions)
      }
      clients[index].consumer = .cancelling(operation, reusesTag: turn.reusesTag)
      command = .cancel(operation, tag: tag)
    case .closeChannel: command = .closeChannel
    case .closeConnection: command = .closeConnection
    case .dropConnection: command = .drop
    }
    actions.append(.submit(clients[index].description.id, command))
  }
}

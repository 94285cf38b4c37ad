import AMQP
import Environment

/// What queues say, on its way to sessions.
extension BrokerNode {
  /// Tells what an order to a quorum queue came to.
  mutating func tell(_ effects: [QueueEffect], of order: QueueOrder, _ queue: UInt32) {
    var isTaken = true
    for effect in effects {
      switch effect {
      case .unknownSession, .missingPublishes, .missingConsumers: isTaken = false
      default: break
      }
      tell(effect, of: queue)
    }
    guard isTaken, order.correlation > 0, let session = order.command.session else { return }
    hosted.noteApplied(order.correlation, of: session, queue)
  }

  mutating func tellApplied() {
    for run in hosted.takeApplied() {
      observeConfirms(run)
      post(.event(queue: run.queue, .applied(run.session, run.numbers)), to: run.session.node)
    }
  }

  mutating func tell(_ effect: QueueEffect, of queue: UInt32) {
    switch effect {
    case .opened(let session, let isAccepting):
      if !isAccepting { post(.accepts(session, false), of: queue) }
    case .unknownSession(let session): post(.unknown(session), of: queue)
    case .missingPublishes(let session, _), .missingConsumers(let session, _):
      post(.resend(session), of: queue)
    case .confirm(let session, let sequence):
      // Those of quorum queues are told with all other orders.
      if hosted.homes.place(of: queue) != nil || mirrored.place(of: queue) != nil {
        hosted.noteApplied(sequence, of: session, queue)
      }
    case .refused(let session, let sequence):
      transitions.record(.lengthLimitReject)
      post(.refused(session, sequence), of: queue)
    case .acceptPublishes(let session, let isAccepting):
      if !isAccepting { transitions.record(.lengthLimitReject) }
      post(.accepts(session, isAccepting), of: queue)
    case .consuming(let id): post(.consuming(id), of: queue)
    case .consumeRefused(let id): post(.consumeRefused(id), of: queue)
    case .deliver(let id, let delivery):
      post(.deliver(id, HandedMessage(delivery)), of: queue)
    case .got(let id, let delivery, let remaining):
      post(
        .got(id, delivery.map { HandedMessage($0) }, remaining: UInt32(clamping: remaining)),
        of: queue)
    case .getRefused(let id): post(.getRefused(id), of: queue)
    case .purged(let session, let count):
      transitions.record(.purge)
      post(.purged(session, count: UInt32(clamping: count)), of: queue)
    case .deadLetter(let message): bury(message, from: queue)
    case .forward(let letter):
      transitions.record(.atLeastOnceDeadLetter)
      forward(letter, from: queue)
    case .unused:
      // The removal may wait long for a majority, and cannot be withdrawn.
      if let place = hosted.homes.place(of: queue), hosted.homes[place].queue.limits.expiry != nil {
        hosted.homes[place].isBeingDeleted = true
      }
      change(.removeQueues([queue]), then: .nothing)
    case .cancelled: transitions.record(.consumerCancel)
    case .activated: transitions.record(.activeConsumerChosen)
    case .dropped(_, let reason): transitions.record(drop: reason)
    }
  }

  private mutating func post(_ event: SessionEvent, of queue: UInt32) {
    post(.event(queue: queue, event), to: event.session.node)
  }

  // MARK: - Plain queues

  /// Gives an order of a session to a plain queue that lives here.
  mutating func take(_ order: QueueOrder, home: UInt32) {
    guard let command = order.plainCommand else { return }
    if case .publish(let session, let sequence, _, _, _) = command,
      let place = hosted.homes.place(of: home), hosted.homes[place].isBeingDeleted
    {
      return post(.refused(session, sequence), of: home)
    }
    self.order(command, home: home)
    // A publish is done when the queue says so.
    if case .publish = command { return }
    if order.correlation > 0, let session = order.command.session {
      hosted.noteApplied(order.correlation, of: session, home)
    }
  }

  mutating func order(_ command: PlainCommand, home: UInt32) {
    guard let place = hosted.homes.place(of: home) else { return }
    var output = PlainOutput()
    observeStart(ofHome: place)
    hosted.homes[place].queue.apply(command, at: now, into: &output)
    observe(command, output: output, atHome: place)
    if let due = hosted.homes[place].queue.nextTimeout { wake(at: due) }
    var mark = storage.journal.last
    for record in output.records {
      if case .dropped = record.kind, configuration.planted.contains(.acksNotStored) { continue }
      mark = storage.journal.append(record)
    }
    if !output.changes.isEmpty { multicast(output.changes, of: home) }
    for effect in output.effects { tell(effect, of: home) }
    for effect in output.held { hold(.effect(queue: home, effect), until: mark) }
  }
}

extension QueueOrder {
  /// The order for a plain queue, which confirms a publish by its correlation; nil if it has none.
  var plainCommand: PlainCommand? {
    switch command {
    case .enqueue(let session, _, let payload, let timeToLive):
      .publish(
        session, sequence: correlation, payload: payload, isPersistent: isPersistent,
        timeToLive: timeToLive)
    case .consume(let id, let prefetch, let priority):
      .consume(id, prefetch: prefetch, priority: priority, isExclusive: isExclusive)
    case .setPrefetch(let id, let prefetch): .setPrefetch(id, prefetch)
    case .cancel(let id): .cancel(id)
    case .get(let id): .get(id)
    case .settle(let id, let numbers): .settle(id, numbers)
    case .giveBack(let id, let numbers): .giveBack(id, numbers)
    case .discard(let id, let numbers): .discard(id, numbers)
    case .purge(let session): .purge(session)
    case .close(let session): .close(session)
    case .configure(let limits): .configure(limits)
    case .touch: .touch
    case .timeout: .timeout
    case .open, .nodeDown, .nodeUp, .nodeRemoved, .deadLettersConfirmed, .activateByPriority: nil
    }
  }
}

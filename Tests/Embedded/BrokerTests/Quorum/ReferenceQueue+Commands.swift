import Broker
import Environment

extension ReferenceQueue {
  mutating func perform(_ command: QuorumCommand) {
    switch command {
    case .open(let id):
      if session(id) == nil { sessions.append(Session(id: id)) }
      effects.append(.opened(id, acceptsPublishes: !isRefusing))
    case .enqueue(let id, let sequence, let payload, let timeToLive):
      enqueue(id, sequence, payload, timeToLive)
    case .consume(let id, let prefetch, let priority): consume(id, prefetch, priority)
    case .setPrefetch(let id, let prefetch):
      if let index = consumer(id), !consumers[index].isCancelled {
        consumers[index].prefetch = prefetch == 0 ? 2000 : Int(prefetch)
      }
    case .cancel(let id):
      if let index = consumer(id) {
        consumers[index].isCancelled = true
        lastUse = now
        chooseActive()
      }
      effects.append(.cancelled(id))
    case .get(let id): get(id)
    case .settle(let id, let numbers): _ = release(id, numbers)
    case .giveBack(let id, let numbers):
      let isLimited = (limits.deliveryLimit ?? settings.defaultDeliveryLimit) != nil
      for message in release(id, numbers) { takeBack(message, toTail: !isLimited) }
    case .discard(let id, let numbers):
      for message in release(id, numbers) { drop(message, .rejected) }
    case .purge(let id):
      effects.append(.purged(id, count: waiting.count))
      (returned, arrived) = ([], [])
    case .close(let id): close(id)
    case .nodeDown(let node): lose(node)
    case .nodeUp(let node): regain(node)
    case .nodeRemoved(let node):
      for session in sessions where session.id.node == node { close(session.id) }
    case .configure(let limits): configure(limits)
    case .touch: lastUse = now
    case .activateByPriority: preconditionFailure("CommandSource does not generate it")
    case .timeout:
      let isUsed = consumers.contains { !$0.isCancelled }
      if let expiry = limits.expiry, !isUsed, now > lastUse + expiry {
        effects.append(.unused)
        lastUse = now
      }
    case .deadLettersConfirmed(let numbers):
      letters.removeAll { numbers.contains($0.number) && $0.number <= sentLetters }
      sendLetters()
    }
  }

  private mutating func enqueue(
    _ id: SessionID, _ sequence: UInt64, _ payload: [UInt8], _ timeToLive: Duration?
  ) {
    guard let index = session(id) else { return effects.append(.unknownSession(id)) }
    let next = sessions[index].publishes + 1
    if sequence > next { return effects.append(.missingPublishes(id, next: next)) }
    if sequence == next {
      sessions[index].publishes = next
      accepted += 1
      let times = [timeToLive, limits.timeToLive].compactMap { $0 }
      let expiry = times.map { now + $0 }.min() ?? .never
      arrived.append(QueuedMessage(payload: payload, number: accepted, expiry: expiry))
    }
    effects.append(.confirm(id, sequence: sequence))
  }

  /// Whether a consumer or getter is the next of its session.
  private mutating func isNext(_ id: ConsumerID) -> Bool {
    guard let index = session(id.session) else {
      effects.append(.unknownSession(id.session))
      return false
    }
    let next = sessions[index].consumers + 1
    if id.number > next { effects.append(.missingConsumers(id.session, next: next)) }
    if id.number == next { sessions[index].consumers = next }
    return id.number == next
  }

  private mutating func consume(_ id: ConsumerID, _ prefetch: UInt32, _ priority: Int32) {
    if isNext(id) {
      consumers.append(
        Consumer(
          id: id, prefetch: prefetch == 0 ? 2000 : Int(prefetch), priority: priority,
          rank: tick()))
    }
    if consumer(id) != nil {
      effects.append(.consuming(id))
      chooseActive()
    }
  }

  private mutating func get(_ id: ConsumerID) {
    if settings.hasSingleActiveConsumer { return effects.append(.getRefused(id)) }
    lastUse = now
    expire()
    if isNext(id) {
      if waiting.isEmpty { return effects.append(.got(id, nil, remaining: 0)) }
      consumers.append(Consumer(id: id, prefetch: 1, priority: 0, isCancelled: true))
      let delivery = hand(takeFirst(), to: consumers.count - 1)
      effects.append(.got(id, delivery, remaining: waiting.count))
    } else if let index = consumer(id), let delivery = consumers[index].held.first {
      effects.append(.got(id, delivery, remaining: waiting.count))
    }
  }

  private mutating func release(
    _ id: ConsumerID, _ numbers: ClosedRange<UInt64>
  ) -> [QueuedMessage] {
    guard let index = consumer(id) else { return [] }
    let released = consumers[index].held.filter { numbers.contains($0.number) }
    consumers[index].held.removeAll { numbers.contains($0.number) }
    return released.map(\.message)
  }

  private mutating func takeBack(_ message: QueuedMessage, toTail: Bool) {
    var message = message
    message.returns += 1
    let limit = limits.deliveryLimit ?? settings.defaultDeliveryLimit ?? .max
    if message.returns > limit {
      drop(message, .deliveryLimit)
    } else if toTail {
      arrived.append(message)
    } else {
      returned.append(message)
    }
  }

  private mutating func close(_ id: SessionID) {
    guard session(id) != nil else { return }
    sessions.removeAll { $0.id == id }
    for consumer in consumers where consumer.id.session == id {
      lastUse = now
      for delivery in consumer.held { takeBack(delivery.message, toTail: false) }
    }
    consumers.removeAll { $0.id.session == id }
    chooseActive()
  }

  private mutating func lose(_ node: UInt32) {
    for index in consumers.indices where consumers[index].id.session.node == node {
      for delivery in consumers[index].held { takeBack(delivery.message, toTail: false) }
      consumers[index].held = []
      consumers[index].isAway = true
      if active == consumers[index].id { consumers[index].rank = tick() }
    }
    chooseActive()
  }

  private mutating func regain(_ node: UInt32) {
    for index in consumers.indices where consumers[index].id.session.node == node {
      consumers[index].isAway = false
    }
    updateWaiting()
    chooseActive()
    let mayHaveRefused = isRefusing || limits.overflow == .rejectPublish
    for session in sessions where session.id.node == node && mayHaveRefused {
      effects.append(.acceptPublishes(session.id, !isRefusing))
    }
  }

  private mutating func configure(_ limits: QueueLimits) {
    self.limits = limits
    if limits.deadLettering == .atLeastOnce, limits.overflow == .rejectPublish { return }
    for letter in letters where letter.number > sentLetters && limits.deadLettering != .none {
      effects.append(.deadLetter(letter.message))
    }
    letters.removeAll { $0.number > sentLetters }
    sentLetters = letterCount
  }
}

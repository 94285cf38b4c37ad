import DequeModule
import Environment

extension QuorumQueue {
  /// Whether `id` is new and next in its session. If it comes too early, the session is told.
  private mutating func admit(_ id: ConsumerID, _ effects: inout [QueueEffect]) -> Bool {
    let (index, isFound) = search(id.session)
    guard isFound else {
      effects.append(.unknownSession(id.session))
      return false
    }
    let next = sessions[index].nextConsumer
    if id.number > next { effects.append(.missingConsumers(id.session, next: next)) }
    guard id.number == next else { return false }
    sessions[index].nextConsumer += 1
    return true
  }

  mutating func consume(
    _ id: ConsumerID, prefetch: UInt32, priority: Int32, _ effects: inout [QueueEffect]
  ) {
    if admit(id, &effects) {
      consumers.add(id, prefetch: Subscriber.bounded(prefetch), priority: priority)
    } else if consumers.place(of: id) == nil {
      return
    }
    effects.append(.consuming(id))
    chooseActive(&effects)
    consumers.updateLine(of: id)
  }

  mutating func cancel(_ id: ConsumerID, _ effects: inout [QueueEffect]) {
    if consumers.place(of: id) != nil {
      consumers.cancel(id)
      lastUse = now
      chooseActive(&effects)
    }
    effects.append(.cancelled(id))
  }

  mutating func get(for id: ConsumerID, _ effects: inout [QueueEffect]) {
    if settings.hasSingleActiveConsumer { return effects.append(.getRefused(id)) }
    lastUse = now
    dropExpired(&effects)
    guard admit(id, &effects) else {
      // Sent again: the getter still holds what it got, or has long had its answer.
      guard let index = consumers.place(of: id),
        let delivery = consumers.members[index].held.deliveries().first
      else { return }
      return effects.append(.got(id, delivery, remaining: ready.count))
    }
    guard let message = ready.popFirst() else {
      return effects.append(.got(id, nil, remaining: 0))
    }
    let delivery = consumers.hand(message, toGetter: id)
    effects.append(.got(id, delivery, remaining: ready.count))
  }

  /// Makes another consumer the single active one, if that is needed.
  mutating func chooseActive(_ effects: inout [QueueEffect]) {
    if let next = consumers.chooseActive() { effects.append(.activated(next)) }
  }
}

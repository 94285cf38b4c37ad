import Environment

extension QuorumQueue {
  mutating func settle(_ numbers: ClosedRange<UInt64>, of id: ConsumerID) {
    guard let index = consumers.place(of: id), consumers.members[index].held.settle(numbers) > 0
    else { return }
    consumers.released(by: id, at: index)
  }

  mutating func giveBack(
    _ numbers: ClosedRange<UInt64>, of id: ConsumerID, _ effects: inout [QueueEffect]
  ) {
    guard let index = consumers.place(of: id) else { return }
    // Without a limit a message that nobody can handle would come back at once, for ever, and
    // nothing else: so it goes to the tail.
    let isEndless = deliveryLimit == nil
    for message in consumers.members[index].held.take(numbers) {
      takeBack(message, toTail: isEndless, &effects)
    }
    consumers.released(by: id, at: index)
  }

  mutating func discard(
    _ numbers: ClosedRange<UInt64>, of id: ConsumerID, _ effects: inout [QueueEffect]
  ) {
    guard let index = consumers.place(of: id) else { return }
    for message in consumers.members[index].held.take(numbers) {
      drop(message, .rejected, &effects)
    }
    consumers.released(by: id, at: index)
  }

  private var deliveryLimit: Int? { limits.deliveryLimit ?? settings.defaultDeliveryLimit }

  private mutating func takeBack(
    _ message: QueuedMessage, toTail: Bool, isCounted: Bool = true, _ effects: inout [QueueEffect]
  ) {
    var message = message
    if isCounted { message.returns += 1 }
    if let deliveryLimit, message.returns > deliveryLimit {
      drop(message, .deliveryLimit, &effects)
    } else if toTail {
      ready.append(message)
    } else {
      ready.putBack(message)
    }
  }

  /// Takes everything back from a subscriber that is gone or may be.
  private mutating func takeAllBack(
    at index: Int, isCounted: Bool = true, _ effects: inout [QueueEffect]
  ) {
    var held = consumers.members[index].held.take(0...UInt64.max)
    // M16: the newest message comes back first.
    if planted.contains(.reversedRequeue) { held.reverse() }
    for message in held { takeBack(message, toTail: false, isCounted: isCounted, &effects) }
  }

  private func subscribers(where isMeant: (SessionID) -> Bool) -> [ConsumerID] {
    consumers.members.filter { isMeant($0.id.session) }.map(\.id)
  }

  mutating func close(_ session: SessionID, _ effects: inout [QueueEffect]) {
    let (place, isFound) = search(session)
    guard isFound else { return }
    sessions.remove(at: place)
    let leaving = subscribers { $0 == session }
    guard !leaving.isEmpty else { return }
    lastUse = now
    for id in leaving {
      guard let index = consumers.place(of: id) else { continue }
      takeAllBack(at: index, &effects)
      consumers.cancel(id)
    }
    chooseActive(&effects)
  }

  /// Gives the messages of a lost node's consumers to others; what the node's clients say of them
  /// later comes too late and changes nothing.
  mutating func suspectNode(_ node: UInt32, _ effects: inout [QueueEffect]) {
    for id in subscribers(where: { $0.node == node }) {
      guard let index = consumers.place(of: id) else { continue }
      // M17: the deliveries to a lost node are taken never to have arrived.
      takeAllBack(at: index, isCounted: !planted.contains(.uncountedFailover), &effects)
      if consumers.members[index].status == .up { consumers.members[index].status = .suspected }
      if active == id {
        consumers.members[index].rank = consumers.nextRank
        consumers.nextRank += 1
        // two-active: the consumer is still active when its node returns.
        if consumers.keepsFormerActive { consumers.formerActive = id }
      }
      consumers.updateLine(of: id)
      consumers.removeIfDone(id)
    }
    chooseActive(&effects)
  }

  mutating func trustNode(_ node: UInt32, _ effects: inout [QueueEffect]) {
    for id in subscribers(where: { $0.node == node }) {
      guard let index = consumers.place(of: id), consumers.members[index].status == .suspected
      else { continue }
      consumers.members[index].status = .up
      consumers.updateLine(of: id)
    }
    chooseActive(&effects)
    // Those that were away may have missed what was said last.
    guard limits.overflow == .rejectPublish || isRefusing else { return }
    for session in sessions where session.id.node == node {
      effects.append(.acceptPublishes(session.id, !isRefusing))
    }
  }
}

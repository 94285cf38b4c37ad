import Environment

extension QuorumQueue {
  /// The place of a session, or where it belongs.
  func search(_ id: SessionID) -> (index: Int, isFound: Bool) {
    let index = sessions.firstPlace { $0.id < id }
    return (index, index < sessions.count && sessions[index].id == id)
  }

  mutating func open(_ id: SessionID, _ effects: inout [QueueEffect]) {
    let (index, isFound) = search(id)
    if !isFound { sessions.insert(QuorumSession(id: id), at: index) }
    effects.append(.opened(id, acceptsPublishes: !isRefusing))
  }

  /// For the planted bug M9: the next publish of each session is accepted whatever its number.
  mutating func forgetPublishNumbers() {
    for index in sessions.indices { sessions[index].nextPublish = 0 }
  }

  mutating func enqueue(
    _ payload: [UInt8], from id: SessionID, sequence: UInt64, timeToLive: Duration?,
    _ effects: inout [QueueEffect]
  ) {
    let (index, isFound) = search(id)
    guard isFound else { return effects.append(.unknownSession(id)) }
    if sessions[index].nextPublish == 0 { sessions[index].nextPublish = sequence }
    let next = sessions[index].nextPublish
    guard sequence <= next else { return effects.append(.missingPublishes(id, next: next)) }
    // What was sent again after a change of leaders is in the queue, or was.
    if sequence == next {
      sessions[index].nextPublish += 1
      ready.append(
        QueuedMessage(
          payload: payload, number: nextNumber,
          expiry: limits.expiry(at: now, timeToLive: timeToLive)))
      nextNumber += 1
    } else {
      duplicatePublishes += 1
    }
    effects.append(.confirm(id, sequence: sequence))
  }
}

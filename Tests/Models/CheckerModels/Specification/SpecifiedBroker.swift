import Checkers
package import Operations

/// Makes legal histories: random clients talk to `QueueSpecification` over slow connections.
package struct SpecifiedBroker<Random: RandomNumberGenerator> {
  private enum Request {
    case get
    case settle(message: Int, isRequeued: Bool, epoch: Int)
  }

  private struct Connection {
    var requests: [Request] = []
    var answers: [(answer: SmallHistory.Answer, epoch: Int)] = []
    /// The answers that the client has not settled.
    var unsettled: [(place: Int, epoch: Int)] = []
    /// How often its messages were released; a settlement of an earlier epoch does nothing.
    var epoch = 0
    var isClosed = false
  }

  private var random: Random
  private var queue = QueueSpecification()
  private var history = SmallHistory()
  private var connections: [Connection] = []
  private var sent: [Int] = []
  private var stored: [Int] = []
  private var isDraining = false

  package init(kind: QueueKind, random: Random) {
    self.random = random
    history.kind = kind
  }

  package mutating func run(messages: Int, hasPartitions: Bool) -> SmallHistory {
    for _ in 0..<messages * 25 {
      history.end += 1
      let open = history.sessions.count { $0.lost == nil }
      switch draw(24) {
      case 0...5: movePublish(limit: messages)
      case 6 where open < 2 && connections.count <= messages / 2: connect()
      case 7 where hasPartitions: movePartition(limit: messages > 6 ? 4 : 1 + draw(20) / 19)
      default:
        if !connections.isEmpty { move(connections.count - 1 - draw(min(3, connections.count))) }
      }
    }
    if draw(4) > 0 { drain() }
    history.end += 1
    for session in connections.indices where connections[session].isClosed {
      history.sessions[session].lost = history.sessions[session].lost ?? history.end
    }
    return history
  }

  private mutating func draw(_ bound: Int) -> Int { Int.random(in: 0..<bound, using: &random) }

  private mutating func apply(_ step: QueueSpecification.Step) {
    let isLegal = queue.step(step)
    precondition(isLegal, "the broker takes only legal steps")
  }

  private mutating func connect() {
    history.sessions.append(
      .init(prefetch: [nil, nil, 0, 1, 1, 2, 3][draw(7)], opened: history.end, node: 1 + draw(3)))
    connections.append(Connection())
  }

  private mutating func movePublish(limit: Int) {
    if !stored.isEmpty, draw(4) > 0 {
      let place = draw(stored.count)
      let message = stored.remove(at: place)
      if draw(8) > 0 { history.publishes[message].confirmed = history.end }
    } else if !sent.isEmpty, draw(4) > 0 {
      let channel = history.publishes[sent[draw(sent.count)]].channel
      let place = sent.firstIndex { history.publishes[$0].channel == channel } ?? 0
      stored.append(sent.remove(at: place))
      apply(.publish(stored[stored.count - 1]))
    } else if history.publishes.count < limit {
      sent.append(history.publishes.count)
      history.publishes.append(.init(invoked: history.end, channel: draw(2)))
    }
  }

  /// Begins or heals a partition.
  private mutating func movePartition(limit: Int) {
    guard draw(2) == 0, !connections.isEmpty else { return }
    if let last = history.partitions.last, last.healed == nil {
      guard draw(3) == 0 else { return }
      history.partitions[history.partitions.count - 1].healed = history.end
      if history.kind != .quorum { return }
    } else if history.partitions.count < limit {
      history.partitions.append(.init(node: 1 + draw(3), from: history.end))
    } else {
      return
    }
    if history.kind == .mirrored { apply(.recover) }
    for session in connections.indices
    where history.reaches(history.partitions[history.partitions.count - 1], session)
      && (history.kind == .mirrored || draw(4) > 0)
    {
      let seen = history.sessions[session].answers.compactMap(\.message)
      let isHeal = history.partitions.last?.healed != nil
      if isHeal, queue.held[session]?.isDisjoint(with: seen) == false { continue }
      apply(.release(session))
      connections[session].epoch += 1
      let kept = draw(connections[session].answers.count + 1)
      guard history.sessions[session].prefetch != nil else { continue }
      connections[session].answers = Array(connections[session].answers.prefix(kept))
    }
  }

  private mutating func move(_ session: Int) {
    let (isLost, isClosed) = (history.sessions[session].lost != nil, connections[session].isClosed)
    if isLost || isClosed ? draw(6) == 0 : !isDraining && draw(25) == 0 {
      // Either side may notice the end of a connection first.
      if !isLost, isClosed || draw(2) == 0 { return history.sessions[session].lost = history.end }
      connections[session].isClosed = true
      apply(.release(session))
    } else if draw(2) == 0 {
      if !isClosed { moveBroker(session) }
    } else if !isLost {
      moveClient(session)
    }
  }

  private mutating func moveBroker(_ session: Int) {
    let prefetch = history.sessions[session].prefetch
    if connections[session].requests.isEmpty || prefetch != nil && draw(2) == 0 {
      if prefetch != nil { deliver(to: session) }
      return
    }
    switch connections[session].requests.removeFirst() {
    case .get where queue.backlog.isEmpty && queue.requeued.isEmpty:
      connections[session].answers.append((.init(), 0))
    case .get: deliver(to: session)
    case .settle(let message, let isRequeued, let epoch):
      guard epoch == connections[session].epoch else { return }
      apply(isRequeued ? .requeue(message, by: session) : .ack(message, by: session))
    }
  }

  private mutating func deliver(to session: Int) {
    let ready = queue.requeued.sorted() + queue.backlog.prefix(1)
    guard let message = ready.randomElement(using: &random) else { return }
    for isFlagged in [true, false] {
      var next = queue
      guard
        next.step(
          .deliver(
            message, to: session, redelivered: isFlagged,
            prefetch: history.sessions[session].prefetch ?? 0))
      else { continue }
      queue = next
      let epoch = connections[session].epoch
      return connections[session].answers.append(
        (.init(message: message, isFlagged: isFlagged), epoch))
    }
  }

  private mutating func moveClient(_ session: Int) {
    if !connections[session].answers.isEmpty, draw(3) > 0 {
      var (answer, epoch) = connections[session].answers.removeFirst()
      (answer.asked, answer.received) = (history.sessions[session].asking.take() ?? 0, history.end)
      if answer.message != nil {
        connections[session].unsettled.append((history.sessions[session].answers.count, epoch))
      }
      history.sessions[session].answers.append(answer)
    } else if !connections[session].unsettled.isEmpty, draw(4) > 0 {
      let choice = draw(5) == 0 ? draw(connections[session].unsettled.count) : 0
      let (place, epoch) = connections[session].unsettled.remove(at: choice)
      let isRequeued = !isDraining && draw(4) == 0
      history.sessions[session].answers[place].settled = history.end
      history.sessions[session].answers[place].isRequeued = isRequeued
      let message = history.sessions[session].answers[place].message ?? 0
      connections[session].requests.append(
        .settle(message: message, isRequeued: isRequeued, epoch: epoch))
    } else if history.sessions[session].prefetch == nil, history.sessions[session].asking == nil {
      history.sessions[session].asking = history.end
      connections[session].requests.append(.get)
    }
  }

  private mutating func drain() {
    (isDraining, history.isDrained) = (true, true)
    history.end += 1
    connect()
    while !queue.backlog.isEmpty || !queue.requeued.isEmpty
      || queue.held.values.contains(where: { !$0.isEmpty })
    {
      history.end += 1
      move(draw(connections.count))
    }
  }
}

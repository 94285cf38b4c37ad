import AMQP
import AMQPServer
import DequeModule
import Environment
import Mirroring

/// The way from sessions to queues, and what happens when it changes.
extension BrokerNode {
  /// The node that leads a queue, or is its home, if it can be reached.
  func leader(of id: UInt32) -> UInt32? {
    guard let queue = metadata.catalogue.queue(id) else { return nil }
    switch queue.type {
    case .classic:
      if let route = mirrored.route(of: id) { return route.master }
      return queue.nodes.first.flatMap { isUp($0) ? $0 : nil }
    case .quorum: return leaders[id]?.node
    }
  }

  /// The link of a session to a queue by name, for a client that asked for something.
  mutating func link(
    to name: String, _ question: Question, of session: Int
  ) throws(Refusal) -> Int {
    guard let queue = metadata.catalogue.queue(named: name) else {
      throw .missing(.queue(name, in: "/"))
    }
    try queue.checkAccess(of: identity(of: question))
    guard mirrored.route(of: queue.id)?.isDown != true, let link = link(to: queue.id, of: session)
    else {
      throw homeIsDown(name, on: queue.nodes[0])
    }
    return link
  }

  func homeIsDown(_ queue: String, on node: UInt32) -> Refusal {
    .homeIsDown(.queue(queue, in: "/"), node: metadata.catalogue.name(of: node))
  }

  /// The link of a session to a queue, which is made if there is none; nil if the queue has a home
  /// that cannot be reached.
  mutating func link(to id: UInt32, of session: Int) -> Int? {
    if let link = sessions[session].link(to: id) { return link }
    guard let queue = metadata.catalogue.queue(id) else { return nil }
    var link: QueueLink
    switch queue.type {
    case .classic:
      let route = mirrored.route(of: id)
      guard let home = leader(of: id) ?? (route == nil ? nil : queue.nodes.first) else {
        return nil
      }
      link = QueueLink(queue: id, home: home, after: sessions[session].pastLinks)
      link.confirms = route.map { ConfirmTracker(route: $0) }
    case .quorum:
      let session = sessions[session].id
      link = QueueLink(queue: id)
      link.append(.open, at: now) { QueueOrder.bytes(.open(session), correlation: $0) }
    }
    sessions[session].links.append(link)
    return sessions[session].links.count - 1
  }

  /// Gives a queue an order, now or when it can be reached.
  ///
  /// A closed session gives no further order: its close waits until all others are done, so one
  /// behind it would block both. The close requeues whatever the session holds.
  mutating func order(
    _ command: QuorumCommand, _ purpose: QueueLink.Purpose, _ session: Int, _ link: Int,
    isExclusive: Bool = false
  ) {
    if sessions[session].isClosed, sessions[session].links[link].isClosing { return }
    sessions[session].links[link].append(purpose, at: now) {
      QueueOrder.bytes(command, correlation: $0, isExclusive: isExclusive)
    }
    send(session, link)
  }

  /// Sends what may be sent.
  mutating func send(_ session: Int, _ link: Int) {
    if sessions[session].links[link].confirms != nil { return sendToReplicas(session, link) }
    let queue = sessions[session].links[link].queue
    guard let node = sessions[session].links[link].home ?? leaders[queue]?.node else { return }
    // A home that is still replaying the catalogue would drop orders without an answer.
    let waits = configuration.waitsForHomes || sessions[session].client == nil
    if waits, sessions[session].links[link].home != nil, node != number,
      peers[Int(node)].catalogueApplied < metadata.declaredAt[queue, default: 0]
    {
      return
    }
    while let bytes = sessions[session].links[link].next() {
      post(.order(queue: queue, bytes), to: node)
    }
  }

  /// Sends the orders that have waited for a home to replay its metadata.
  mutating func sendWaitingOrders(to node: UInt32) {
    guard configuration.waitsForHomes else { return }
    for session in sessions.indices {
      for link in sessions[session].links.indices
      where sessions[session].links[link].home == node
        && sessions[session].links[link].confirms == nil
      {
        send(session, link)
      }
    }
  }

  // MARK: - Changes of leaders

  mutating func hearLeader(_ node: UInt32, of queue: UInt32, term: UInt64, isLeading: Bool) {
    if !configuration.waitsForHomes, metadata.catalogue.queue(queue)?.type == .classic {
      hasDroppedOrder = true
    }
    let known = leaders[queue]
    guard term >= known?.term ?? 0 else { return }
    if isLeading {
      leaders[queue] = QueueLeader(term: term, node: node)
      restartLinks(to: queue, on: node)
      finishChanges()
    } else if known?.node == node {
      leaders[queue]?.node = nil
    }
  }

  /// A new leader gets all again that was not done, and tells consumers what they lack.
  private mutating func restartLinks(to queue: UInt32, on node: UInt32) {
    for session in sessions.indices {
      guard let link = sessions[session].link(to: queue) else { continue }
      resend(session, link)
      for consumer in sessions[session].links[link].consumers.indices {
        sessions[session].links[link].consumers[consumer].isRecalling = true
        let state = sessions[session].links[link].consumers[consumer]
        let id = ConsumerID(session: sessions[session].id, number: state.number)
        post(.recall(queue: queue, id, from: state.last + 1), to: node)
      }
    }
  }

  mutating func forgetLeaders(on node: UInt32) {
    for queue in metadata.catalogue.queues where leaders[queue.id]?.node == node {
      leaders[queue.id]?.node = nil
    }
    for count in sessions.pendingCounts where count.node == node {
      hearCount(count.id, messages: 0, consumers: 0)
    }
    for delete in sessions.pendingDeletes where delete.home == node {
      finishDelete(delete.id, .unavailable, messages: 0)
    }
  }

  /// A queue could not take something. All is sent again in a while, so that it is not asked
  /// without end.
  mutating func stall(_ session: Int, _ link: Int) {
    sessions[session].links[link].isStalled = true
    let due = now + .milliseconds(20)
    sessions.nextResend = min(sessions.nextResend ?? due, due)
    wake(at: due)
  }

  /// A quorum queue does not know the session. Either it never heard of it, or it took its node
  /// for gone: then nobody can tell what became of the rest, and the client has to begin anew.
  mutating func loseSession(_ session: Int, _ link: Int) {
    guard sessions[session].links[link].isOpen else { return stall(session, link) }
    guard let client = sessions[session].client else {
      // Dead letters that did not arrive are sent again, on a new way.
      return end(link, of: session, isAccepted: false, nil)
    }
    sessions[session].links[link].forgetAll()
    if !sessions[session].isClosed, !sessions[session].isRefused {
      sessions[session].isRefused = true
      let queue = ResourceName.queue(name(of: sessions[session].links[link].queue), in: "/")
      say(
        .refused(
          sessions[session].channel, number: 0,
          .internalError("\(queue) has given up the channel, whose node it could not reach")),
        to: client)
    }
    send(session, link)
    sessions.removeIfDone(session)
  }

  mutating func resendStalled() {
    sessions.nextResend = nil
    for session in sessions.indices {
      for link in sessions[session].links.indices where sessions[session].links[link].isStalled {
        resend(session, link)
      }
    }
  }

  private mutating func resend(_ session: Int, _ link: Int) {
    if !sessions[session].links[link].isIdle { transitions.record(.resend) }
    // M10: what was sent once is not sent again.
    if configuration.planted.contains(.noResend) {
      sessions[session].links[link].isStalled = false
    } else {
      sessions[session].links[link].restart()
    }
    send(session, link)
  }

  /// Questions to queues without a leader are answered in the end.
  mutating func tendLinks() {
    for session in sessions.indices {
      for link in sessions[session].links where leader(of: link.queue) == nil {
        guard let order = link.first(where: { $0.purpose.question != nil }),
          now - order.since > Self.leaderTimeout, let question = order.purpose.question
        else { continue }
        refuse(question, .internalError("queue '\(name(of: link.queue))' has no majority"))
      }
    }
  }

  private static let leaderTimeout = Duration.seconds(13)

  // MARK: - Ends

  /// A channel is closed: its queues are told, and it goes when all of them have heard it.
  mutating func closeSession(_ number: UInt64) {
    guard let session = sessions.place(of: number), !sessions[session].isClosed else { return }
    sessions[session].isClosed = true
    sessions[session].backlog = []
    let id = sessions[session].id
    for link in sessions[session].links.indices {
      // What nobody can take now, nobody will miss: its publisher did not wait for it.
      // Mirrors take publishes also during a promotion.
      let hasMirrors = sessions[session].links[link].confirms?.route.isDown == false
      if !hasMirrors, leader(of: sessions[session].links[link].queue) == nil {
        sessions[session].links[link].forgetPublishes()
      }
      order(.close(id), .close, session, link)
    }
    sessions.removeIfDone(session)
  }

  /// A queue is deleted: what was published to it is done with, and its consumers end.
  mutating func endLinks(to queue: UInt32) {
    for session in sessions.indices.reversed() {
      guard let link = sessions[session].link(to: queue) else { continue }
      // An at-least-once dead letter that did not arrive stays in its source queue.
      let isAccepted = sessions[session].client != nil
      end(link, of: session, isAccepted: isAccepted, nil)
      sessions.removeIfDone(session)
    }
  }

  /// The home of plain queues cannot be reached: what was published and not confirmed may be lost.
  mutating func abandonLinks(toHomesOn node: UInt32) {
    for session in sessions.indices.reversed() {
      for link in sessions[session].links.indices.reversed()
      where sessions[session].links[link].home == node
        && sessions[session].links[link].confirms == nil
      {
        let name = name(of: sessions[session].links[link].queue)
        end(link, of: session, isAccepted: false, homeIsDown(name, on: node))
      }
      sessions.removeIfDone(session)
    }
  }

  /// Removes a link, and settles or refuses all that waits on it.
  mutating func end(
    _ place: Int, of session: Int, isAccepted: Bool, _ refusal: Refusal?
  ) {
    let link = sessions[session].links.remove(at: place)
    sessions[session].pastLinks.note(link)
    sessions[session].backlog.removeAll { $0.queue == link.queue }
    for order in link.all {
      switch order.purpose {
      case .nothing, .open, .close: break
      case .publish(let sequence):
        if let sequence { settle(sequence, isAccepted: isAccepted, of: session) }
      case .cancel(let question, _): answer(question, .done)
      case .consume(let question, _), .get(let question, _, _), .purge(let question):
        refuse(question, refusal ?? .missing(.queue("", in: "/")))
      }
    }
    guard let client = sessions[session].client, !sessions[session].isClosed else { return }
    wake(client)
    for consumer in link.consumers { endConsumer(consumer.consumer, of: session) }
  }
}

extension QueueLink.Purpose {
  /// The question that waits for the order.
  var question: Question? {
    switch self {
    case .nothing, .open, .close, .publish: nil
    case .consume(let question, _), .cancel(let question, _), .get(let question, _, _),
      .purge(let question):
      question
    }
  }
}

import AMQP
import AMQPServer
import DequeModule
import Environment
import Mirroring

/// The channel's side of a mirrored queue: publishes go to every replica, all else to the master.
extension BrokerNode {
  /// How long links wait for a promotion before they treat the queue as down.
  private static let promotionTimeout = Duration.seconds(13)

  /// Sends what the window allows.
  mutating func sendToReplicas(_ session: Int, _ link: Int) {
    let queue = sessions[session].links[link].queue
    guard let route = sessions[session].links[link].confirms?.route,
      let destinations = sessions[session].links[link].confirms?.destinations
    else { return }
    while let bytes = sessions[session].links[link].next() {
      let order = sessions[session].links[link].sentUpTo
      if QueueOrder.isPublish(bytes) {
        sessions[session].links[link].confirms?.track(order)
        for node in destinations { post(.order(queue: queue, bytes), to: node) }
        sendOnStaleRoutes(bytes, from: sessions[session].id, of: queue)
      } else if let master = route.master {
        post(.order(queue: queue, bytes), to: master)
      } else if route.isDown {
        // No replica has anything to settle or to close.
        post(.event(queue: queue, .applied(sessions[session].id, order...order)), to: number)
      }
    }
  }

  /// Takes an event of a queue. A publish to a mirrored queue needs the answers of all replicas.
  mutating func handleQueueEvent(_ event: SessionEvent, of queue: UInt32, from node: UInt32) {
    guard let (session, link) = mirroredLink(of: event.session, to: queue) else {
      return hear(event, of: queue)
    }
    switch event {
    case .applied(let id, let numbers):
      let outcomes = sessions[session].links[link].confirms?.answer(
        numbers, from: node, isConfirmed: true)
      let requests = sessions[session].links[link].requests(in: numbers)
      finishPublishes(outcomes ?? [], of: id, to: queue)
      for order in requests { hear(.applied(id, order...order), of: queue) }
      // A consume, get or purge ends with its own answer, and a close may be waiting for that.
      if let (session, link) = mirroredLink(of: id, to: queue) { send(session, link) }
    case .refused(_, let order):
      sessions[session].links[link].confirms?.forget(order)
      hear(event, of: queue)
    case .consumeRefused(let id):
      let consumers = sessions[session].links[link].consumers
      guard let consumer = consumers.first(where: { $0.number == id.number }),
        consumer.isReattached
      else { return hear(event, of: queue) }
      sessions[session].links[link].consumers.removeAll { $0.number == id.number }
      endConsumer(consumer.consumer, of: session)
    default: hear(event, of: queue)
    }
  }

  mutating func handleDecline(_ publish: PublishID, of queue: UInt32, from node: UInt32) {
    guard let (session, link) = mirroredLink(of: publish.session, to: queue) else {
      return hear(.refused(publish.session, publish.number), of: queue)
    }
    let outcomes = sessions[session].links[link].confirms?.answer(
      publish.number...publish.number, from: node, isConfirmed: false)
    finishPublishes(outcomes ?? [], of: publish.session, to: queue)
  }

  /// Moves this node's links to the group's route, if that has changed.
  mutating func reroute(at place: Int) {
    guard var route = mirrored[place].group.route else { return }
    if route.master == nil, !route.isDown {
      let since = mirrored[place].masterlessSince ?? now
      mirrored[place].masterlessSince = since
      if now - since > Self.promotionTimeout { route = MirrorRoute(master: nil) }
    } else {
      mirrored[place].masterlessSince = nil
    }
    guard route != mirrored[place].route else { return }
    mirrored[place].route = route
    let queue = mirrored[place].id
    for id in sessions.map(\.id) { reroute(id, to: queue, route) }
    if route.isDown { abandonLinks(toMirrored: queue) }
    retryCounts(at: place)
    finishChanges()
  }

  /// Whether a queue needs no mirrors, or its master and all reachable mirrors run.
  func hasStartedMirrors(_ queue: Catalogue.Queue) -> Bool {
    guard queue.mirrorPolicy != nil else { return true }
    guard let route = mirrored.route(of: queue.id) else { return false }
    return route.master != nil && route.joining.isEmpty
  }

  /// Keeps a request for a queue's counts until its promotion ends; false if there is none.
  mutating func deferCount(
    of queue: UInt32, _ purpose: CountQuestion.Purpose, _ question: Question
  ) -> Bool {
    guard let place = mirrored.place(of: queue), mirrored[place].route?.isDown == false else {
      return false
    }
    mirrored[place].waitingCounts.append((purpose: purpose, question: question))
    return true
  }

  /// Repeats the deferred requests for counts, or refuses them if the queue is deleted.
  mutating func retryCounts(at place: Int) {
    let id = mirrored[place].id
    let waiting = mirrored[place].waitingCounts
    mirrored[place].waitingCounts = []
    for (purpose, question) in waiting {
      guard let queue = metadata.catalogue.queue(id) else {
        refuse(question, .missing(.queue("", in: "/")))
        continue
      }
      count(queue, purpose, question)
    }
  }

  /// Nacks the unsettled publishes to a queue, and cancels its consumers.
  mutating func abandonLinks(toMirrored queue: UInt32) {
    for session in sessions.indices.reversed() {
      guard let link = sessions[session].link(to: queue) else { continue }
      let refusal = homeIsDown(name(of: queue), on: sessions[session].links[link].home ?? number)
      end(link, of: session, isAccepted: false, refusal)
      sessions.removeIfDone(session)
    }
  }

  private func mirroredLink(of id: SessionID, to queue: UInt32) -> (session: Int, link: Int)? {
    guard mirrored.place(of: queue) != nil, id.node == number,
      let session = sessions.place(of: id.number), let link = sessions[session].link(to: queue),
      sessions[session].links[link].confirms != nil
    else { return nil }
    return (session, link)
  }

  /// Acks or nacks publishes; consecutive acks together.
  private mutating func finishPublishes(
    _ outcomes: [ConfirmTracker.Outcome], of id: SessionID, to queue: UInt32
  ) {
    var confirmed: [ClosedRange<UInt64>] = []
    for outcome in outcomes where outcome.isConfirmed { confirmed.appendNumber(outcome.number) }
    for numbers in confirmed { hear(.applied(id, numbers), of: queue) }
    for outcome in outcomes where !outcome.isConfirmed {
      hear(.refused(id, outcome.number), of: queue)
    }
  }

  private mutating func reroute(_ id: SessionID, to queue: UInt32, _ route: MirrorRoute) {
    guard let session = sessions.place(of: id.number), let link = sessions[session].link(to: queue)
    else { return }
    sessions[session].links[link].trackConfirms()
    let previous = sessions[session].links[link].confirms?.route.master
    guard let change = sessions[session].links[link].confirms?.reroute(route) else { return }
    if !change.added.isEmpty {
      for order in sessions[session].links[link].confirms?.unsettled ?? [] {
        guard let bytes = sessions[session].links[link].encodedOrder(order) else { continue }
        for node in change.added { post(.order(queue: queue, bytes), to: node) }
      }
    }
    if let master = route.master, master != previous {
      sessions[session].links[link].home = master
      reattach(session, link)
    }
    finishPublishes(change.settled, of: id, to: queue)
  }

  /// Repeats a link's consumers and open requests for a new master, which has requeued everything.
  private mutating func reattach(_ session: Int, _ link: Int) {
    let (id, queue) = (sessions[session].id, sessions[session].links[link].queue)
    let requests = sessions[session].links[link].takeRequests()
    let consumers = sessions[session].isClosed ? [] : sessions[session].links[link].consumers
    sessions[session].links[link].consumers = []
    sessions[session].backlog.removeAll { $0.queue == queue }
    for consumer in consumers { reattach(consumer, requests: requests, session, link) }
    for request in requests {
      switch request {
      case .cancel(let question, _): answer(question, .done)
      case .get(let question, _, let noAck): orderGet(question, noAck: noAck, session, link)
      case .purge: order(.purge(id), request, session, link)
      case .close: order(.close(id), request, session, link)
      case .nothing, .open, .publish, .consume: break
      }
    }
    send(session, link)
  }

  private mutating func reattach(
    _ old: QueueLink.Consumer, requests: [QueueLink.Purpose], _ session: Int, _ link: Int
  ) {
    var pending: QueueLink.Purpose?
    for request in requests {
      if case .cancel(_, let consumer) = request, consumer == old.consumer { return }
      if case .consume(_, let consumer) = request, consumer == old.consumer { pending = request }
    }
    if pending == nil, old.cancelsOnFailover { return endConsumer(old.consumer, of: session) }
    var consumer = old
    consumer.last = 0
    consumer.isRecalling = false
    consumer.isReattached = pending == nil
    // A new number makes the new master ignore acks of the old master's deliveries.
    // M12: such an ack removes the delivery that has the same number now.
    if !configuration.planted.contains(.staleAcks) {
      consumer.number = sessions[session].links[link].nextConsumer()
    }
    sessions[session].links[link].consumers.append(consumer)
    let id = ConsumerID(session: sessions[session].id, number: consumer.number)
    order(
      .consume(id, prefetch: consumer.prefetch, priority: consumer.priority), pending ?? .nothing,
      session, link, isExclusive: consumer.isExclusive)
  }

  mutating func endConsumer(_ consumer: UInt32, of session: Int) {
    guard let client = sessions[session].client, !sessions[session].isClosed else { return }
    say(.consumerEnded(sessions[session].channel, consumer: consumer), to: client)
  }
}

import AMQP
import AMQPServer
import DequeModule

/// Consumers, and what becomes of the messages that clients have.
extension BrokerNode {
  mutating func consume(
    _ subscription: BrokerSubscription, _ question: Question, of session: Int
  ) throws(Refusal) {
    let request = subscription.request
    let link = try self.link(to: request.queue, question, of: session)
    let queueType = sessions[session].links[link].queueType
    try request.checkArguments(for: queueType)
    for warning in unsupportedArguments.warnings(for: request) { log(.warning, warning) }
    let shared = sessions[session].prefetch
    if queueType == .quorum, shared > 0 { throw .globalPrefetch(.queue(request.queue, in: "/")) }
    // Who acknowledges nothing still gets no more than a connection can take.
    var prefetch = request.noAck ? 0 : UInt32(subscription.prefetch)
    if shared > 0 { prefetch = prefetch == 0 ? UInt32(shared) : min(prefetch, UInt32(shared)) }
    if request.noAck { prefetch = UInt32(QueueLink.window) }
    let number = sessions[session].links[link].nextConsumer()
    let id = ConsumerID(session: sessions[session].id, number: number)
    let priority = Int32(clamping: request.arguments["x-priority"]?.integer ?? 0)
    let consumer = QueueLink.Consumer(
      number: number, consumer: subscription.consumer, noAck: request.noAck, prefetch: prefetch,
      priority: priority, isExclusive: request.exclusive,
      cancelsOnFailover: request.arguments["x-cancel-on-ha-failover"] == true)
    sessions[session].links[link].consumers.append(consumer)
    order(
      .consume(id, prefetch: prefetch, priority: priority),
      .consume(question, consumer: subscription.consumer), session, link,
      isExclusive: request.exclusive)
  }

  mutating func cancel(_ consumer: UInt32, _ question: Question, of session: Int) {
    for (link, state) in sessions[session].links.enumerated() {
      guard let found = state.consumers.first(where: { $0.consumer == consumer }) else { continue }
      let id = ConsumerID(session: sessions[session].id, number: found.number)
      // M18: the answer does not wait for the queue.
      if configuration.planted.contains(.deliverAfterCancel) {
        order(.cancel(id), .nothing, session, link)
        break
      }
      return order(.cancel(id), .cancel(question, consumer: consumer), session, link)
    }
    answer(question, .done)
  }

  /// The queue sends nothing more to a consumer; what has not reached the client goes back.
  private mutating func finishCancel(_ question: Question, _ consumer: UInt32, of session: Int) {
    let rest = sessions[session].backlog.filter { $0.consumer == consumer }
    sessions[session].backlog.removeAll { $0.consumer == consumer }
    let handles = rest.map {
      DeliveryHandle(queue: $0.queue, consumer: $0.number, number: $0.message.number)
    }
    settle(handles, .requeue, of: session)
    for link in sessions[session].links.indices {
      guard
        let place = sessions[session].links[link].consumers.firstIndex(where: {
          $0.consumer == consumer
        })
      else { continue }
      let ended = sessions[session].links[link].consumers.remove(at: place)
      // No order may follow the close of a session, which requeues everything anyway.
      guard sessions[session].links[link].queueType == .quorum, !sessions[session].isClosed else {
        continue
      }
      // Deliveries that were lost or dropped after a gap can no longer be recalled.
      let id = ConsumerID(session: sessions[session].id, number: ended.number)
      order(.giveBack(id, (ended.last + 1)...UInt64.max), .nothing, session, link)
    }
    answer(question, .done)
  }

  /// The client has settled messages.
  mutating func release(
    _ handles: [DeliveryHandle], _ settlement: Settlement, of session: Int
  ) {
    sessions[session].held -= handles.count
    if let client = sessions[session].client, !sessions[session].backlog.isEmpty { wake(client) }
    settle(handles, settlement, of: session)
  }

  /// Tells queues what became of messages; neighbours go together.
  mutating func settle(
    _ handles: [DeliveryHandle], _ settlement: Settlement, of session: Int
  ) {
    var first = 0
    while first < handles.count {
      let start = handles[first]
      var last = first
      while last + 1 < handles.count, handles[last + 1].queue == start.queue,
        handles[last + 1].consumer == start.consumer,
        handles[last + 1].number == handles[last].number + 1
      {
        last += 1
      }
      let id = ConsumerID(session: sessions[session].id, number: start.consumer)
      // M11: the end of a batch is taken as exclusive.
      let isOneShort = last > first && configuration.planted.contains(.settleOneShort)
      let numbers = start.number...handles[isOneShort ? last - 1 : last].number
      first = last + 1
      guard let link = sessions[session].link(to: start.queue) else { continue }
      switch settlement {
      case .accept: order(.settle(id, numbers), .nothing, session, link)
      case .requeue: order(.giveBack(id, numbers), .nothing, session, link)
      case .discard: order(.discard(id, numbers), .nothing, session, link)
      }
    }
  }

  // MARK: - What queues say

  mutating func hear(_ event: SessionEvent, of queue: UInt32) {
    guard event.session.node == number,
      let session = sessions.place(of: event.session.number),
      let link = sessions[session].link(to: queue)
    else { return }
    switch event {
    case .applied(_, let numbers): finish(numbers, session, link)
    case .refused(_, let number):
      for purpose in sessions[session].links[link].finish(number...number) {
        if case .publish(let sequence?) = purpose {
          settle(sequence, isAccepted: false, of: session)
        }
      }
      send(session, link)
    case .resend: stall(session, link)
    case .unknown: loseSession(session, link)
    case .accepts(_, let isAccepting): sessions[session].links[link].isRefusing = !isAccepting
    case .consuming(let id):
      if let question = takeConsume(id, session, link) { answer(question, .done) }
    case .consumeRefused(let id):
      guard let question = takeConsume(id, session, link) else { return }
      refuse(question, .exclusiveConsumer(.queue(name(of: queue), in: "/")))
    case .deliver(let id, let message): take(message, id, session, link)
    case .held(let id, let messages):
      guard let place = sessions[session].links[link].place(of: id.number) else { return }
      sessions[session].links[link].consumers[place].isRecalling = false
      for message in messages where message.number > last(of: place, session, link) {
        keep(message, place, session, link)
      }
    case .got(let id, let message, let remaining):
      finishGet(id, message, remaining, session, link)
    case .getRefused(let id):
      guard let (question, _) = takeGet(id.number, session, link) else { return }
      refuse(
        question,
        Refusal(
          ReplyCode.resourceLocked,
          "cannot obtain access to locked \(ResourceName.queue(name(of: queue), in: "/")). "
            + "basic.get operations are not supported by quorum queues with single active "
            + "consumer"))
    case .purged(_, let count):
      let question: Question? = sessions[session].links[link].finishFirst {
        if case .purge(let question) = $0 { question } else { nil }
      }
      if let question { answer(question, .count(count)) }
    }
  }

  private func last(of consumer: Int, _ session: Int, _ link: Int) -> UInt64 {
    sessions[session].links[link].consumers[consumer].last
  }

  private mutating func take(
    _ message: HandedMessage, _ id: ConsumerID, _ session: Int, _ link: Int
  ) {
    guard let place = sessions[session].links[link].place(of: id.number) else { return }
    let last = last(of: place, session, link)
    if message.number == last + 1 {
      keep(message, place, session, link)
    } else if message.number > last,
      !sessions[session].links[link].consumers[place].isRecalling,
      let node = leader(of: sessions[session].links[link].queue)
    {
      // Some got lost with a connection or a leader.
      sessions[session].links[link].consumers[place].isRecalling = true
      post(.recall(queue: sessions[session].links[link].queue, id, from: last + 1), to: node)
    }
  }

  private mutating func keep(
    _ message: HandedMessage, _ consumer: Int, _ session: Int, _ link: Int
  ) {
    sessions[session].links[link].consumers[consumer].last = message.number
    guard !sessions[session].isClosed, let client = sessions[session].client else { return }
    let state = sessions[session].links[link]
    let target = state.consumers[consumer]
    sessions[session].backlog.append(
      ChannelSession.Waiting(
        queue: state.queue, number: target.number, consumer: target.consumer,
        noAck: target.noAck, queueType: state.queueType, message: message))
    wake(client)
  }

  private mutating func finish(
    _ numbers: ClosedRange<UInt64>, _ session: Int, _ link: Int
  ) {
    sessions[session].links[link].isOpen = true
    for purpose in sessions[session].links[link].finish(numbers) {
      switch purpose {
      case .nothing, .open, .close: break
      case .publish(let sequence):
        if let sequence { settle(sequence, isAccepted: true, of: session) }
      case .consume(let question, _): answer(question, .done)
      case .cancel(let question, let consumer): finishCancel(question, consumer, of: session)
      case .get(let question, _, let noAck): failGet(question, noAck: noAck, session, link)
      case .purge(let question): answer(question, .count(0))
      }
    }
    send(session, link)
    if let client = sessions[session].client, let place = clients.place(of: client),
      clients[place].isHeldUp
    {
      wake(client)
    }
    sessions.removeIfDone(session)
  }

  /// The question that asked for a consumer, which is answered now.
  private mutating func takeConsume(
    _ id: ConsumerID, _ session: Int, _ link: Int
  ) -> Question? {
    let consumer = sessions[session].links[link].consumers.first { $0.number == id.number }
    return sessions[session].links[link].finishFirst {
      if case .consume(let question, consumer?.consumer) = $0 { question } else { nil }
    }
  }

  mutating func orderGet(_ question: Question, noAck: Bool, _ session: Int, _ link: Int) {
    let getter = sessions[session].links[link].nextConsumer()
    let id = ConsumerID(session: sessions[session].id, number: getter)
    order(.get(id), .get(question, getter: getter, noAck: noAck), session, link)
  }

  /// Handles a get that was applied but whose reply was lost. A quorum queue may hold a message for
  /// it, which only closing the channel requeues.
  private mutating func failGet(_ question: Question, noAck: Bool, _ session: Int, _ link: Int) {
    guard sessions[session].links[link].queueType == .quorum, !sessions[session].isClosed,
      !sessions[session].isRefused
    else { return answer(question, .empty) }
    if configuration.repeatsLostGets { return orderGet(question, noAck: noAck, session, link) }
    let queue = ResourceName.queue(name(of: sessions[session].links[link].queue), in: "/")
    refuse(question, .internalError("the reply of \(queue) to basic.get was lost"))
  }

  private mutating func takeGet(
    _ getter: UInt32, _ session: Int, _ link: Int
  ) -> (question: Question, noAck: Bool)? {
    sessions[session].links[link].finishFirst {
      if case .get(let question, getter, let noAck) = $0 { (question, noAck) } else { nil }
    }
  }

  private mutating func finishGet(
    _ id: ConsumerID, _ message: HandedMessage?, _ remaining: UInt32, _ session: Int, _ link: Int
  ) {
    guard let (question, noAck) = takeGet(id.number, session, link) else { return }
    let state = sessions[session].links[link]
    let count = state.queueType == .quorum ? message?.returns : nil
    guard let message,
      let delivery = BrokerDelivery(
        message, queue: state.queue, consumer: id.number, count: count)
    else { return answer(question, .empty) }
    answer(question, .message(delivery, remaining: remaining))
    if noAck {
      settle([delivery.handle], .accept, of: session)
    } else {
      sessions[session].held += 1
    }
  }
}

extension QueueLink {
  fileprivate func place(of consumer: UInt32) -> Int? {
    consumers.firstIndex { $0.number == consumer }
  }
}

import AMQP
import Applications
import DequeModule
import Environment
import Harness
import Operations

/// Records the subscriptions of one channel, their deliveries and their acks.
struct ConsumeTap {
  /// A consumer or a `basic.get`.
  private struct Source {
    /// Nil if the queue is not followed.
    var session: Recording.Session?
    var operation: OperationID?
    var isGet = false
    var isAutomatic = false
    /// Set for a subscription to a queue that is not followed.
    var subscription: SessionID?

    var role: ProgramWatch.Role { .consuming(session?.queue) }
  }

  private struct Unacked: UnackedDelivery {
    let tag: UInt64
    let session: Recording.Session
    let message: MessageID?

    var key: DeliveryTag { DeliveryTag(session: session.id, number: tag) }
  }

  var prefetch: UInt16 = 0
  /// Whether it was pushed messages under automatic acks, which its library may still buffer.
  private(set) var mayHoldAckedMessages = false
  private var sessions: ChannelSessions
  /// Requests that wait for their answers, which come in order.
  private var requests: Deque<Source> = []
  private var consumers: [String: Source] = [:]
  /// Deliveries may still follow a cancel.
  private var cancelled: Deque<(tag: String, source: Source)> = []
  private var lastGet: (at: Instant, role: ProgramWatch.Role)?
  /// The delivery whose content is passing.
  private var current: (source: Source, tag: UInt64, isRedelivered: Bool)?
  private var message: MessageID?
  private var remaining: UInt64 = 0
  private var unacked: Deque<Unacked> = []
  /// Of the delivery whose content is passing.
  private var exchange = ""
  private var temporaries = TemporaryDeliveries()
  private var highestTag: UInt64 = 0
  /// Whether an ack has settled a delivery.
  private var hasAcked = false
  private var hasStrayAck = false

  init(_ sessions: ChannelSessions) { self.sessions = sessions }

  private var program: Int { sessions.program }

  var holdsDeliveries: Bool { !unacked.isEmpty }
  var isInContent: Bool { current != nil }

  /// Whether the queue of a consumer, or else of the oldest request, is followed.
  func isFollowed(_ consumer: String?) -> Bool {
    (consumer.map { consumers[$0] } ?? requests.first)?.session != nil
  }

  func roles(at now: Instant) -> [ProgramWatch.Role] {
    let isPolling = lastGet.map { !requests.isEmpty || now - $0.at < ProgramWatch.idleTime } == true
    return consumers.values.map(\.role) + [lastGet?.role].compactMap { isPolling ? $0 : nil }
  }

  /// Notes a queue that only RabbitMQ has.
  func noteGap(_ queue: String, _ run: inout Recording) {
    if run.isModel, queue.hasPrefix(Recording.directReplyTo) {
      run.note(.unsupported, of: program, "it used direct reply-to")
    }
  }

  mutating func request(_ action: Action, from name: String, noAck: Bool, _ run: inout Recording) {
    noteGap(name, &run)
    if name == Recording.directReplyTo { run.programs[program].callsDirectly = true }
    let session = run.topology.follow(name, in: sessions.virtualHost).map {
      sessions.session(of: $0, noAck ? .consumeAutomatically : .consume, &run)
    }
    if let session, program < run.judged {
      run.topology.queues[Int(session.queue.rawValue)].hasConsumer = true
      run.programs[program].isConsumer = true
      run.programs[program].flows.request(from: session.queue, at: run.now)
    }
    let source = Source(
      session: session, operation: session.map { run.invoke(action, on: $0) },
      isGet: action == .get,
      isAutomatic: noAck,
      subscription: session == nil && action != .get ? run.newSubscription() : nil
    )
    requests.append(source)
    if action == .get { lastGet = (run.now, source.role) }
  }

  /// The answer to the oldest request: a consumer's tag, or nil for an empty queue.
  mutating func answer(consumer tag: String?, _ run: inout Recording) {
    guard var source = requests.popFirst() else { return }
    if let operation = source.operation.take() {
      run.emit(.completed(operation, .ok(tag == nil ? .empty : .accepted)))
    }
    if let tag, consumers.updateValue(source, forKey: tag) == nil {
      run.programs[program].flows.changeSubscriptions(to: source.session?.queue, by: 1)
    }
    run.programs[program].resume(source.role, at: run.now)
  }

  /// The broker closes the channel.
  mutating func take(_ notice: CloseNotice, _ run: inout Recording) {
    if notice.isOfExclusiveConsumer, let role = requests.first?.role {
      run.programs[program].resume(role, at: run.now)
    }
    // An old tag that is valid on this channel too has acked another message.
    guard notice.isOfUnknownTag, hasAcked else { return }
    run.note(.unknownHandling, of: program, cause: .staleTags, notice.replyText)
  }

  mutating func cancel(_ tag: String, byBroker: Bool, _ run: inout Recording) {
    guard let source = consumers.removeValue(forKey: tag) else { return }
    run.programs[program].flows.changeSubscriptions(to: source.session?.queue, by: -1)
    cancelled.append((tag, source))
    if cancelled.count > 1_000 { cancelled.removeFirst() }
    if let session = source.session {
      let operation = run.invoke(.cancel, on: session)
      run.emit(.completed(operation, .ok(.accepted)))
    }
    guard byBroker, let queue = source.session?.queue,
      run.topology.queues[Int(queue.rawValue)].exists
    else { return }
    run.programs[program].interrupt(
      [source.role], because: "the broker cancelled its consumer", at: run.now)
  }

  /// Any number of the queue's messages may go with a purge, an unbind or a delete.
  mutating func purge(_ name: String, _ run: inout Recording) {
    if let queue = run.topology.id(of: name, in: sessions.virtualHost) { purge(queue, &run) }
  }

  mutating func purge(_ queue: QueueID, _ run: inout Recording) {
    let mayHaveMessages = run.topology.queues.contains {
      $0.published > 0 && ($0.plan.id == queue || $0.deadLetterExchange != nil)
    }
    guard mayHaveMessages else { return }
    let session = sessions.session(of: queue, .consume, &run)
    let operation = run.invoke(.drain, on: session)
    run.emit(.completed(operation, .info(.timeout)))
  }

  /// `consumer` is nil for the answer to a `basic.get`.
  mutating func begin(consumer: String?, tag: UInt64, isRedelivered: Bool, exchange: String) {
    self.exchange = exchange
    highestTag = tag
    let source =
      if let consumer { consumers[consumer] ?? cancelled.last { $0.tag == consumer }?.source } else
      { requests.popFirst() }
    current = (source ?? Source(), tag, isRedelivered)
  }

  /// Returns false if no delivery has begun, so that the header is that of a returned message.
  mutating func take(_ header: RawContentHeader, ids: [MessageID], _ run: inout Recording) -> Bool {
    guard let source = current?.source else { return false }
    message = source.session.flatMap { identify(among: ids, from: $0.queue, header, run) }
    if run.migration != nil, let queue = source.session?.queue {
      noteMigrated(from: queue, isStray: message == nil && !ids.isEmpty, &run)
    }
    remaining = header.bodySize
    take(bodyBytes: 0, &run)
    return true
  }

  /// A message has an ID for each queue that it was published to. One that was dead-lettered or
  /// shovelled is the copy of the queue that it left first.
  private func identify(
    among ids: [MessageID], from queue: QueueID, _ header: RawContentHeader, _ run: Recording
  ) -> MessageID? {
    let own = ids.first { run.queue(of: $0) == queue }
    guard own == nil || ids.count > 1, let headers = header.headers else { return own }
    func copy(where isOrigin: (Topology.Queue) -> Bool) -> MessageID? {
      ids.first { run.queue(of: $0).map { isOrigin(run.topology[$0]) } == true }
    }
    let origins =
      headers.texts(of: "queue", in: "x-death") + headers.texts(of: "src-queue", in: "x-shovelled")
    for origin in origins {
      if let id = copy(where: { $0.declaration.queue == origin }) { return id }
    }
    // A migration can restart x-death, and can dead-letter a message from a holding queue.
    return own ?? (run.migration == nil || origins.isEmpty ? nil : copy(where: \.forwards))
  }

  private func noteMigrated(from queue: QueueID, isStray: Bool, _ run: inout Recording) {
    if exchange.hasBytePrefix(run.scriptPrefix) {
      run.topology.learn(exchange: exchange, leadingTo: queue)
    }
    guard isStray, run.migration?.hasOwnClients == true else { return }
    let name = run.topology[queue].plan.name
    run.note(
      .wrongQueue, of: 0,
      "the queue \(name) delivered a message that the export does not route there")
  }

  mutating func take(bodyBytes: Int, _ run: inout Recording) {
    remaining -= min(remaining, UInt64(bodyBytes))
    guard remaining == 0, let (source, tag, isRedelivered) = current.take() else { return }
    run.programs[program].summary.received += 1
    if source.isGet {
      run.programs[program].resume(source.role, at: run.now)
    } else {
      run.programs[program].noteDelivery(source.role)
    }
    guard let session = source.session else {
      temporaries.receive(tag, through: exchange, on: source.subscription)
      if source.isAutomatic {
        temporaries.settle(tag, multiple: false, as: .ack, by: program, &run)
      }
      return
    }
    if let message {
      let receipt = Receipt(
        session: session.id, tag: tag, message: message, redelivered: isRedelivered)
      run.emit(
        source.operation.map { .completed($0, .ok(.message(receipt))) }
          ?? .delivered(Delivery(queue: session.queue, receipt: receipt)))
    } else if let operation = source.operation {
      run.emit(.completed(operation, .ok(.empty)))
    }
    let delivery = Unacked(tag: tag, session: session, message: message)
    unacked.append(delivery)
    run.programs[program].deliveries.receive(
      delivery.key, from: session.queue, isRedelivered: isRedelivered, at: run.now)
    run.programs[program].handling.receive(from: session.queue, at: run.now)
    guard session.use == .consumeAutomatically else { return }
    if !source.isGet, message != nil { mayHoldAckedMessages = true }
    settle(tag, multiple: false, as: .ack, &run)
  }

  mutating func settle(
    _ tag: UInt64, multiple: Bool, as kind: SettlementKind, _ run: inout Recording
  ) {
    if tag > highestTag, kind.isFinal { noteStrayAck(&run) }
    temporaries.settle(tag, multiple: multiple, as: kind, by: program, &run)
    let settled = unacked.settled(by: tag, multiple: multiple)
    for delivery in unacked[settled] {
      let (tag, session) = (delivery.tag, delivery.session)
      run.programs[program].deliveries.settle(delivery.key, delivery.message, as: kind, at: run.now)
      if kind == .ack { noteAck(of: delivery, &run) }
      if delivery.message != nil {
        run.emit(.settled(Settlement(session: session.id, tag: tag, multiple: false, kind: kind)))
      }
      run.programs[program].noteSettlement(
        kind, of: session.queue, at: run.now, lastFault: run.lastFault)
      guard kind.isFinal else { continue }
      run.topology.queues[Int(session.queue.rawValue)].settled += 1
      run.topology.queues[Int(session.queue.rawValue)].settledAt = run.now
    }
    unacked.removeSubrange(settled)
  }

  private mutating func noteAck(of delivery: Unacked, _ run: inout Recording) {
    hasAcked = true
    run.count(.consuming(from: .queue(delivery.session.queue)), of: program)
    guard let message = delivery.message else { return }
    for index in run.programs.indices { run.programs[index].deliveries.forget(message) }
  }

  /// A tag that the channel has not yet received may settle a delivery that is on its way. Such a
  /// message must not count as the broker's loss.
  private mutating func noteStrayAck(_ run: inout Recording) {
    if hasStrayAck { return }
    hasStrayAck = true
    for queue in Set(consumers.values.compactMap(\.session?.queue)).sorted() { purge(queue, &run) }
  }

  mutating func close(_ doubt: Doubt, because reason: String, _ run: inout Recording) {
    for case let operation? in [current?.source.operation] + requests.map(\.operation) {
      run.emit(.completed(operation, .info(doubt)))
    }
    for delivery in unacked {
      run.programs[program].handling.abandon(delivery.session.queue)
      run.programs[program].deliveries.abandon(delivery.key)
    }
    for source in consumers.values {
      run.programs[program].flows.changeSubscriptions(to: source.session?.queue, by: -1)
    }
    consumers.removeAll()
    unacked.removeAll()
    sessions.close(because: reason, run)
  }
}

extension FieldTable {
  /// One member of each table in a header such as `x-death`, the oldest first.
  fileprivate func texts(of member: String, in header: String) -> [String] {
    guard case .array(let entries)? = self[header] else { return [] }
    return entries.reversed().compactMap { entry in
      if case .table(let table) = entry { table[member]?.text } else { nil }
    }
  }
}

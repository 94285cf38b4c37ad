import AMQP
import Applications
import DequeModule
import Environment
import Operations

/// Records the subscriptions of one channel, their deliveries and their acks.
struct ConsumeTap {
  /// A consumer or a `basic.get`.
  private struct Source {
    /// Nil if the queue is not followed.
    var session: Recording.Session?
    var operation: OperationID?
    var isGet = false

    var role: ProgramWatch.Role { .consuming(session?.queue) }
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
  private var unacked: Deque<(tag: UInt64, session: SessionID)> = []

  init(_ sessions: ChannelSessions) { self.sessions = sessions }

  private var program: Int { sessions.program }

  func roles(at now: Instant) -> [ProgramWatch.Role] {
    let isPolling = lastGet.map { !requests.isEmpty || now - $0.at < ProgramWatch.idleTime } == true
    return consumers.values.map(\.role) + [lastGet?.role].compactMap { isPolling ? $0 : nil }
  }

  mutating func request(_ action: Action, from name: String, noAck: Bool, _ run: inout Recording) {
    let session = run.topology.id(of: name).map {
      sessions.session(of: $0, noAck ? .consumeAutomatically : .consume, &run)
    }
    let source = Source(
      session: session, operation: session.map { run.invoke(action, on: $0) }, isGet: action == .get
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
    if let tag { consumers[tag] = source }
    run.programs[program].resume(source.role, at: run.now)
  }

  mutating func cancel(_ tag: String, byBroker: Bool, _ run: inout Recording) {
    guard let source = consumers.removeValue(forKey: tag) else { return }
    cancelled.append((tag, source))
    if cancelled.count > 1_000 { cancelled.removeFirst() }
    guard byBroker, let queue = source.session?.queue,
      run.topology.queues[Int(queue.rawValue)].exists
    else { return }
    run.programs[program].interrupt(
      [source.role], because: "the broker cancelled its consumer", at: run.now)
  }

  /// Any number of the queue's messages may go with a purge, an unbind or a delete.
  mutating func purge(_ name: String, _ run: inout Recording) {
    guard let queue = run.topology.id(of: name),
      run.topology.queues[Int(queue.rawValue)].published > 0
    else { return }
    let session = sessions.session(of: queue, .consume, &run)
    let operation = run.invoke(.drain, on: session)
    run.emit(.completed(operation, .info(.timeout)))
  }

  /// `consumer` is nil for the answer to a `basic.get`.
  mutating func begin(consumer: String?, tag: UInt64, isRedelivered: Bool) {
    let source =
      if let consumer { consumers[consumer] ?? cancelled.last { $0.tag == consumer }?.source } else
      { requests.popFirst() }
    current = (source ?? Source(), tag, isRedelivered)
  }

  /// Returns false if no delivery has begun, so that the header is that of a returned message.
  mutating func take(_ header: RawContentHeader, ids: [MessageID], _ run: inout Recording) -> Bool {
    guard let source = current?.source else { return false }
    message = source.session.flatMap { session in ids.first { run.queue(of: $0) == session.queue } }
    if message == nil,
      let origin = header.headers?["x-first-death-queue"]?.text.flatMap(run.topology.id),
      let id = ids.first(where: { run.queue(of: $0) == origin })
    {
      run.emit(.broker(BrokerEvent(.dropped(id), on: sessions.node, of: origin)))
    }
    remaining = header.bodySize
    take(bodyBytes: 0, &run)
    return true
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
    guard let session = source.session, let message else {
      if let operation = source.operation { run.emit(.completed(operation, .ok(.empty))) }
      return
    }
    let receipt = Receipt(
      session: session.id, tag: tag, message: message, redelivered: isRedelivered)
    run.emit(
      source.operation.map { .completed($0, .ok(.message(receipt))) }
        ?? .delivered(Delivery(queue: session.queue, receipt: receipt)))
    unacked.append((tag, session.id))
    if session.use == .consumeAutomatically, !source.isGet { mayHoldAckedMessages = true }
    if session.use == .consumeAutomatically { settle(tag, multiple: false, as: .ack, run) }
  }

  mutating func settle(_ tag: UInt64, multiple: Bool, as kind: SettlementKind, _ run: Recording) {
    let settled = unacked.drop { !multiple && $0.tag < tag }.prefix {
      $0.tag <= tag || (multiple && tag == 0)
    }.indices
    for (tag, session) in unacked[settled] {
      run.emit(.settled(Settlement(session: session, tag: tag, multiple: false, kind: kind)))
    }
    unacked.removeSubrange(settled)
  }

  mutating func close(_ doubt: Doubt, because reason: String, _ run: Recording) {
    for case let operation? in [current?.source.operation] + requests.map(\.operation) {
      run.emit(.completed(operation, .info(doubt)))
    }
    sessions.close(because: reason, run)
  }
}

import Environment
import Harness
import Operations

/// Edits failures into an honest history. Each happens on n1 within three seconds from `start`.
struct FailurePlanter {
  private static let home = NodeID(1)

  private(set) var history: History
  private let start: Instant
  private var publishedAt: [MessageID: Instant] = [:]

  init(_ history: History, at start: Instant) {
    self.history = history
    self.start = start
    var open: [OperationID: (MessageID, Instant)] = [:]
    for timed in history.events {
      if case .invoked(let call) = timed.event, case .publish(let message) = call.action {
        open[call.operation] = (message, timed.at)
      } else if case .completed(let id, .ok(.confirmed)) = timed.event, let (message, at) = open[id]
      {
        publishedAt[message] = at
      }
    }
  }

  /// Returns false if the queue had no traffic then that could be edited.
  mutating func plant(_ failure: PlantedFailure, in queue: QueueDescription) -> Bool {
    switch failure {
    case .lostMessage, .lostTransient, .lostWithAutomaticAcks, .lostWithLimits: lose(from: queue.id)
    case .lostLetter: queue.deadLetters.map { lose(from: $0) } ?? false
    case .lostCopy: loseCopy(of: queue.id)
    case .returningAck: bringBack(to: queue.id)
    case .reorderedLetters: queue.deadLetters.map { reorder(in: $0) } ?? false
    case .stalledPublisher: stall(queue.id)
    case .missingTable, .missingProcess: crash(failure)
    case .twoActiveConsumers: alternateConsumers(of: queue.id)
    case .repeatedGet: repeatGet(from: queue.id)
    case .vanishedQueue, .vanishedTransientQueue: loseQueue(churnedFrom: queue.id)
    case .nodeStaysDown: stopLastNode()
    }
  }

  private func isInTime(_ instant: Instant) -> Bool {
    instant >= start && instant < start + .seconds(3)
  }

  /// The deliveries of confirmed messages that were published and delivered in time, and only once.
  private func deliveries(from queue: QueueID) -> [(place: Int, receipt: Receipt)] {
    let all: [(place: Int, receipt: Receipt)] = history.events.indices.compactMap { place in
      guard case .delivered(let delivery) = history.events[place].event, delivery.queue == queue
      else { return nil }
      return (place, delivery.receipt)
    }
    let counts = Dictionary(all.map { ($0.receipt.message, 1) }, uniquingKeysWith: +)
    return all.filter { place, receipt in
      isInTime(history.events[place].at) && counts[receipt.message] == 1 && !receipt.redelivered
        && publishedAt[receipt.message].map(isInTime) == true
    }
  }

  private func settlement(of receipt: Receipt) -> Int? {
    history.events.firstIndex { timed in
      guard case .settled(let settled) = timed.event else { return false }
      return settled.session == receipt.session && settled.tag == receipt.tag
    }
  }

  private mutating func lose(from queue: QueueID) -> Bool {
    guard let (place, receipt) = deliveries(from: queue).first, let ack = settlement(of: receipt)
    else { return false }
    history.events.remove(at: ack)
    history.events.remove(at: place)
    return true
  }

  /// Takes a message that was published on n1 from the queue on n1. Another queue still gets it.
  private mutating func loseCopy(of template: QueueID) -> Bool {
    var published: Set<[Int]> = []
    var receipts: [[Int]: [(place: Int, isHome: Bool)]] = [:]
    for (place, timed) in history.events.enumerated() {
      guard case .broker(let event) = timed.event, event.queue == template,
        case .churn(let operation)? = event.evidence
      else { continue }
      let id = [Int(operation.publisher ?? 0), operation.message ?? 0]
      let isHome = event.node == Self.home
      if operation.routing?.function == .receive {
        receipts[id, default: []].append((place, isHome))
      } else if operation.routing?.function == .publish, isHome, isInTime(timed.at) {
        if operation.stage == .invoke { published.insert([-1] + id) }
        if operation.stage == .ok, published.contains([-1] + id) { published.insert(id) }
      }
    }
    let places = published.compactMap { receipts[$0] }.compactMap { all in
      all.count > 1 && all.count(where: \.isHome) == 1 ? all.first(where: \.isHome)?.place : nil
    }
    guard let place = places.min() else { return false }
    history.events.remove(at: place)
    return true
  }

  private mutating func bringBack(to queue: QueueID) -> Bool {
    guard let (_, first) = deliveries(from: queue).dropFirst().first,
      let ack = settlement(of: first),
      let client = history.header.clients.first(where: { $0.queue == queue && $0.role == .consumer }
      )
    else { return false }
    let session = SessionID(9_000 + queue.rawValue)
    let receipt = Receipt(session: session, tag: 1, message: first.message, redelivered: true)
    insert(
      [
        .sessionOpened(SessionOpening(session: session, client: client.id, node: client.node)),
        .delivered(Delivery(queue: queue, receipt: receipt)),
        .settled(Settlement(session: session, tag: 1, multiple: false, kind: .ack)),
      ], at: history.events[ack].at + .milliseconds(200))
    return true
  }

  private mutating func reorder(in queue: QueueID) -> Bool {
    let letters = deliveries(from: queue)
    guard letters.count > 1, letters[0].receipt.session == letters[1].receipt.session,
      let later = publishedAt[letters[1].receipt.message],
      later < history.events[letters[0].place].at
    else { return false }
    for (own, other) in [(letters[0], letters[1]), (letters[1], letters[0])] {
      var receipt = own.receipt
      receipt.message = other.receipt.message
      history.events[own.place].event = .delivered(Delivery(queue: queue, receipt: receipt))
    }
    return true
  }

  /// For 27 s, more than the deadline of `progress`, every publish times out.
  private mutating func stall(_ queue: QueueID) -> Bool {
    var operations: Set<OperationID> = []
    var sessions: Set<SessionID> = []
    history.events = history.events.compactMap { timed in
      guard timed.at >= start, timed.at < start + .seconds(27) else { return timed }
      switch timed.event {
      case .invoked(let call) where call.queue == queue:
        if case .publish = call.action { operations.insert(call.operation) }
      case .written(let written) where operations.contains(written.operation):
        sessions.insert(written.session)
      case .answered(let answer) where sessions.contains(answer.session): return nil
      case .completed(let id, _) where operations.contains(id):
        return TimedEvent(at: timed.at, .completed(id, .info(.timeout)))
      default: break
      }
      return timed
    }
    return !operations.isEmpty
  }

  /// Every second delivery goes to the consumer that should wait.
  private mutating func alternateConsumers(of queue: QueueID) -> Bool {
    let all = deliveries(from: queue)
    guard all.count >= 6, let (first, active) = all.first else { return false }
    let clients = history.header.clients.filter { $0.queue == queue && $0.role == .consumer }
    let waiting = clients.compactMap { client in
      history.events[..<first].reversed().lazy.compactMap { timed -> SessionID? in
        guard case .sessionOpened(let opening) = timed.event else { return nil }
        return opening.client == client.id ? opening.session : nil
      }.first
    }.first { $0 != active.session }
    guard let waiting else { return false }
    for (tag, index) in zip(UInt64(1)..., stride(from: 1, to: all.count, by: 2)) {
      let (place, original) = all[index]
      guard let ack = settlement(of: original) else { continue }
      let receipt = Receipt(
        session: waiting, tag: tag, message: original.message, redelivered: false)
      history.events[place].event = .delivered(Delivery(queue: queue, receipt: receipt))
      history.events[ack].event = .settled(
        Settlement(session: waiting, tag: tag, multiple: false, kind: .ack))
    }
    return true
  }

  /// A get that found the queue empty returns a message whose ack two later gets have proved.
  private mutating func repeatGet(from queue: QueueID) -> Bool {
    var calls: [OperationID: Invocation] = [:]
    var received: [MessageID] = []
    for (place, timed) in history.events.enumerated() where isInTime(timed.at) {
      if case .invoked(let call) = timed.event, call.queue == queue { calls[call.operation] = call }
      guard case .completed(let id, .ok(let answer)) = timed.event, let call = calls[id] else {
        continue
      }
      if case .message(let receipt) = answer { received.append(receipt.message) }
      guard answer == .empty, received.count >= 3 else { continue }
      let session = SessionID(9_000 + queue.rawValue)
      let receipt = Receipt(session: session, tag: 1, message: received[0], redelivered: true)
      let opening = SessionOpening(session: session, client: call.client, node: Self.home)
      let ack = Settlement(session: session, tag: 1, multiple: false, kind: .ack)
      let events: [Event] = [
        .sessionOpened(opening), .completed(id, .ok(.message(receipt))), .settled(ack),
      ]
      history.events.replaceSubrange(
        place...place, with: events.map { TimedEvent(at: timed.at, $0) })
      return true
    }
    return false
  }

  /// The audit does not find a queue that was declared on n1 in time and never deleted.
  private mutating func loseQueue(churnedFrom template: QueueID) -> Bool {
    let operations: [(place: Int, operation: ChurnOperation)] = history.events.indices.compactMap {
      guard case .broker(let event) = history.events[$0].event, event.queue == template,
        event.node == Self.home, case .churn(let operation)? = event.evidence
      else { return nil }
      return ($0, operation)
    }
    let own = Dictionary(grouping: operations, by: \.operation.number).sorted { $0.key < $1.key }
      .map(\.value).first { own in
        let beforeAudit = own.prefix { $0.operation.function != .probe }
        return beforeAudit.allSatisfy { isInTime(history.events[$0.place].at) }
          && beforeAudit.last.map { ($0.operation.function, $0.operation.stage) == (.publish, .ok) }
            == true
      }
    guard let own else { return false }
    for (place, operation) in own.reversed() {
      if operation.function == .get {
        history.events.remove(at: place)
      } else if operation.function == .probe, operation.stage == .ok,
        case .broker(var event) = history.events[place].event
      {
        var returned = operation
        returned.stage = .returned
        event.evidence = .churn(returned)
        history.events[place].event = .broker(event)
      }
    }
    return true
  }

  /// It is down from the start time until the end of the run.
  private mutating func stopLastNode() -> Bool {
    let node = history.header.nodes.last
    history.events.removeAll { timed in
      guard timed.at >= start, case .broker(let event) = timed.event else { return false }
      return event.kind == .nodeState && event.node == node
    }
    let state = NodeState(hasProcess: false, isPortOpen: false)
    insert([.broker(BrokerEvent(kind: .nodeState, node: node, evidence: .node(state)))], at: start)
    return true
  }

  private mutating func crash(_ failure: PlantedFailure) -> Bool {
    let reason = failure == .missingTable ? "badarg" : "noproc"
    let frame = failure.crashSite.replacing(":", with: ",").replacing("/", with: ",")
    let line =
      "crasher: initial call: rabbit_channel:init/1 exception exit: {\(reason), [{\(frame), []}]}"
    let record = LogRecord.matched(LogLine(pattern: "crash-report", line: line))
    let event = BrokerEvent(kind: .logged, node: Self.home, evidence: .log(record))
    insert([.broker(event)], at: start + .seconds(1))
    return true
  }

  private mutating func insert(_ events: [Event], at time: Instant) {
    let place = history.events.firstIndex { $0.at > time } ?? history.events.count
    history.events.insert(contentsOf: events.map { TimedEvent(at: time, $0) }, at: place)
  }
}

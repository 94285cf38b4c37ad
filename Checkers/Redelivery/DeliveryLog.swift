import Environment
import Harness
import Operations

/// Dates every message, delivery and answer of a history, for all that is said about redelivery.
///
/// It keeps about 40 bytes a message and 48 a delivery.
struct DeliveryLog: Sendable {
  /// An operation that has not ended.
  enum OpenOperation: Sendable {
    case publish(queue: Int, Int32)
    case question(queue: Int, Question)
    case consume(queue: Int, prefetch: UInt16, invokedAt: Int64, hidden: Int)
    case cancel(queue: Int, invokedAt: Int64)
  }
  /// A get, take or drain that has not ended.
  struct Question: Sendable {
    var operation: UInt32
    var action: Action
    var invokedAt: Int64
    var session: SessionID?
  }
  /// The most messages, and the most deliveries, that can be followed.
  static let maximumRecords = Int(Int32.max)

  let index: HistoryIndex
  var messages: [MessageRecord] = []
  var deliveries: [DeliveryRecord] = []
  var queues: [QueueDeliveries]
  var sessions: [DeliverySession] = []
  private var disturbance: BrokerDisturbance
  var table = ValueTable()
  var operations = OperationWindow<OpenOperation>()
  var isOver = false
  /// When the last phase began.
  private(set) var endedAt = Int64.min
  /// Set in the log of a calm period after the first disturbance: when that period ends.
  var laterPeriodEnd: Int64?
  let rules: Rules

  init(header: HistoryHeader, rules: Rules = Rules()) {
    self.rules = rules
    disturbance = BrokerDisturbance(rules: rules)
    index = HistoryIndex(header: header)
    queues = header.queues.map { _ in QueueDeliveries() }
  }

  /// The brokers may have taken deliveries back by themselves from then on, in nanoseconds; `.max`
  /// if nothing disturbed them, `.min` if nobody knows since when something did.
  var disturbedFrom: Int64 { disturbance.from }

  /// When the calm period that is being judged ends.
  var calmUntil: Int64 { laterPeriodEnd ?? disturbedFrom }

  /// Takes the next event.
  @inline(__always)
  mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    let at = event.at.nanoseconds
    if disturbance.observe(event), disturbedFrom != .min { disturb(from: disturbedFrom) }
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, at: at)
    case .written(let written): try write(written)
    case .completed(let operation, let outcome): try complete(operation, outcome, at: at)
    case .delivered(let delivery):
      try receive(delivery.receipt, from: index.place(of: delivery.queue), at: at, asked: nil)
    case .settled(let settlement): try settle(settlement, at: at)
    case .sessionOpened(let opening):
      let place = try place(of: opening.session)
      sessions[place].owner = opening
      sessions[place].openedAt = at
      sessions[place].sending.noteLife(after: at)
    case .sessionLost(let session, _): try lose(session, at: at)
    case .broker(let event): try learn(event, at: at)
    case .phase(let phase):
      endedAt = at
      if phase == .done { isOver = true }
    case .answered, .returned, .fault, .watched: break
    }
  }

  /// Nothing more comes.
  mutating func finish() throws(CheckerFailure) {
    try index.validate()
    for case .question(let queue, let question) in operations.all {
      let session = try session(of: question)
      queues[queue].doubt(question.action, since: question.invokedAt, session: session)
    }
    for queue in queues.indices {
      for (place, stray) in queues[queue].strays.enumerated() {
        guard let number = table.value(of: stray.message), case let message = messages[Int(number)],
          message.queue == queue, message.invokedAt == stray.at
        else { continue }
        queues[queue].strays[place].simultaneous = number
      }
    }
  }

  mutating func session(of question: Question) throws(CheckerFailure) -> Int32 {
    guard let session = question.session else { return -1 }
    return Int32(try place(of: session))
  }

  // MARK: - Operations

  private mutating func invoke(_ invocation: Invocation, at: Int64) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    let open: OpenOperation
    switch invocation.action {
    case .publish(let message):
      guard index.client(message.client) != nil else {
        throw CheckerFailure("message \(message) is published by a client that the header omits")
      }
      guard messages.count < Self.maximumRecords else {
        throw CheckerFailure("the history has more messages than the checker can hold")
      }
      let number = Int32(messages.count)
      try table.add(message, number)
      open = .publish(queue: queue, number)
      messages.appendToLong(
        MessageRecord(
          message: message, queue: UInt16(queue), operation: invocation.operation.rawValue,
          invokedAt: at))
      queues[queue].messages.appendToLong(number)
    case .consume(let prefetch):
      open = .consume(
        queue: queue, prefetch: prefetch, invokedAt: at, hidden: queues[queue].hidden.count)
      let most = prefetch == 0 ? Int.max : Int(prefetch)
      queues[queue].hidden.append(.init(since: at, most: most, session: -1))
    case .cancel: open = .cancel(queue: queue, invokedAt: at)
    case .get, .take, .drain:
      open = .question(
        queue: queue,
        Question(operation: invocation.operation.rawValue, action: invocation.action, invokedAt: at)
      )
    }
    try operations.open(invocation.operation, open)
  }

  private mutating func write(_ written: Written) throws(CheckerFailure) {
    switch operations[written.operation] {
    case .question(let queue, var question):
      question.session = written.session
      operations.update(written.operation, .question(queue: queue, question))
    case .consume(let queue, let prefetch, let invokedAt, let hidden):
      let place = try place(of: written.session)
      sessions[place].sending.consume(prefetch: prefetch, invokedAt: invokedAt)
      queues[queue].hidden[hidden].session = Int32(place)
      queues[queue].requests.append(
        .init(action: .consume(prefetch: prefetch), session: Int32(place), invokedAt: invokedAt))
    case .cancel(let queue, let invokedAt):
      let session = Int32(try place(of: written.session))
      queues[queue].cancelConsumer(of: session)
      queues[queue].requests.append(.init(action: .cancel, session: session, invokedAt: invokedAt))
    case .publish: break
    case nil:
      guard operations.isPast(written.operation) else {
        throw CheckerFailure("operation \(written.operation) is written before it is invoked")
      }
      // It had ended before it was written, so that a consumer may have started unnoticed.
      if written.sequence == 0 { sessions[try place(of: written.session)].sending.consumeUnseen() }
    }
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome, at: Int64
  ) throws(CheckerFailure) {
    switch try operations.close(operation) {
    case .publish(let queue, let message):
      if case .fail = outcome { messages[Int(message)].hasFailed = true }
      guard case .ok = outcome else { return }
      messages[Int(message)].confirmedAt = at
      queues[queue].confirmed += 1
    case .consume(let queue, let prefetch, let invokedAt, let hidden):
      if case .fail = outcome {
        queues[queue].hidden[hidden].most = 0
      } else if queues[queue].hidden[hidden].session < 0 {
        queues[queue].requests.append(
          .init(action: .consume(prefetch: prefetch), session: -1, invokedAt: invokedAt))
      }
      if case .ok(.message(let receipt)) = outcome {
        let question = Question(operation: operation.rawValue, action: .get, invokedAt: invokedAt)
        try receive(receipt, from: queue, at: at, asked: question)
      }
    case .cancel: break
    case .question(let queue, let question):
      try end(question, operation, of: queue, outcome, at: at)
    }
  }

  private mutating func learn(_ event: BrokerEvent, at: Int64) throws(CheckerFailure) {
    guard event.kind == .drained else { return }
    guard let queue = event.queue else {
      throw CheckerFailure("a drained event names no queue")
    }
    queues[try index.place(of: queue)].proofs.append(at)
  }

  private mutating func disturb(from instant: Int64) {
    for place in sessions.indices { sessions[place].sending.disturb(from: instant) }
    // What came at the same instant may have come after it.
    for number in deliveries.indices.reversed() {
      guard deliveries[number].receivedAt >= instant else { return }
      let room = sessions[Int(deliveries[number].session)].sending.roomBefore
      deliveries[number].sentAfter = max(deliveries[number].sentAfter, room)
    }
  }

  /// The place of a session, which need not have been opened in the history.
  mutating func place(of session: SessionID) throws(CheckerFailure) -> Int {
    let known = sessions.count
    let place = try sessions.place(of: session, adding: DeliverySession())
    // A session that opens after a disturbance.
    if place >= known, disturbedFrom != .max, disturbedFrom != .min {
      for new in known...place { sessions[new].sending.disturb(from: disturbedFrom) }
    }
    return place
  }
}

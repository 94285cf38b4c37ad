import Environment
package import Harness
package import Operations

/// Checks that the broker answers every publish of a confirming channel once and in the right form.
///
/// A number that is never answered is a violation only where nothing excuses it. Definitions are in
/// docs/reference/guarantees.md.
///
/// A missing answer on a surviving session that is not a violation gives unknown, unless a
/// disturbance preceded its deadline.
package struct ConfirmProtocol: Checker {
  /// The name on the command line.
  package static let name = "confirm-protocol"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.confirmProtocol]

  struct Session: Sendable {
    var queue: Int
    var owner: SessionOpening
    var unanswered = UnansweredPublishes()
    /// The highest number that was answered.
    var highestAnswered: UInt64 = 0
    /// Lost before the run was done.
    var isLost = false
    /// Whether a publish timed out. From then on its client may not recognise a returned message.
    var hasTimedOut = false
    /// Such returns, each of which lets the client record one acked publish as nacked.
    var unknownReturns = 0
  }
  private struct OpenPublish: Sendable {
    var queue: Int
    var message: MessageID?
    /// How it went out, if it is a publish with a number.
    var session: SessionID?
    var sequence: UInt64 = 0
    /// What the frame said that answered it.
    var answer: Bool?
  }
  struct QueueState: Sendable {
    var violations: ViolationLog
    var confirmed = 0
    var answers = 0
    /// Publishes that they answered.
    var answered = 0
    var multiple = 0
    var nacked = 0
    var returned = 0
    var unanswered = 0
    /// Publishes whose outcome is not what the frames say.
    var contradictions = 0
    /// Publishes without an answer of which nobody can tell whether one was due.
    var overdue = 0
  }

  let index: HistoryIndex
  let rules: Rules
  var vacuity: VacuityGuard
  var queues: [QueueState]
  private(set) var sessions: [Session?] = []
  private(set) var faults: FaultView
  /// The queues whose publishes also reach others.
  let fanOuts: [QueueID]
  private(set) var lag = HarnessLag()
  private(set) var now = Instant.zero
  private var operations = OperationWindow<OpenPublish>()

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    rules = criteria.rules
    faults = FaultModels(header: header, criteria: criteria).confirms
    fanOuts = (criteria.liveness?.queues ?? []).filter { $0.options.fanOut != nil }.map(\.id)
    vacuity = VacuityGuard(criteria: criteria)
    queues = header.queues.map { _ in
      QueueState(violations: ViolationLog(limit: criteria.witnessLimit))
    }
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    now = event.at
    vacuity.observe(event.event)
    faults.observe(event)
    switch event.event {
    case .sessionOpened(let opening): try open(opening)
    case .sessionLost(let session, _):
      // Sessions that the harness closes after the run tell nothing about the broker.
      if !vacuity.isOver { sessions[try place(of: session)]?.isLost = true }
    case .invoked(let invocation): try invoke(invocation)
    case .written(let written): try write(written)
    case .completed(let operation, let outcome): try complete(operation, outcome)
    case .answered(let answer): try receive(answer, at: event.at)
    case .returned(let session, let message): try receiveReturn(session, message, at: event.at)
    case .watched(let watch): lag.observe(watch, at: event.at)
    default: break
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try index.validate()
    judgeUnanswered()
    let findings = zip(index.header.queues, queues).map { finding($0, $1) }
    let measures = zip(index.header.queues, queues).flatMap { description, queue in
      [
        Measure(.answers, queue: description.id, .count(queue.answers)),
        Measure(.multipleAnswers, queue: description.id, .count(queue.multiple)),
        Measure(.nacked, queue: description.id, .count(queue.nacked)),
        Measure(.returns, queue: description.id, .count(queue.returned)),
        Measure(.unanswered, queue: description.id, .count(queue.unanswered)),
      ]
    }
    return CheckerReport(findings: findings, measures: measures)
  }

  private mutating func open(_ opening: SessionOpening) throws(CheckerFailure) {
    guard let client = index.client(opening.client) else {
      throw CheckerFailure(
        "session \(opening.session) is opened by a client that the header omits")
    }
    let place = try sessions.place(of: opening.session, adding: nil)
    sessions[place] = try Session(queue: index.place(of: client.queue), owner: opening)
  }

  // MARK: - Publishes

  private mutating func invoke(_ invocation: Invocation) throws(CheckerFailure) {
    let queue = try index.place(of: invocation.queue)
    let message = invocation.action.message
    try operations.open(invocation.operation, OpenPublish(queue: queue, message: message))
  }

  private mutating func write(_ written: Written) throws(CheckerFailure) {
    guard written.sequence > 0 else { return }
    let operation = operations[written.operation]
    let place = try self.place(of: written.session)
    var entry = UnansweredPublishes.Entry(
      message: operation?.message, operation: written.operation)
    entry.writtenAt = now
    try sessions[place]?.unanswered.assign(written.sequence, entry)
    if var operation {
      operation.session = written.session
      operation.sequence = written.sequence
      operations.update(written.operation, operation)
    }
  }

  private mutating func complete(
    _ operation: OperationID, _ outcome: Outcome
  ) throws(CheckerFailure) {
    let publish = try operations.close(operation)
    if outcome.isConfirmed { queues[publish.queue].confirmed += 1 }
    guard let session = publish.session else { return }
    let place = try place(of: session)
    let claimed: Bool? =
      switch outcome {
      case .ok(.confirmed): true
      case .info(.nacked): false
      default: nil
      }
    if let answer = publish.answer {
      guard let claimed, claimed != answer else { return }
      if answer, let returns = sessions[place]?.unknownReturns, returns > 0 {
        sessions[place]?.unknownReturns = returns - 1
      } else {
        queues[publish.queue].contradictions += 1
      }
      return
    }
    let now = now
    let isLate = outcome == .info(.timeout)
    guard claimed != nil || isLate else { return }
    if isLate { sessions[place]?.hasTimedOut = true }
    sessions[place]?.unanswered.update(publish.sequence) { entry in
      entry.claimed = claimed
      if isLate { entry.timedOutAt = now }
    }
  }

  // MARK: - Answers

  private mutating func receive(_ answer: ConfirmAnswer, at: Instant) throws(CheckerFailure) {
    let place = try self.place(of: answer.session)
    guard var session = sessions[place] else { return }
    sessions[place] = nil
    defer { sessions[place] = session }
    queues[session.queue].answers += 1
    if answer.multiple { queues[session.queue].multiple += 1 }
    let last = session.unanswered.last
    // Number 0 with `multiple` means everything unanswered.
    let sequence = answer.multiple && answer.sequence == 0 ? last : answer.sequence
    if sequence == 0 || sequence > last {
      let given = last == 0 ? "nothing was published" : "the highest is \(last)"
      violate(session.queue, answer, at: at, "is for a number that was never published: \(given)")
    } else if !session.unanswered.isUnanswered(sequence), answer.sequence > 0 {
      violate(session.queue, answer, at: at, "is for a number that was already answered")
    } else if answer.multiple {
      let answered = session.unanswered.answer(through: sequence)
      for entry in answered { note(entry, answer.positive, of: session.queue) }
      if answered.isEmpty {
        violate(session.queue, answer, at: at, "covers all publishes, but none was outstanding")
      }
      session.highestAnswered = max(session.highestAnswered, sequence)
    } else if let entry = session.unanswered.entry(sequence) {
      _ = session.unanswered.answer(sequence)
      note(entry, answer.positive, of: session.queue)
      session.highestAnswered = max(session.highestAnswered, sequence)
    }
  }

  /// A publish was answered.
  private mutating func note(
    _ entry: UnansweredPublishes.Entry, _ isPositive: Bool, of queue: Int
  ) {
    queues[queue].answered += 1
    if !isPositive { queues[queue].nacked += 1 }
    if let claimed = entry.claimed {
      if claimed != isPositive { queues[queue].contradictions += 1 }
    } else if var publish = operations[entry.operation] {
      publish.answer = isPositive
      operations.update(entry.operation, publish)
    }
  }

  private mutating func receiveReturn(
    _ id: SessionID, _ message: MessageID, at: Instant
  ) throws(CheckerFailure) {
    let slot = try place(of: id)
    guard let session = sessions[slot] else { return }
    queues[session.queue].returned += 1
    let mayBeOverdue =
      rules.keepsAccount && message == .foreign && session.hasTimedOut
      && session.unanswered.oldest != nil
    if mayBeOverdue {
      sessions[slot]?.unknownReturns += 1
    } else if !session.unanswered.contains(message) {
      queues[session.queue].violations.add(
        Witness(
          message: message, from: at, to: at,
          text: "\(message) was returned to \(id, of: nil) at \(at.text) with no publish of it "
            + "outstanding; a return must precede its confirm"))
    }
  }

  private mutating func violate(
    _ queue: Int, _ answer: ConfirmAnswer, at: Instant, _ text: String
  ) {
    let kind = "\(answer.positive ? "ack" : "nack")\(answer.multiple ? " (multiple)" : "")"
    queues[queue].violations.add(
      Witness(
        from: at, to: at,
        text: "the \(kind) of number \(String(answer.sequence)) to "
          + "\(answer.session, of: nil) at \(at.text) \(text)"))
  }

  private func place(of session: SessionID) throws(CheckerFailure) -> Int {
    let place = Int(session.rawValue)
    guard place < sessions.count, sessions[place] != nil else {
      throw CheckerFailure("session \(session) is used but never opened in the history")
    }
    return place
  }
}

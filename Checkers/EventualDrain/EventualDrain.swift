import Environment
package import Harness
package import Operations

/// Checks that a queue can be emptied, and proved empty, once the faults are over.
///
/// The last attempt decides. Definitions are in docs/reference/guarantees.md.
package struct EventualDrain: Checker {
  /// The name on the command line.
  package static let name = "eventual-drain"
  /// What it judges.
  package static let guarantees: [Guarantee] = [.eventualDrain]

  /// How an attempt to prove the queue empty ended.
  fileprivate enum Attempt: Sendable {
    /// `isDoubtful` says that what was counted is no proof.
    case proved(isDoubtful: Bool)
    /// The protocol alone found it empty.
    case emptied
    /// `isOpen` says whether not everybody could be asked, so that the queue may have been empty;
    /// nil if that is not known.
    case failed(at: Instant, isOpen: Bool?, detail: String)
  }
  fileprivate struct QueueState: Sendable {
    var published = 0
    var confirmed = 0
    var received = 0
    /// Whether anybody ever asked for a message, or to be sent some.
    var isConsumed = false
    var attempts = 0
    var last: Attempt?
    /// Messages published since the last proof.
    var publishedSince: Set<MessageID> = []
    /// How many others were received since.
    var refutations = 0
    /// The acks and discards since the drain began, and the last that can have shrunk the backlog.
    var removals = 0
    var lastRemoval: Instant?
  }

  private let index: HistoryIndex
  private let witnessLimit: Int
  private var vacuity: VacuityGuard
  private var queues: [QueueState]
  private var operations = OperationWindow<UInt16>()
  private var lag = HarnessLag()
  /// When the queues began to be emptied.
  private var begin = Instant.zero
  /// The queue from which each session last received; nil before the drain.
  private var sources: [SessionID: Int]?
  private let followsProgress: Bool
  private let processingTime: Duration
  /// The publishes to all queues before the drain.
  private var published = 0

  /// A checker for one history.
  package init(header: HistoryHeader, criteria: Criteria) {
    index = HistoryIndex(header: header)
    witnessLimit = criteria.witnessLimit
    followsProgress = criteria.rules.followsDrainProgress
    processingTime = criteria.liveness?.processingTime ?? .zero
    vacuity = VacuityGuard(criteria: criteria)
    queues = header.queues.map { _ in QueueState() }
  }

  /// Takes the next event.
  @inline(__always)
  package mutating func observe(_ event: TimedEvent) throws(CheckerFailure) {
    vacuity.observe(event.event)
    switch event.event {
    case .invoked(let invocation):
      let queue = try index.place(of: invocation.queue)
      try operations.open(invocation.operation, UInt16(queue))
      if case .publish(let message) = invocation.action {
        queues[queue].published += 1
        if queues[queue].isProved { queues[queue].publishedSince.insert(message) }
      } else {
        queues[queue].isConsumed = true
      }
    case .completed(let operation, let outcome):
      let queue = Int(try operations.close(operation))
      if outcome.isConfirmed { queues[queue].confirmed += 1 }
      if case .ok(.message(let receipt)) = outcome { receive(receipt, from: queue) }
    case .delivered(let delivery):
      receive(delivery.receipt, from: try index.place(of: delivery.queue))
    case .settled(let settlement): if sources != nil { settle(settlement, at: event.at) }
    case .broker(let learnt): try learn(learnt, at: event.at)
    case .watched(let watch): lag.observe(watch, at: event.at)
    case .phase(.drain):
      begin = event.at
      published = queues.reduce(0) { $0 + $1.published }
      if followsProgress { sources = [:] }
    default: break
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() throws(CheckerFailure) -> CheckerReport {
    try index.validate()
    return CheckerReport(
      findings: zip(index.header.queues, queues).map { finding($0, $1) }, measures: [])
  }

  @inline(__always)
  private mutating func receive(_ receipt: Receipt, from queue: Int) {
    queues[queue].receive(receipt.message)
    sources?[receipt.session] = queue
  }

  /// More removals than messages are no progress: the queue delivers acked messages again.
  private mutating func settle(_ settlement: Settlement, at now: Instant) {
    guard settlement.kind.isFinal, let queue = sources?[settlement.session] else { return }
    queues[queue].removals += 1
    let most = queues[queue].published > 0 ? queues[queue].published : published
    let isProgress = queues[queue].removals <= most || index.header.queues[queue].isStream
    queues[queue].lastRemoval = isProgress ? now : nil
  }

  private func wasShrinking(_ queue: QueueState, at end: Instant) -> Bool {
    // A shorter drain has too few polls to show a trend.
    guard let last = queue.lastRemoval, end - begin >= .seconds(1) else { return false }
    return end - last <= LivenessPlan.drainPause(after: end - begin) + processingTime
  }

  private mutating func learn(_ event: BrokerEvent, at: Instant) throws(CheckerFailure) {
    let kinds: [BrokerEventKind] = [.drained, .emptied, .undrained]
    guard kinds.contains(event.kind) else { return }
    guard let queue = event.queue else {
      throw CheckerFailure("a drained or undrained event at \(at.text) names no queue")
    }
    let place = try index.place(of: queue)
    queues[place].attempts += 1
    queues[place].refutations = 0
    queues[place].publishedSince = []
    if event.kind == .emptied {
      queues[place].last = .emptied
    } else if event.kind == .drained {
      let evidence = event.emptiness
      let isDoubtful = evidence.map { $0.isWell == false || $0.hasMessages || $0.looks == 0 }
      queues[place].last = .proved(isDoubtful: isDoubtful ?? false)
    } else {
      queues[place].last = .failed(
        at: at, isOpen: event.isLeftOpen, detail: event.displayDetail)
    }
  }

  private func finding(_ description: QueueDescription, _ queue: QueueState) -> Finding {
    var violations = ViolationLog(limit: witnessLimit)
    var untested: String?
    var doubt: String?
    // A queue of dead letters need not have publishers of its own.
    let letters = index.receivesDeadLetters(description.id) ? queue.received : 0
    if queue.confirmed + queue.received == 0 { untested = "no message was ever in the queue" }
    switch queue.last {
    case nil: doubt = "the queue was never checked for remaining messages"
    case .proved(let isDoubtful):
      if isDoubtful { doubt = "the recorded counts do not confirm that the queue was empty" }
      if queue.refutations > 0, !description.isStream {
        doubt =
          "the queue was reported empty, but \(queue.refutations, "earlier message") arrived "
          + "afterwards"
      }
    case .emptied: break
    // One into which nobody put anything has to be empty.
    case .failed where !queue.isConsumed && queue.published > 0:
      untested = "the queue had no consumers"
    case .failed(_, isOpen: true, let detail): doubt = detail
    case .failed(_, isOpen: nil, _):
      doubt = "the queue was not confirmed empty, and the polled nodes were not recorded"
    case .failed(let at, isOpen: false, _) where wasShrinking(queue, at: at):
      doubt =
        "the backlog was still shrinking when the drain ended after \((at - begin).roundedText); "
        + "lower the rate, add consumers or raise the drain deadline"
    case .failed(let at, isOpen: false, let detail):
      if let late = lag.doubt(from: begin, to: at, unseen: (at - begin) / 2) {
        untested = nil
        doubt = "the queue was not confirmed empty in time, but \(late)"
      } else {
        violations.add(witness(description, at: at, detail))
      }
    }
    return vacuity.finding(
      .eventualDrain, of: description.id, violations, confirmed: queue.confirmed + letters,
      exercises: exercises(of: queue), untested: untested, doubt: doubt)
  }

  /// What had to be emptied comes first.
  private func exercises(of queue: QueueState) -> [Exercise] {
    let published = Exercise(.confirmedMessages, queue.confirmed)
    let received = Exercise(.deliveries, queue.received)
    return (queue.confirmed > 0 ? [published, received] : [received, published])
      + [Exercise(.drainAttempts, queue.attempts)]
  }

  private func witness(
    _ description: QueueDescription, at: Instant, _ detail: String
  ) -> Witness {
    Witness(
      from: at, to: at,
      text: "\(description.name) was not "
        + "\(description.isStream ? "read to its end" : "confirmed empty") by \(at.text)"
        + "\(detail.isEmpty ? "" : ": \(detail)")")
  }
}

extension EventualDrain.QueueState {
  /// Whether the last attempt found it empty.
  fileprivate var isProved: Bool {
    switch last {
    case .proved, .emptied: true
    case .failed, nil: false
    }
  }

  fileprivate mutating func receive(_ message: MessageID) {
    received += 1
    if isProved, message != .foreign, !publishedSince.contains(message) { refutations += 1 }
  }
}

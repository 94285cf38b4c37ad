package import Environment
package import Harness
package import Operations

/// A `basic.ack` for a publish that the history does not complete as confirmed.
package struct LateConfirm: Hashable, Sendable {
  package var message: MessageID
  package var queue: QueueID
  package var at: Instant
}

/// A checker that places confirmed messages in the account of their queue.
package protocol AccountingChecker: Checker {
  /// Takes the late confirms of the whole history, just before `conclude`.
  mutating func confirm(late confirms: [LateConfirm])
}

/// Counts every confirm of a history, whichever client received it and however late.
///
/// It knows no workload and no queue type. What it counts and no checker places is unaccounted.
package struct ConfirmCensus: Sendable {
  /// The confirms of one queue, or of a template and the queues that have its settings.
  package struct Count: Sendable {
    package var all = 0
    package var late = 0
  }

  private struct Publish: Sendable {
    var message: MessageID
    var queue: QueueID
    var session = SessionID(.max)
    /// Its number on the channel; 0 until it is written.
    var sequence: UInt64 = 0
  }

  private struct Channel: Sendable {
    var overdue = OverduePublishes<Publish>()
    var lastWritten: UInt64 = 0
    /// The last ack, and the highest number that a multiple ack covered. An ack may be recorded
    /// just before the timeout of its publish.
    var lastAck: UInt64 = 0
    var ackedThrough: UInt64 = 0
    /// Whether the next ack may be that of a returned message that the client could not identify.
    var hasUnknownReturn = false
  }

  /// In the order of their arrival; those of side clients are only counted.
  package private(set) var late: [LateConfirm] = []
  /// Why the counts are incomplete; nil if they are not.
  package private(set) var failure: CheckerFailure?
  private let index: HistoryIndex
  private var counts: [Count]
  private var operations = OperationWindow<Publish?>()
  private var channels: [Channel] = []
  /// The publishes that timed out before they were written.
  private var unwritten: [OperationID: Publish] = [:]
  /// The returned messages whose publish has not been completed as returned.
  private var returned: Set<MessageID> = []
  /// The indeterminate publishes of side clients, without their stage.
  private var overdueOfSideClients: Set<SidePublish> = []

  private struct SidePublish: Hashable, Sendable {
    var queue: QueueID
    var node: NodeID?
    var number: Int
    var message: Int?
  }

  package init(queues: [QueueDescription]) {
    let header = HistoryHeader(
      name: "", seed: 0, system: "", originUnixNanoseconds: 0, nodes: [], queues: queues,
      clients: [])
    index = HistoryIndex(header: header)
    counts = Array(repeating: Count(), count: queues.count)
  }

  package func count(of queue: QueueID) -> Count {
    (try? index.place(of: queue)).map { counts[$0] } ?? Count()
  }

  package mutating func observe(_ events: Span<TimedEvent>) {
    guard failure == nil else { return }
    do throws(CheckerFailure) {
      for place in events.indices { try take(events[place]) }
    } catch {
      failure = error
    }
  }

  package mutating func observe(_ event: TimedEvent) {
    guard failure == nil else { return }
    do throws(CheckerFailure) { try take(event) } catch { failure = error }
  }

  @inline(__always)
  private mutating func take(_ event: TimedEvent) throws(CheckerFailure) {
    switch event.event {
    case .invoked(let invocation):
      let publish = invocation.action.message.map { Publish(message: $0, queue: invocation.queue) }
      try operations.open(invocation.operation, publish)
    case .written(let written): if written.sequence > 0 { try write(written) }
    case .completed(let operation, let outcome):
      guard let publish = try operations.close(operation) else { return }
      if outcome.isConfirmed { return counts[try index.place(of: publish.queue)].all += 1 }
      try complete(publish, operation, outcome, at: event.at)
    case .answered(let answer): try receive(answer, at: event.at)
    case .returned(let session, let message):
      if message == .foreign { channels[try place(of: session)].hasUnknownReturn = true }
      returned.insert(message)
    case .broker(let broker): try countSideClient(broker)
    default: break
    }
  }

  private mutating func place(of session: SessionID) throws(CheckerFailure) -> Int {
    try channels.place(of: session, adding: Channel())
  }

  private mutating func write(_ written: Written) throws(CheckerFailure) {
    let place = try place(of: written.session)
    channels[place].lastWritten = written.sequence
    if var publish = operations[written.operation] ?? nil {
      (publish.session, publish.sequence) = (written.session, written.sequence)
      operations.update(written.operation, publish)
    } else if let publish = unwritten.removeValue(forKey: written.operation) {
      channels[place].overdue.add(publish, sequence: written.sequence)
    }
  }

  private mutating func complete(
    _ publish: Publish, _ operation: OperationID, _ outcome: Outcome, at now: Instant
  ) throws(CheckerFailure) {
    guard case .info(let doubt) = outcome, doubt != .nacked else {
      if !returned.isEmpty { returned.remove(publish.message) }
      return
    }
    guard publish.sequence > 0 else { return unwritten[operation] = publish }
    let place = try place(of: publish.session)
    if publish.sequence == channels[place].lastAck
      || publish.sequence <= channels[place].ackedThrough
    {
      try confirm(publish, at: now)
    } else {
      channels[place].overdue.add(publish, sequence: publish.sequence)
    }
  }

  private mutating func receive(_ answer: ConfirmAnswer, at now: Instant) throws(CheckerFailure) {
    let place = try place(of: answer.session)
    // An answer to a number that was never published answers nothing; confirm-protocol reports it.
    guard answer.sequence <= channels[place].lastWritten else { return }
    let isConfirm = answer.positive && !channels[place].hasUnknownReturn
    channels[place].hasUnknownReturn = false
    if isConfirm {
      let last = answer.sequence == 0 && answer.multiple ? channels[place].lastWritten : nil
      channels[place].lastAck = last ?? answer.sequence
      if answer.multiple { channels[place].ackedThrough = last ?? answer.sequence }
    }
    if channels[place].overdue.isEmpty { return }
    for publish in channels[place].overdue.answer(answer.sequence, multiple: answer.multiple)
    where isConfirm {
      try confirm(publish, at: now)
    }
  }

  /// The ack that follows a return promises nothing.
  private mutating func confirm(_ publish: Publish, at now: Instant) throws(CheckerFailure) {
    guard returned.remove(publish.message) == nil else { return }
    let place = try index.place(of: publish.queue)
    counts[place].all += 1
    counts[place].late += 1
    late.append(LateConfirm(message: publish.message, queue: publish.queue, at: now))
  }

  private mutating func countSideClient(_ event: BrokerEvent) throws(CheckerFailure) {
    guard case .churn(let operation)? = event.evidence, operation.isPublish, let queue = event.queue
    else { return }
    let publish = SidePublish(
      queue: queue, node: event.node, number: operation.number, message: operation.message)
    if operation.stage == .info { overdueOfSideClients.insert(publish) }
    guard operation.stage == .ok else { return }
    let place = try index.place(of: queue)
    counts[place].all += 1
    if overdueOfSideClients.remove(publish) != nil { counts[place].late += 1 }
  }
}

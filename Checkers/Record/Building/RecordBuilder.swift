import Environment
package import Harness
package import Operations

/// Reads a history once, and makes its `HistoryRecord`. It is the only place that pairs
/// invocations with completions, publishes with confirms, and deliveries with settlements.
package struct RecordBuilder: Sendable {
  enum OpenOperation: Sendable {
    case publish(Int32, QueueAvailability.Attempt?)
    case request(Int32)
  }

  /// What is needed of a session only while the history is read.
  struct Channel: Sendable {
    var holds = OpenNumbers<Int32>()
    var publishes = OpenNumbers<SessionRecord.Unanswered>()
    var sending = EarliestSending()
    /// The requeues of which the broker need not know yet.
    var requeuing: [Int32] = []
    /// The gets without an answer that no multiple ack has covered.
    var unansweredGets: [Int32] = []
    /// The queues of the gets that ended as indeterminate.
    var doubtedQueues: [UInt16] = []
    /// The queues from which it receives, or has asked to.
    var sources: [UInt16] = []
    /// The highest operation among the publishes written to it.
    var lastPublish: UInt32?
    /// After a timeout, its client may not recognise a returned message.
    var hasTimedOut = false
    /// Whether the next ack may be that of such a message, which promises nothing.
    var awaitsUnknownAck = false
  }

  /// The most events of one instant that wait for its end.
  private static let maxDeferred = 1 << 20

  package internal(set) var record: HistoryRecord
  /// Why the history has no record; later events are ignored.
  package private(set) var failure: CheckerFailure?

  var operations = OperationWindow<OpenOperation>()
  var channels: [Channel] = []
  /// By queue: the open sessions that have it among their sources.
  var consumerCounts: [Int]
  /// By queue: the confirmed messages that no consumer has received yet.
  var waitingCounts: [Int]
  /// The operations that ended as indeterminate before they were written.
  var unwritten: [OperationID: OpenOperation] = [:]
  var resends: ResendTracker?
  var closedPublishes: [Int32] = []
  var overdueSidePublishes: Set<SidePublish> = []
  var currentSessions: [ClientID: Int] = [:]
  var isLoading = false
  private(set) var position: HistoryRecord.Position = 0
  private(set) var now = Int64.min
  private var lastSettlement = Instant.always
  private var quietFrom = Instant.always
  /// Deliveries that precede their publish within one instant, and what follows on their sessions.
  /// Events of one instant may have happened in any order, so these wait for its end.
  private var deferred: [TimedEvent] = []
  private var deferredSessions: [SessionID] = []

  package init(
    header: HistoryHeader,
    criteria: Criteria = Criteria(minimumConfirmed: 0, unavailabilityBound: .seconds(60)),
    keepsJournal: Bool = false
  ) {
    record = HistoryRecord(header: header, criteria: criteria)
    consumerCounts = Array(repeating: 0, count: header.queues.count)
    waitingCounts = consumerCounts
    if keepsJournal { record.journal = Journal() }
    guard criteria.allowances.contains(where: \.resendsUnconfirmed) else { return }
    var traffic = Traffic()
    traffic.resendsUnconfirmed = true
    resends = ResendTracker(traffic)
    record.resends = []
  }

  package mutating func observe(_ events: Span<TimedEvent>) {
    guard failure == nil else { return }
    do throws(CheckerFailure) {
      for place in events.indices {
        if !deferred.isEmpty, events[place].at > deferred[0].at { try takeDeferred() }
        if !defers(events[place]) { try take(events[place]) }
      }
    } catch {
      failure = error
    }
  }

  package mutating func observe(_ event: TimedEvent) { observe(CollectionOfOne(event).span) }

  /// The record, once all events are observed.
  package consuming func finish() throws(CheckerFailure) -> HistoryRecord {
    if let failure { throw failure }
    try takeDeferred()
    try record.index.validate()
    stopLoad()
    for case .request(let number) in operations.all where record.requests[Int(number)].isDequeue {
      noteUnanswered(number)
    }
    for queue in record.queues.indices {
      record.queues[queue].availability.finish(at: Instant(nanoseconds: now), record.messages)
      record.queues[queue].possiblyAckedGets.removeAll { [requests = record.requests] in
        !requests[Int($0)].isIndeterminate
      }
    }
    for (place, channel) in channels.enumerated() {
      record.sessions[place].aliveAt = channel.sending.after
      record.sessions[place].creditBeforeDisturbance = channel.sending.roomBefore
      record.sessions[place].aliveAtIfUndisturbed = channel.sending.undisturbed
      record.sessions[place].confirms.unanswered = channel.publishes.all.map(\.value)
    }
    record.lastEventAt = now
    promiseClosedPublishes()
    return record
  }

  @inline(__always)
  private mutating func defers(_ event: TimedEvent) -> Bool {
    let session: SessionID
    switch event.event {
    case .delivered(let delivery):
      guard precedesPublish(delivery.receipt) else { return false }
      session = delivery.receipt.session
    case .completed(_, .ok(.message(let receipt))):
      guard precedesPublish(receipt) else { return false }
      session = receipt.session
    case .settled(let settlement):
      guard !deferred.isEmpty, deferredSessions.contains(settlement.session) else { return false }
      session = settlement.session
    case .sessionLost(let lost, _):
      guard deferredSessions.contains(lost) else { return false }
      session = lost
    default: return false
    }
    deferred.append(event)
    if !deferredSessions.contains(session) { deferredSessions.append(session) }
    return true
  }

  @inline(__always)
  private func precedesPublish(_ receipt: Receipt) -> Bool {
    record.numbers.value(of: receipt.message) == nil && receipt.message != .foreign
      && deferred.count < Self.maxDeferred
  }

  private mutating func takeDeferred() throws(CheckerFailure) {
    let events = deferred
    (deferred, deferredSessions) = ([], [])
    for event in events { try take(event) }
  }

  private mutating func take(_ event: TimedEvent) throws(CheckerFailure) {
    guard position < .max - 1 else { throw Self.tooLong }
    position += 1
    now = event.at.nanoseconds
    let disturbs = record.disturbance.observe(event)
    if disturbs, !record.disturbance.cameUnplanned {
      for place in channels.indices where !record.sessions[place].isLost {
        channels[place].sending.disturb(from: record.disturbance.from)
      }
    }
    switch event.event {
    case .invoked(let invocation): try invoke(invocation, in: event)
    case .written(let written): try write(written, in: event)
    case .completed(let operation, let outcome): try complete(operation, outcome, in: event)
    case .delivered(let delivery):
      if record.holds.isEmpty { keep(event) }
      try receive(delivery.receipt, from: record.index.place(of: delivery.queue), askedAt: nil)
    case .settled(let settlement):
      lastSettlement = event.at
      try settle(settlement)
    case .answered(let answer): try receive(answer)
    case .returned(let session, let message): try receiveReturn(of: message, on: session)
    case .broker(let seen) where seen.kind == .queueOperation:
      record.faults.observe(event)
      try countSideClient(seen)
    default:
      try observeCluster(event)
      keep(event, beginsDisturbance: disturbs)
    }
  }

  private mutating func observeCluster(_ event: TimedEvent) throws(CheckerFailure) {
    if record.faults.observe(event) { quietFrom = record.faults.settled(.disturbances) }
    switch event.event {
    case .sessionOpened(let opening):
      let place = try place(of: opening.session)
      guard record.sessions[place].owner == nil else {
        throw CheckerFailure("session \(opening.session) is opened twice")
      }
      (record.sessions[place].owner, record.sessions[place].openedAt) = (opening, now)
      channels[place].sending.noteLife(after: now)
      currentSessions[opening.client] = place
    case .sessionLost(let session, _): try lose(session)
    case .fault(let fault):
      guard fault.stage == .began, let kind = Restoration(rawValue: fault.name) else { break }
      for queue in record.queues.indices {
        record.queues[queue].availability.restore(kind, by: fault.fault, at: event.at)
      }
    case .broker(let seen) where [.drained, .emptied, .undrained].contains(seen.kind):
      guard let id = seen.queue else {
        throw CheckerFailure("a drained or undrained event names no queue")
      }
      let queue = try record.index.place(of: id)
      record.queues[queue].drainAttempts.append(
        .init(
          event: seen, at: event.at, position: position, messageCount: record.messages.count,
          lastActivity: record.queues[queue].lastActivity, lastSettlement: lastSettlement))
    case .phase(let phase):
      if phase != .load { stopLoad() }
      (isLoading, record.endedAt) = (phase == .load, now)
      if phase == .done { record.isOver = true }
    default: break
    }
  }

  private mutating func stopLoad() {
    guard isLoading else { return }
    for queue in record.queues.indices {
      record.queues[queue].availability.stopLoad(at: Instant(nanoseconds: now), record.messages)
    }
  }

  static let tooLong = CheckerFailure("the history has more operations than the checker can hold")

  @inline(__always)
  mutating func note(_ step: HistoryRecord.Step, _ row: Int32 = 0) {
    record.journal?.append(step, row, at: now)
  }

  /// Adds an event to the timeline.
  mutating func keep(_ event: TimedEvent, request: Int32 = -1, beginsDisturbance: Bool = false) {
    note(.timeline, Int32(record.timeline.count))
    record.timeline.append(
      TimelineEntry(
        event: event, position: position, request: request, quietFrom: quietFrom,
        beginsDisturbance: beginsDisturbance))
  }

  /// The index of a session, which need not have been opened in the history.
  @inline(__always)
  mutating func place(of session: SessionID) throws(CheckerFailure) -> Int {
    let place = Int(session.rawValue)
    if place >= channels.count { try addSessions(through: session) }
    return place
  }

  private mutating func addSessions(through session: SessionID) throws(CheckerFailure) {
    var channel = Channel()
    if !record.disturbance.isNone, !record.disturbance.cameUnplanned {
      channel.sending.disturb(from: record.disturbance.from)
    }
    record.sessions.extend(through: try channels.place(of: session, adding: channel), with: .init())
  }
}

import Environment
import Harness
import Operations

/// Finds the deliveries that a consumer timeout took back from a consumer that stayed connected.
///
/// A delivery timed out if it was held for the queue's timeout. The broker then cancels the
/// consumer, and may requeue its other deliveries too. Its clock starts before the client receives
/// the message, and its cancel may arrive after the redelivery. The tolerance for both is half the
/// timeout, and at most one second.
struct ConsumerTimeouts: Sendable {
  private struct Hold: Sendable {
    var tag: UInt64
    var message: MessageID
    var queue: QueueID
    /// The earliest instant at which the broker can have requeued it.
    var expiresAt: Instant
  }

  private struct Key: Hashable, Sendable {
    var session: SessionID
    var message: MessageID
  }

  private let timeouts: [QueueID: Duration]
  private var holds: [SessionID: [Hold]] = [:]
  /// For the holds that have ended: from when to when the message may have been in the queue too.
  private var expired: [Key: [ClosedRange<Instant>]] = [:]
  private var sessions: [ClientID: SessionID] = [:]
  /// When the first delivery of each session could have timed out.
  private var firstExpiry: [SessionID: Instant] = [:]
  private var cancels: [OperationID: ClientID] = [:]
  private var gets: [OperationID: QueueID] = [:]

  /// Nil if no queue has a timeout.
  init?(_ timeouts: [QueueID: Duration]) {
    if timeouts.isEmpty { return nil }
    self.timeouts = timeouts
  }

  mutating func observe(_ event: TimedEvent) {
    switch event.event {
    case .sessionOpened(let opening): sessions[opening.client] = opening.session
    case .delivered(let delivery): hold(delivery.receipt, of: delivery.queue, at: event.at)
    case .invoked(let invocation):
      if invocation.action == .cancel { cancels[invocation.operation] = invocation.client }
      if invocation.action == .get { gets[invocation.operation] = invocation.queue }
    case .completed(let operation, let outcome):
      if let queue = gets.removeValue(forKey: operation), case .ok(.message(let receipt)) = outcome
      {
        hold(receipt, of: queue, at: event.at)
      }
      // Clients record the broker's cancel as a cancel that they did not send.
      if let client = cancels.removeValue(forKey: operation), outcome == .fail(.notWritten),
        let session = sessions[client]
      {
        cancel(session, at: event.at)
      }
    case .settled(let settlement):
      release(settlement.session, at: event.at) { tag in
        tag == settlement.tag
          || settlement.multiple && (settlement.tag == 0 || tag < settlement.tag)
      }
    case .sessionLost(let session, _): release(session, at: event.at) { _ in true }
    default: break
    }
  }

  /// Whether a session's hold on a message had timed out at an instant.
  func hasTimedOut(_ message: MessageID, in session: SessionID, at instant: Instant) -> Bool {
    let ended = expired[Key(session: session, message: message)] ?? []
    return ended.contains { $0.contains(instant) }
      || holds[session, default: []].contains { $0.message == message && $0.expiresAt <= instant }
  }

  private func tolerance(of queue: QueueID) -> Duration {
    min((timeouts[queue] ?? .zero) / 2, .seconds(1))
  }

  private mutating func hold(_ receipt: Receipt, of queue: QueueID, at now: Instant) {
    guard let timeout = timeouts[queue] else { return }
    let expiresAt = now + (timeout - tolerance(of: queue))
    holds[receipt.session, default: []].append(
      Hold(tag: receipt.tag, message: receipt.message, queue: queue, expiresAt: expiresAt))
    if firstExpiry[receipt.session] == nil { firstExpiry[receipt.session] = expiresAt }
  }

  private mutating func cancel(_ session: SessionID, at now: Instant) {
    guard let first = firstExpiry[session], first <= now else { return }
    holds[session] = holds[session]?.map { hold in
      var hold = hold
      hold.expiresAt = min(hold.expiresAt, now + (.zero - tolerance(of: hold.queue)))
      return hold
    }
  }

  private mutating func release(_ session: SessionID, at now: Instant, covers: (UInt64) -> Bool) {
    for hold in holds[session, default: []] where covers(hold.tag) && hold.expiresAt <= now {
      expired[Key(session: session, message: hold.message), default: []].append(
        hold.expiresAt...now)
    }
    holds[session]?.removeAll { covers($0.tag) }
  }
}

extension Ledger {
  /// Counts an overlap as exempt if the earlier holder had timed out.
  mutating func excuseTimedOutHolder(of suspicion: Suspicion) -> Bool {
    let (session, at) = (SessionID(suspicion.sessions.earlier), Instant(nanoseconds: suspicion.at))
    guard timeouts?.hasTimedOut(suspicion.message, in: session, at: at) == true else {
      return false
    }
    queues[Int(messages[suspicion.slot].queue)].timedOutHolds += 1
    return true
  }
}

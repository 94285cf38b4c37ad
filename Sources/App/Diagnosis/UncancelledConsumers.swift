import Environment
import Harness
import Operations

/// A sign of `forgotten-consumer` and `missed-cancel`: the sessions that were subscribed when their
/// queue was last deleted, and that the broker did not cancel. A history shows a cancel by what its
/// client does next: it subscribes again, records a cancel that it does not send, or leaves.
struct UncancelledConsumers {
  /// The time in which a cancel reaches its client.
  private static let notice = Duration.seconds(1)

  private(set) var sessions: Set<SessionID> = []
  private var owners: [SessionID: ClientID] = [:]

  init(of queue: QueueID, in events: [TimedEvent]) {
    var current: [ClientID: SessionID] = [:]
    var subscribed: Set<SessionID> = []
    var cancels: [OperationID: SessionID] = [:]
    var deletedAt = Instant.never
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening):
        (current[opening.client], owners[opening.session]) = (opening.session, opening.client)
      case .sessionLost(let session, _):
        subscribed.remove(session)
        if deletedAt == .never || timed.at <= deletedAt + Self.notice { sessions.remove(session) }
      case .invoked(let call) where call.queue == queue:
        guard let session = current[call.client] else { continue }
        if case .consume = call.action, !subscribed.insert(session).inserted {
          sessions.remove(session)
        }
        if call.action == .cancel {
          subscribed.remove(session)
          cancels[call.operation] = session
          if deletedAt == .never { sessions.remove(session) }
        }
      case .completed(let operation, .fail(.notWritten)):
        if let session = cancels[operation] { sessions.remove(session) }
      case .broker(let seen) where seen.queue == queue:
        guard case .churn(let operation)? = seen.evidence, operation.byOperator?.action == .delete
        else { continue }
        if operation.stage == .invoke { sessions = subscribed }
        deletedAt = operation.stage == .invoke ? .never : timed.at
      default: break
      }
    }
  }

  /// Whether each of these stalls is one of their clients'.
  func explain(_ stalls: [Witness]) -> Bool {
    !stalls.isEmpty
      && stalls.allSatisfy { stall in
        sessions.contains { owners[$0].map { $0 == stall.client } == true }
      }
  }
}

import ClientLogic
import Harness
import Operations
import SystemControl

/// A session on a cluster that belongs to somebody else: its queues have names of their own and
/// expire.
final class GuestSession: BrokerSession {
  private let base: any BrokerSession
  private let guest: GuestQueues

  /// `base`, as a guest.
  init(_ base: any BrokerSession, as guest: GuestQueues) {
    self.base = base
    self.guest = guest
  }

  func start() { base.start() }
  func stop() { base.stop() }

  func follow(_ failover: Failover) { base.follow(failover) }

  func submit(_ command: SessionCommand) {
    base.submit(guest.own(command))
  }

  func addSession(report: @escaping (SessionEvent) -> Void) -> (any BrokerSession)? {
    base.addSession(report: report).map { GuestSession($0, as: guest) }
  }
}

extension GuestQueues {
  private func expiring(_ planned: QueuePlan) -> QueuePlan {
    var queue = planned
    queue.name += suffix
    // A stream cannot expire; the management API deletes it.
    if queue.kind.isLog { return queue }
    queue.options.expiry = expiry
    // The user's own x-expires must not keep the queue on the cluster for longer.
    let given = queue.options.arguments["x-expires"]?.integer ?? 0
    if Duration.milliseconds(given) > expiry { queue.options.arguments["x-expires"] = nil }
    return queue
  }

  /// The command for the run's own queues.
  func own(_ command: SessionCommand) -> SessionCommand {
    switch command {
    case .publish(let operation, let queue, let message, let bytes):
      return .publish(operation, queue: queue + suffix, message: message, bytes: bytes)
    case .get(let operation, let queue): return .get(operation, queue: queue + suffix)
    case .consume(let operation, let queue, let prefetch):
      return .consume(operation, queue: queue + suffix, prefetch: prefetch)
    case .declare(let operation, let queue, let deadLetters):
      let target = deadLetters.map { $0 + suffix }
      return .declare(operation, queue: expiring(queue), deadLetters: target)
    case .declareTransient(let operation, let queue, let isExclusive):
      return .declareTransient(operation, queue: expiring(queue), isExclusive: isExclusive)
    case .delete(let operation, let queue): return .delete(operation, queue: queue + suffix)
    case .bind(let operation, let queue, let key):
      return .bind(operation, queue: queue + suffix, key: key + suffix)
    case .publishToExchange(let operation, let key, let message, let bytes):
      return .publishToExchange(operation, key: key + suffix, message: message, bytes: bytes)
    case .count(let operation, let queue): return .count(operation, queue: queue + suffix)
    case .subscribe(let operation, var subscription):
      subscription.queue += suffix
      return .subscribe(operation, subscription)
    case .route: preconditionFailure("the routing workload is refused on an attached cluster")
    case .resubscribe(let cancel, let consume, var subscription):
      subscription.queue += suffix
      return .resubscribe(cancel: cancel, consume: consume, subscription)
    case .purge(let operation, let queue): return .purge(operation, queue: queue + suffix)
    case .settle, .cancel, .recover, .endTransaction, .adopt, .closeChannel, .closeConnection,
      .drop:
      return command
    }
  }
}

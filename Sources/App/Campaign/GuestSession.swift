import Harness
import Operations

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

  func submit(_ command: SessionCommand) {
    base.submit(guest.own(command))
  }

  func addSession(report: @escaping (SessionEvent) -> Void) -> (any BrokerSession)? {
    base.addSession(report: report).map { GuestSession($0, as: guest) }
  }
}

extension GuestQueues {
  /// The command for the run's own queues.
  func own(_ command: SessionCommand) -> SessionCommand {
    switch command {
    case .publish(let operation, let queue, let message, let bytes):
      return .publish(operation, queue: queue + suffix, message: message, bytes: bytes)
    case .get(let operation, let queue): return .get(operation, queue: queue + suffix)
    case .consume(let operation, let queue, let prefetch):
      return .consume(operation, queue: queue + suffix, prefetch: prefetch)
    case .declare(let operation, var queue, let deadLetters):
      queue.name += suffix
      queue.options.expiry = expiry
      // The user's own x-expires must not keep the queue on the cluster for longer.
      let given = queue.options.arguments["x-expires"]?.integer ?? 0
      if Duration.milliseconds(given) > expiry { queue.options.arguments["x-expires"] = nil }
      return .declare(operation, queue: queue, deadLetters: deadLetters.map { $0 + suffix })
    case .count(let operation, let queue): return .count(operation, queue: queue + suffix)
    case .subscribe(let operation, var subscription):
      subscription.queue += suffix
      return .subscribe(operation, subscription)
    case .settle, .cancel, .closeChannel, .closeConnection, .drop: return command
    }
  }
}

package import Environment
package import Harness
import Operations

/// Declares the queues of a plan through one session, in order, and then their bindings. A value
/// without a session: the shell hands it what the session reports and does what it says.
///
/// A session that is lost begins again with the queue that was not accepted.
package struct QueueDeclarer: Sendable {
  /// What is to be done next.
  package enum Step: Hashable, Sendable {
    /// Wait for the next event.
    case wait
    /// Hand this to the session.
    case submit(SessionCommand)
    /// Every queue was accepted: close the session.
    case finish
    /// The broker will not, however often it is asked: close the session.
    case fail(SystemFailure)
  }

  private let queues: [QueuePlan]
  private var next = 0
  /// What went wrong last, for people.
  package private(set) var lastTrouble = "the session did not open"

  /// A declarer of these queues, of which there is at least one.
  package init(_ queues: [QueuePlan]) {
    self.queues = queues
  }

  /// Takes what the session reported.
  package mutating func receive(_ event: SessionEvent) -> Step {
    switch event {
    case .opened: return declaration
    case .lost(_, let reason): lastTrouble = reason.words
    case .attemptFailed(let reason, let code):
      lastTrouble = reason
      if let code, Refusal.isCertain(code) { return .fail(refusal("the clients", reason)) }
    case .completed(_, .indefinite(let doubt, let reason)):
      lastTrouble = reason
      if case .channelClosed(let code) = doubt, Refusal.isCertain(code), next < queues.count {
        var failure = refusal("the declaration of \(queues[next].name)", reason)
        // 406 is PRECONDITION_FAILED, the answer to an invalid argument.
        if code == 406, !queues[next].options.arguments.isEmpty { failure.kind = .rejected }
        return .fail(failure)
      }
      if case .channelClosed(let code) = doubt, Refusal.isCertain(code), let bound = nextBound {
        return .fail(refusal("the binding of \(bound.name) to \(FanOutExchange.name)", reason))
      }
    case .completed(_, .accepted):
      next += 1
      return declaration
    default: break
    }
    return .wait
  }

  private func refusal(_ what: String, _ reason: String) -> SystemFailure {
    SystemFailure(.unavailable, "the broker refused \(what): \(reason)")
  }

  /// The queue to bind next; nil before all are declared and after all are bound.
  private var nextBound: QueuePlan? {
    guard next >= queues.count else { return nil }
    return queues.filter { $0.options.fanOut != nil }.dropFirst(next - queues.count).first
  }

  private var declaration: Step {
    if let bound = nextBound, let first = bound.options.fanOut {
      let key = queues[Int(first.rawValue)].name
      return .submit(.bind(OperationID(UInt32(next)), queue: bound.name, key: key))
    }
    guard next < queues.count else { return .finish }
    let queue = queues[next]
    let target = queue.options.deadLetters.map { queues[Int($0.rawValue)].name }
    return .submit(.declare(OperationID(UInt32(next)), queue: queue, deadLetters: target))
  }

  /// Why the queues are not declared after `timeout`.
  package func failure(after timeout: Duration) -> SystemFailure {
    SystemFailure(
      .timedOut, "declaring the queues took longer than \(timeout): \(lastTrouble)")
  }
}

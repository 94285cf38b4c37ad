import Harness
import Locks
import Operations

/// Watches a history as it is recorded, for the publishers that have had no confirm since the last
/// fault event.
final class TrafficWatch: Sendable {
  private struct State {
    var isScheduleDone = false
    var served: Set<ClientID> = []
    /// Unanswered publishes that were invoked after the last fault event.
    var outstanding: [OperationID: ClientID] = [:]
  }
  private let state = Lock(State())
  private let publishers: [ClientDescription]
  private let isNeeded: Bool

  /// A watch that observes nothing unless the plan's load may be extended.
  init(_ plan: TestPlan, clients: [ClientPlan]) {
    publishers = clients.filter { $0.style?.mode != .unconfirmed }.map(\.description).filter {
      $0.role == .publisher
    }
    isNeeded = plan.loadExtension > .zero
  }

  func observe(_ event: Event) {
    guard isNeeded else { return }
    state.withLock { state in
      switch event {
      case .fault:
        state.served = []
        state.outstanding = [:]
      case .invoked(let invocation):
        guard case .publish = invocation.action, !state.served.contains(invocation.client) else {
          return
        }
        state.outstanding[invocation.operation] = invocation.client
      case .completed(let operation, let outcome):
        let client = state.outstanding.removeValue(forKey: operation)
        if let client, outcome.isConfirmed { state.served.insert(client) }
      default: break
      }
    }
  }

  /// Notes that every step of the schedule has finished.
  func finishSchedule() {
    state.withLock { $0.isScheduleDone = true }
  }

  var isScheduleDone: Bool { state.withLock { $0.isScheduleDone } }

  /// Why the cluster does not yet count as serving traffic; nil once it does.
  func pendingReason(without lost: [NodeID]) -> String? {
    let current = state.withLock { $0 }
    guard current.isScheduleDone else { return "the last fault step has not finished" }
    let reachable = publishers.filter { !lost.contains($0.node) }
    guard let waiting = reachable.first(where: { !current.served.contains($0.id) }) else {
      return nil
    }
    return "publisher \(waiting.id) on \(waiting.node) has had no confirm since the last fault"
  }
}

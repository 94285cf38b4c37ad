import Harness
import Locks
import Operations
package import SystemControl

/// Collects what a run changes about its system beyond the steps of its plan.
package final class SetupChangeLog: Sendable {
  private let changes = Lock<[SetupChange]>([])

  var all: [SetupChange] { changes.withLock { $0 } }

  package func add(_ kind: SetupChange.Kind, _ text: String) {
    changes.withLock { $0.append(SetupChange(kind, text)) }
  }

  /// Adds the wiped nodes that the system has removed from its cluster, and returns the clauses.
  @discardableResult
  func noteRemovals(by system: any System) -> [String] {
    let removed = (system as? any WipedNodeRemoval)?.takeRemovedNodes() ?? []
    let clauses = removed.map { "removed \($0) from the cluster after its wipe" }
    for clause in clauses { add(.operatorStep, clause) }
    return clauses
  }

  /// Adds a restart that the history records but no step asked for.
  func observe(_ event: BrokerEvent) {
    guard event.kind == .bootRetried, let node = event.node else { return }
    add(.operatorStep, "restarted \(node) (\(event.detail))")
  }
}

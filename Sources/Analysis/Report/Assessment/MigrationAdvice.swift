import Environment
import Harness
import Judging
import Operations

/// The policy keys and arguments in use that quorum queues do not support, and what to do.
struct MigrationAdvice {
  /// Each key once, the mirroring policy first.
  private(set) var keys: [String] = []

  init(_ plans: [TestPlan]) {
    for plan in plans {
      for queue in plan.queues where queue.kind == .mirrored {
        let mirroring = queue.mirroring
        keys.append("ha-mode")
        if mirroring.replicas > 0 || !mirroring.named.isEmpty { keys.append("ha-params") }
        keys.append("ha-sync-mode")
        if mirroring.promoteOnFailure != .always { keys.append("ha-promote-on-failure") }
        if mirroring.promoteOnShutdown != nil { keys.append("ha-promote-on-shutdown") }
        for entry in queue.policy.entries where entry.key.hasPrefix("ha-") {
          keys.append(entry.key)
        }
      }
      for setting in plan.cluster.configuration.omitted where setting.isUnsupportedByQuorum {
        keys.append(setting.key)
      }
    }
    keys = keys.uniqued()
  }

  func advice(for key: String) -> String {
    switch String(key.dropFirst(key.hasPrefix("x-") ? 2 : 0)) {
    case "ha-mode":
      "Declare the queue with x-queue-type: quorum, which is always replicated."
    case "ha-params":
      "Set the number of replicas with x-quorum-initial-group-size: 3 or 5."
    case "ha-sync-mode", "ha-sync-batch-size":
      "Replicas catch up in the background, without blocking the queue."
    case "ha-promote-on-failure", "ha-promote-on-shutdown":
      "Only an up-to-date replica is elected; without a majority the queue waits."
    case "max-priority":
      "Quorum queues have no priorities before 4.0, two before 4.3, and 32 from then on."
    case "queue-mode", "queue-version":
      "Quorum queues have their own storage and write every message to disk."
    case "queue-master-locator": "Use queue-leader-locator instead."
    case "overflow":
      "Use reject-publish or drop-head. With reject-publish, publishers must handle the nack."
    default: "The queues that depend on it cannot move."
    }
  }
}

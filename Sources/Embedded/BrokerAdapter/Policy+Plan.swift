package import Broker
import CanonicalJSON
import Configurations
package import Harness
import Operations

extension Policy {
  /// The policy of a planned queue; nil if it needs none.
  package init?(of queue: QueuePlan) {
    let definition = PlannedPolicy.policy(of: queue) { $0.description }
    if definition.isEmpty { return nil }
    self = Policy(
      name: PlannedPolicy.namePrefix + queue.name, pattern: PlannedPolicy.pattern(of: queue.name),
      priority: 0, definition: definition.json.text(), applyTo: .queues)
  }

  /// The policy of a planned queue after the fault `set-mirroring`.
  package init?(of queue: QueuePlan, mirroring: Harness.Mirroring) {
    var changed = queue
    changed.mirroring = mirroring.replacing(queue.mirroring)
    self.init(of: changed)
  }

  /// Whether it is the policy of a planned queue.
  package var isPlanned: Bool { name.hasPrefix(PlannedPolicy.namePrefix) }
}

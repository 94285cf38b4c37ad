import Features

/// The lines of rabbitmq.conf that unchanged clients need on the target version.
enum RequiredSettings {
  static let relaxedChecks =
    "quorum_queue.property_equivalence.relaxed_checks_on_redeclaration = true"
  static let transientQueues = "deprecated_features.permit.transient_nonexcl_queues = true"

  static func lines(for inventory: QueueInventory) -> [String] {
    let hasTransient = inventory.cohorts.joined().contains { $0.migration.queue.isTransient }
    let hasChecks = inventory.target.has(.relaxedRedeclaration)
    return (hasChecks ? [relaxedChecks] : [])
      + (hasTransient && inventory.target.has(.transientQueuesDenied) ? [transientQueues] : [])
  }
}

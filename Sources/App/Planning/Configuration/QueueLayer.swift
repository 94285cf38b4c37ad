import Configurations
import Harness
import Scenarios

/// The queue settings from one source: the scenario, or the command line.
struct QueueLayer: Sendable {
  var profile: QueueProfile
  /// What the same source states explicitly; it overrides the profile.
  var replication: ReplicationChoice
  var isFromScenario = false

  /// Overrides the settings of `queues` key by key, and returns what is left out.
  func apply(
    to queues: inout [QueuePlan], nodes: Int, load: Duration, hasSingleMessage: Bool,
    isForApplication: Bool
  ) -> [OmittedSetting] {
    // The profile would report an overridden argument of an earlier layer as left out.
    let earlier = queues.map(\.options.arguments)
    for place in queues.indices { queues[place].options.arguments = QueueSettings() }
    let omitted = profile.apply(
      to: &queues, nodes: nodes, load: load, hasSingleMessage: hasSingleMessage,
      isForApplication: isForApplication)
    for (place, arguments) in earlier.enumerated() {
      for entry in arguments.entries where queues[place].options.arguments[entry.key] == nil {
        queues[place].options.arguments[entry.key] = entry.value
      }
    }
    replication.apply(toQueues: &queues)
    return omitted
  }
}

extension ReplicationChoice {
  func apply(toQueues queues: inout [QueuePlan]) {
    for place in queues.indices {
      apply(to: &queues[place].mirroring)
      if let groupSize { queues[place].groupSize = groupSize }
    }
  }
}

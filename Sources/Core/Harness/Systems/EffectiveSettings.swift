package import Environment
import Operations

/// A system that can tell with which of the user's settings its nodes and queues really run.
package protocol EffectiveSettings: System {
  /// The settings of the nodes and of these declared queues; empty if the user gave none.
  ///
  /// Throws if a queue drops or mirrors messages differently from its plan, which checkers rely on.
  func effectiveSettings(of queues: [QueuePlan]) async throws(SystemFailure) -> [Setting]
}

extension QueuePlan {
  /// Whether it has a policy or arguments beyond those that Stoat chooses.
  package var hasUserSettings: Bool {
    !policy.isEmpty || !operatorPolicy.isEmpty || !options.arguments.isEmpty
      || (kind == .mirrored && mirroring.promoteOnShutdown != nil)
  }
}

extension ClusterPlan {
  /// Whether the nodes get settings or plugins beyond those that Stoat chooses.
  package var hasUserSettings: Bool {
    !configuration.settings.isEmpty || !configuration.advanced.isEmpty
      || !configuration.plugins.isEmpty || partitionHandling == .pauseIfAllDown
  }
}

extension Mirroring {
  /// The mirroring of a queue after `set-mirroring`: what this one leaves open stays as planned.
  package func replacing(_ planned: Mirroring) -> Mirroring {
    var result = self
    result.promoteOnShutdown = promoteOnShutdown ?? planned.promoteOnShutdown
    return result
  }
}

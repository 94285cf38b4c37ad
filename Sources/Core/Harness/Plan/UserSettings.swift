import Operations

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

/// A policy: settings for the queues and exchanges whose names match a pattern.
package struct Policy: Hashable, Sendable {
  /// The values of `apply-to`.
  package enum Target: String, CaseIterable, Hashable, Sendable {
    case all
    case queues
    case exchanges
    case classicQueues = "classic_queues"
    case quorumQueues = "quorum_queues"
    case streams
  }

  /// Setting a policy replaces the one with the same name.
  package var name: String
  /// An unanchored regular expression.
  package var pattern: String
  /// Of the matching policies, only the one with the highest priority applies.
  package var priority: Int32
  /// The text of a JSON object.
  package var definition: String
  package var applyTo: Target
  /// False if it was stored by a version that did not apply policies. Applying it after an upgrade
  /// could drop messages, so it has no effect until it is set again.
  package var isActive: Bool

  package init(
    name: String, pattern: String, priority: Int32, definition: String, applyTo: Target = .all,
    isActive: Bool = true
  ) {
    self.name = name
    self.pattern = pattern
    self.priority = priority
    self.definition = definition
    self.applyTo = applyTo
    self.isActive = isActive
  }

  /// Throws if RabbitMQ would refuse the policy.
  package func validate() throws(PolicyError) {
    _ = try PolicySet.Rule(self)
  }

  /// One line for each part of the policy that has no effect.
  package var warnings: [String] {
    guard isActive else {
      return [
        "policy '\(name)' is inactive: it was stored by a version that did not apply policies; "
          + "set it again to apply it"
      ]
    }
    guard let parsed = try? PolicyDefinition(parsing: definition) else { return [] }
    return parsed.unsupportedKeys.map { "policy '\(name)': \($0) is unsupported and has no effect" }
  }
}

/// Why a policy is invalid.
package struct PolicyError: Error, Hashable, Sendable, CustomStringConvertible {
  package let description: String

  init(_ description: String) {
    self.description = description
  }
}

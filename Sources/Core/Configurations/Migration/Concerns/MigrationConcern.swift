package import CanonicalJSON

/// Something that stands in the way of a move to quorum queues, or that the move changes.
package struct MigrationConcern: Hashable, Sendable, JSONRecord {
  /// What it takes to resolve.
  package enum Severity: String, Sendable, CaseIterable {
    /// Quorum queues lack the feature.
    case blocker
    /// A declaration, a policy or a client must change.
    case change
    case note
  }

  package let severity: Severity
  /// The setting or property, such as `max-priority` or `auto-delete`.
  package let key: String
  package let text: String
  /// Where RabbitMQ's source or documentation says so; nil in records of version 1.
  package let source: String?

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      severity: field("severity", \.severity, .choice), key: field("key", \.key, .string),
      text: field("text", \.text, .string), source: field("source", \.source, .optional(.string)))
  }
}

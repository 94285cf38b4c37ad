package import CanonicalJSON
package import Harness

/// A new policy for migrated queues. It applies to no queue that exists today.
package struct ProposedPolicy: Hashable, Sendable, JSONRecord {
  package var vhost: String
  package var name: String
  package var pattern: String
  package var applyTo: String
  package var priority: Int64
  package var definition: QueueSettings

  /// As in a definitions file.
  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      vhost: field("vhost", \.vhost, .string), name: field("name", \.name, .string),
      pattern: field("pattern", \.pattern, .string), applyTo: field("apply-to", \.applyTo, .string),
      priority: field("priority", \.priority, .integer()),
      definition: field("definition", \.definition, .record))
  }
}

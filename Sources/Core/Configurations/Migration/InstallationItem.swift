package import CanonicalJSON

/// A part of an installation that a move must take into account, with the queues that depend on it.
package struct InstallationItem: Hashable, Sendable, JSONRecord {
  /// Such as `shovel`, `federation-upstream`, `dead-letters`, `policy` or `users`.
  package let kind: String
  /// Empty for a whole section of the export.
  package let name: String
  /// Nil if it belongs to the cluster.
  package let vhost: String?
  /// As `--like` takes them: `orders`, or `orders@shop` outside the default virtual host.
  package var queues: [String] = []
  package let text: String

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      kind: field("kind", \.kind, .string), name: field("name", \.name, .string),
      vhost: field("vhost", \.vhost, .optional(.string)),
      queues: field("queues", \.queues, .list(.string)), text: field("text", \.text, .string))
  }

  package static func name(of queue: String, in vhost: String) -> String {
    vhost == "/" ? queue : "\(queue)@\(vhost)"
  }
}

package import CanonicalJSON
package import Harness

/// All queues of an installation in groups with the same effective settings.
package struct QueueSurvey: Hashable, Sendable {
  /// What a queue is today.
  package enum QueueType: String, Sendable, CaseIterable {
    case classic, mirrored, quorum, stream
  }

  /// Whether a group can move to quorum queues.
  package enum Readiness: String, Sendable, CaseIterable {
    case unchanged
    case needsChanges = "needs-changes"
    case blocked
    /// Quorum queues and streams.
    case notNeeded = "not-needed"
  }

  /// The queues of a group that share a virtual host and their policies.
  package struct Members: Hashable, Sendable {
    package var vhost: String
    package var policy: String?
    package var operatorPolicy: String?
    package var effectivePolicy: QueueSettings
    package var queues: [String]
  }

  /// Queues that behave alike, today and after the move.
  package struct Group: Hashable, Sendable {
    /// From 1, the largest first.
    package var id: Int
    package var type: QueueType
    package var isReplicated: Bool
    /// Arguments and policies together. `*` stands for a name or a value that is not shown.
    package var settings: QueueSettings
    package var concerns: [MigrationConcern]
    package var members: [Members]
    /// Why no run has its settings; nil if runs do.
    package var untestedBecause: String?

    package var count: Int { members.reduce(0) { $0 + $1.queues.count } }

    package var readiness: Readiness {
      if type == .quorum || type == .stream { return .notNeeded }
      if concerns.contains(where: { $0.severity == .blocker }) { return .blocked }
      return concerns.contains { $0.severity == .change } ? .needsChanges : .unchanged
    }
  }

  /// The RabbitMQ version whose rules give today's settings.
  package var version: String
  package var targetVersion: String
  package var groups: [Group]
  /// Those about clients and the upgrade, which belong to no group.
  package var concerns: [MigrationConcern] = []
  /// The shovels, federation upstreams, plugin exchanges and dead-letter routes.
  package var links: [InstallationItem] = []

  package var count: Int { groups.reduce(0) { $0 + $1.count } }

  /// The number of queues in such groups.
  package func count(where matches: (Group) -> Bool) -> Int {
    groups.filter(matches).reduce(0) { $0 + $1.count }
  }
}

extension QueueSurvey: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    try field.derived("queues", \.count, .count, from: "the groups")
    return try QueueSurvey(
      version: field("rabbitmq_version", \.version, .string),
      targetVersion: field("target_version", \.targetVersion, .string),
      groups: field("groups", \.groups, .list(group)),
      concerns: field("concerns", \.concerns, .list(.record), ifMissing: []),
      links: field("links", \.links, .list(.record), ifMissing: []))
  }

  private static let group = JSONCodec<Group>.object { field in
    let id = try field("id", \.id, .count)
    try field.derived("queues", \.count, .count, from: "the members")
    try field.derived("migration", \.readiness, .choice, from: "the concerns")
    return try Group(
      id: id, type: field("type", \.type, .choice),
      isReplicated: field("replicated", \.isReplicated, .bool),
      settings: field("settings", \.settings, .record),
      concerns: field("concerns", \.concerns, .list(.record)),
      members: field("members", \.members, .list(members)),
      untestedBecause: field("untested_because", \.untestedBecause, .optional(.string)))
  }

  private static let members = JSONCodec<Members>.object { field in
    try Members(
      vhost: field("vhost", \.vhost, .string),
      policy: field("policy", \.policy, .optional(.string)),
      operatorPolicy: field("operator_policy", \.operatorPolicy, .optional(.string)),
      effectivePolicy: field("effective_policy", \.effectivePolicy, .record),
      queues: field("names", \.queues, .list(.string)))
  }
}

package import CanonicalJSON

/// What a report says about the messages of an application besides its findings.
package struct ApplicationSummary: Hashable, Sendable, JSONRecord {
  /// The messages that a program received as dead letters, or again after rejecting them.
  package let retried: Int
  package let backlogs: [Backlog]
  /// As `ApplicationRecord.owners`.
  package let owners: [Int]
  package var isOfMigration = false
  package var points: [ApplicationRecord.PointOutcome] = []
  /// How many IDs had to be completed; nil without patterns.
  package var promised: Int?

  package var backlog: Int { backlogs.reduce(0) { $0 + $1.count } }

  package static let codec = JSONCodec<Self>.object { field in
    try Self(
      retried: field("retried", \.retried, .count),
      backlogs: field("backlogs", \.backlogs, .list(.record)),
      owners: field("client_programs", \.owners, .list(.count)),
      isOfMigration: field("migration", \.isOfMigration, .bool, omitting: false),
      points: field("points", \.points, .list(.record), omitting: []),
      promised: field("promised", \.promised, .optional(.count), omitting: nil))
  }
}

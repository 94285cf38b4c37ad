package import CanonicalJSON
package import Operations

/// A rule of a replication protocol. It matters only in a certain situation, which a scenario aims
/// to reach.
package enum ReplicationRule: String, Hashable, Sendable, CaseIterable {
  case laggingCandidate = "lagging-candidate"
  case longerOlderLog = "longer-older-log"
  case staleLeader = "stale-leader"
  case oneVote = "one-vote"
  case durableVote = "durable-vote"
  case logMatching = "log-matching"
  case inheritedEntries = "inherited-entries"
  case durableCommit = "durable-commit"
  case snapshotInstall = "snapshot-install"
  case snapshotUnacked = "snapshot-unacked"
  case snapshotRequeued = "snapshot-requeued"
  case changedMembers = "changed-members"
  case nonVoter = "non-voter"
  case duplicateResend = "duplicate-resend"
  case publishGap = "publish-gap"
  case lostConsumer = "lost-consumer"
  case noLocalReplica = "no-local-replica"
  case mirrorPromotion = "mirror-promotion"
  case mirrorSync = "mirror-sync"

  package var queueType: QueueKind {
    self == .mirrorPromotion || self == .mirrorSync ? .mirrored : .quorum
  }

  /// The rule, as a clause for a reader who does not know the protocol.
  package var statement: String {
    switch self {
    case .laggingCandidate: "a replica that lacks committed entries gets no vote"
    case .longerOlderLog: "a longer but older log does not win an election"
    case .staleLeader: "followers reject a leader that has been replaced"
    case .oneVote: "a replica votes for only one of two competing candidates"
    case .durableVote: "a replica remembers its vote after a crash"
    case .logMatching: "entries that no majority had are replaced, and never applied"
    case .inheritedEntries: "a new leader commits inherited entries only with one of its own"
    case .durableCommit: "a confirm waits until a majority has the message on disk"
    case .snapshotInstall: "a replica that is far behind catches up from a snapshot"
    case .snapshotUnacked: "a snapshot keeps the messages that are not acked yet"
    case .snapshotRequeued: "a snapshot keeps the messages that wait for redelivery"
    case .changedMembers: "elections follow a change of the members"
    case .nonVoter: "a new member's copy does not count before it is a voter"
    case .duplicateResend: "a publish that a node sends twice is enqueued once"
    case .publishGap: "a publish that is lost between nodes is resent in order"
    case .lostConsumer: "the messages of a lost consumer are requeued"
    case .noLocalReplica: "clients on a node without a replica recover from a broken link"
    case .mirrorPromotion: "a promoted mirror has every confirmed message"
    case .mirrorSync: "a mirror that rejoins copies the backlog before it takes over"
    }
  }
}

/// Whether a run reached the situation of a rule.
package struct RuleExercise: Hashable, Sendable {
  package var rule: ReplicationRule
  /// The number of queues that reached it.
  package var queues: Int
  /// The evidence from the first of them, or why there is none.
  package var detail: String

  package init(_ rule: ReplicationRule, queues: Int, detail: String) {
    self.rule = rule
    self.queues = queues
    self.detail = detail
  }

  package static let listCodec = JSONCodec<[Self]>.object { field in
    _ = try field("version", { _ in 1 }, .integer(in: 1...1))
    return try field("items", \.self, .list(codec))
  }

  private static let codec = JSONCodec<Self>.object { field in
    try RuleExercise(
      field("rule", \.rule, .choice), queues: field("queues", \.queues, .count),
      detail: field("detail", \.detail, .string))
  }
}

/// What the traces show to have gone wrong in a quorum queue. The most serious comes first.
package enum RaftFailure: String, Hashable, Sendable, CaseIterable {
  case lostCommit = "lost-commit"
  case twoLeaders = "two-leaders"
  case minorityElection = "minority-election"
  case minorityCommit = "minority-commit"
  case earlierTermCommit = "earlier-term-commit"
  case staleMembers = "stale-members"
  case earlyChange = "early-change"
  case staleVote = "stale-vote"
  case doubleVote = "double-vote"
  case forgottenVote = "forgotten-vote"
  case outdatedAck = "outdated-ack"

  // Only the steps of a storm show these.
  case unelectedLeader = "unelected-leader"
  case unwrittenAck = "unwritten-ack"
  case forgottenEntry = "forgotten-entry"
  case removedCommit = "removed-commit"
  case uncommittedApply = "uncommitted-apply"
  case leaderOverwrite = "leader-overwrite"
  case unmatchedAppend = "unmatched-append"
  case needlessTruncation = "needless-truncation"
  case falseAppend = "false-append"
  case falseVoteRequest = "false-vote-request"
  case outdatedRequest = "outdated-request"

  // These are no violations by themselves. They explain a queue that has stopped working.
  case crashedReplica = "crashed-replica"
  case missingResend = "missing-resend"
  case stuckReplica = "stuck-replica"

  package var clause: String {
    switch self {
    case .lostCommit: "a new leader lacked committed entries"
    case .twoLeaders: "two replicas led the same term"
    case .minorityElection: "a leader was elected without a majority"
    case .minorityCommit: "a leader committed without a majority"
    case .earlierTermCommit: "a leader committed an earlier term's entry on its own"
    case .staleMembers: "a replica used outdated members"
    case .earlyChange: "a leader changed the members while another change could be pending"
    case .staleVote: "a replica voted for a log older than its own"
    case .doubleVote: "a replica voted twice in one term"
    case .forgottenVote: "a replica forgot its term or vote"
    case .outdatedAck: "a leader counted a follower's replaced entries as a copy"
    case .unelectedLeader: "a replica led a term whose election it had not won"
    case .unwrittenAck: "a follower acked entries that it had not written"
    case .forgottenEntry: "a replica restarted without entries that it had acked"
    case .removedCommit: "a replica removed an entry that it had applied"
    case .uncommittedApply: "a replica applied an entry that no leader had committed"
    case .leaderOverwrite: "a leader removed entries of its own log"
    case .unmatchedAppend: "a follower took entries that did not continue its log"
    case .needlessTruncation: "a follower removed entries that its leader had too"
    case .falseAppend: "a leader sent something other than its own term, log or commit index"
    case .falseVoteRequest: "a candidate misstated its term or the end of its log"
    case .outdatedRequest: "a replica obeyed a request of an earlier term"
    case .crashedReplica: "a replica crashed"
    case .missingResend: "a lost publish was never resent"
    case .stuckReplica: "a replica stopped following the log"
    }
  }
}

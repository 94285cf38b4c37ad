/// What one member tells another. Messages may be lost, doubled, delayed and overtaken.
package struct RaftMessage<Command: Sendable & Equatable>: Equatable, Sendable {
  /// Who says it.
  package let from: MemberID
  /// Whom it is for; any other member ignores it, above all one that came back under a new id.
  package let to: MemberID
  /// The term of the sender.
  package let term: Term
  /// What it says.
  package let body: Body

  /// What a message can say.
  package enum Body: Equatable, Sendable {
    /// RequestVote, and the question whether it would be of any use (pre-vote).
    case voteRequest(VoteRequest)
    /// The answer to it.
    case vote(Vote)
    /// AppendEntries; without entries a heartbeat.
    case append(Append)
    /// The answer to it, and to the last part of a snapshot.
    case appended(Appended)
    /// InstallSnapshot: one part of a snapshot.
    case snapshotPart(SnapshotPart)
    /// How much of a snapshot has come.
    case snapshotReceived(SnapshotReceived)
    /// TimeoutNow: stand for election at once, for the leader wishes it.
    case standForElection
  }

  /// A message of `from` in `term`.
  package init(from: MemberID, to: MemberID, term: Term, body: Body) {
    self.from = from
    self.to = to
    self.term = term
    self.body = body
  }

  /// Some entries, and what has to stand before them.
  package struct Append: Equatable, Sendable {
    /// Counts what the leader sends in its term; the answer repeats it.
    package let number: Int
    /// The entry before the first one.
    package let previous: EntryID
    /// The entries after `previous`.
    package let entries: [LogEntry<Command>]
    /// Up to where the leader knows the log to be committed.
    package let committed: LogIndex
    /// Whether the leader will say nothing for `RaftSettings.restInterval` unless there is news.
    package let announcesRest: Bool

    /// Entries that follow `previous`.
    package init(
      number: Int, previous: EntryID, entries: [LogEntry<Command>], committed: LogIndex,
      announcesRest: Bool = false
    ) {
      self.number = number
      self.previous = previous
      self.entries = entries
      self.committed = committed
      self.announcesRest = announcesRest
    }
  }
}

/// A candidate's request.
package struct VoteRequest: Equatable, Sendable {
  /// What kind of vote is wanted.
  package enum Kind: Equatable, Sendable {
    /// Would you vote for me in the next term? Changes nothing at whom it reaches.
    case preVote
    /// Vote for me in this term.
    case election
    /// The same, even if you hear your leader: it asked me to stand.
    case transfer
  }

  /// What kind of vote is wanted.
  package let kind: Kind
  /// The last entry of the candidate's log.
  package let last: EntryID

  /// A request by a candidate whose log ends with `last`.
  package init(kind: Kind, last: EntryID) {
    self.kind = kind
    self.last = last
  }
}

/// A voter's answer.
package struct Vote: Equatable, Sendable {
  /// Whether a pre-vote was asked for.
  package let isPreVote: Bool
  /// The candidate's term when it asked.
  package let askedIn: Term
  /// Whether the candidate has the vote.
  package let isGranted: Bool

  /// The answer to a request made in `askedIn`.
  package init(isPreVote: Bool, askedIn: Term, isGranted: Bool) {
    self.isPreVote = isPreVote
    self.askedIn = askedIn
    self.isGranted = isGranted
  }
}

/// A follower's answer to entries.
package struct Appended: Equatable, Sendable {
  /// How the follower's log compares.
  package enum Result: Equatable, Sendable {
    /// Up to this place it is the leader's, on disk.
    case matches(upTo: LogIndex)
    /// The entry at `previous` is another or missing; `retryAfter` may be one that both have.
    case differs(previous: LogIndex, retryAfter: LogIndex)
  }

  /// The number of what is answered.
  package let number: Int
  /// How the follower's log compares.
  package let result: Result

  /// The answer to the message `number` of the leader.
  package init(number: Int, result: Result) {
    self.number = number
    self.result = result
  }
}

/// A part of a snapshot that is too large for one message.
package struct SnapshotPart: Equatable, Sendable {
  /// Counts what the leader sends in its term; the answer repeats it.
  package let number: Int
  /// The last entry that the snapshot stands for.
  package let last: EntryID
  /// The membership in force there.
  package let membership: Membership
  /// How many bytes of the state come before these.
  package let offset: Int
  /// The bytes.
  package let bytes: [UInt8]
  /// Whether these are the last ones.
  package let isLast: Bool

  /// The bytes of a snapshot's state from `offset` on.
  package init(
    number: Int, last: EntryID, membership: Membership, offset: Int, bytes: [UInt8], isLast: Bool
  ) {
    self.number = number
    self.last = last
    self.membership = membership
    self.offset = offset
    self.bytes = bytes
    self.isLast = isLast
  }
}

/// How much of a snapshot a follower has.
package struct SnapshotReceived: Equatable, Sendable {
  /// The number of what is answered.
  package let number: Int
  /// The last entry that the snapshot stands for.
  package let last: EntryID
  /// How many bytes of its state have come, from the first on.
  package let count: Int

  /// The answer to the message `number` of the leader.
  package init(number: Int, last: EntryID, count: Int) {
    self.number = number
    self.last = last
    self.count = count
  }
}

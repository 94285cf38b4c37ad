/// What happens to a member.
package enum RaftInput<Command: Sendable & Equatable>: Equatable, Sendable {
  /// Another member said something.
  case message(RaftMessage<Command>)
  /// The writes up to this one are on disk, and stay there through any crash.
  case persisted(upTo: WriteNumber)
  /// `RaftNode.nextTick` has come.
  case tick
  /// There is a connection with the member's node again. A hint: saves the time of a heartbeat.
  case connected(MemberID)
  /// The member's node is gone or cannot be reached. A hint: saves the time until an election.
  case disconnected(MemberID)
}

/// What a member wants done, in this order.
package enum RaftAction<Command: Sendable & Equatable>: Equatable, Sendable {
  /// Tell another member; it may get lost.
  case send(RaftMessage<Command>)
  /// Write to disk after all that was asked for before, and report it with `persisted`.
  case write(WriteNumber, RaftWrite<Command>)
  /// Let the state machine do these committed entries, the first of which stands at `first`.
  case apply(first: LogIndex, [LogEntry<Command>])
  /// Put the state machine into the state of this snapshot.
  case restore(RaftSnapshot)
  /// The member has another role, term or leader than last said.
  case standing(RaftStanding)
  /// The member lacks entries that it had reported as being on disk. It gets nothing more from this
  /// leader: remove it, and add its replica again, empty and under a new id.
  case lostEntries(MemberID)
}

/// A member's part in its group.
package struct RaftStanding: Equatable, Sendable {
  /// The role in the current term.
  package let role: RaftRole
  /// The current term.
  package let term: Term
  /// Who leads in it, as far as the member knows.
  package let leader: MemberID?
}

/// What a member does in its term.
package enum RaftRole: Equatable, Sendable {
  /// Takes what a leader sends.
  case follower
  /// Asks whether an election would be of any use.
  case preCandidate
  /// Wants to be elected.
  case candidate
  /// Decides on the order of entries.
  case leader
}

/// Why a request was not taken. Nothing of it has happened, and nothing will.
package enum RaftRejection: Error, Equatable, Sendable {
  /// This member does not lead; the one that does, as far as it knows.
  case notLeader(MemberID?)
  /// The leader is about to hand over to another member.
  case isHandingOver
  /// Too much waits to be committed.
  case isOverloaded
  /// The last change of the membership, or the first entry of the term, is not committed yet.
  case isChanging
  /// The change would change nothing, or leave no voter; or the member is no other voter.
  case isPointless
}

/// The times and bounds of a group's members.
package struct RaftSettings: Hashable, Sendable {
  /// How long a leader may be silent. An election begins after once to twice this time; a leader
  /// that hears no majority for as long steps down.
  package var electionTimeout = Duration.milliseconds(1_000)
  /// How often a leader says that it is there.
  package var heartbeatInterval = Duration.milliseconds(200)
  /// How often it says so when nothing happens and all members have everything; the same for all
  /// members. As long as a heartbeat or less: no group rests.
  ///
  /// Who rests notices a lost leader by `RaftInput.disconnected`, or when the rest is over.
  package var restInterval = Duration.seconds(30)
  /// How long followers wait to hear that entries are committed, if no others follow that say so.
  /// Until then they have them on disk and have not applied them; who leads has.
  package var commitDelay = Duration.zero
  /// How many entries of one message a follower gets.
  package var maximumEntriesOfMessage = 512
  /// How many bytes of commands a message has, unless a single one is larger.
  package var maximumBytesOfMessage = 1 << 20
  /// How many entries are sent to a follower ahead of its answers.
  package var maximumEntriesInFlight = 4_096
  /// How many bytes of commands are sent to a follower ahead of its answers.
  package var maximumBytesInFlight = 8 << 20
  /// How many entries may wait to be committed before proposals are rejected.
  package var maximumUncommittedEntries = 16_384
  /// How many bytes of commands may wait to be committed before proposals are rejected.
  package var maximumUncommittedBytes = 32 << 20
  /// How many entries before a snapshot are kept in memory for followers that are a little behind.
  package var entriesKeptBehindSnapshot = 1_024
  /// How many bytes of a snapshot's state go into one message.
  package var maximumBytesOfSnapshotPart = 1 << 18
  /// Mistakes that the member makes on purpose.
  package var planted: PlantedRaftBugs = []

  /// The values above: for members on one network.
  package init() {}
}

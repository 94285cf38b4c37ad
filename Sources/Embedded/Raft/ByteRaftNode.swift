package import Environment

/// A member of a group whose commands are bytes.
///
/// `RaftNode` is generic over the command, and so ten times as slow where it is used from another
/// module; here the compiler knows the command and makes the code special for it.
package struct ByteRaftNode: Sendable {
  private var node: RaftNode<[UInt8]> {
    didSet { nextTick = node.nextTick }
  }
  /// When `tick` is due. It is asked after every step, and to compute it for another module the
  /// whole member would be copied.
  package private(set) var nextTick: Instant

  /// The member `id` as `recovered` from its disk; see `RaftNode`.
  package init(
    id: MemberID, recovered: RaftState<[UInt8]>, settings: RaftSettings,
    generator: SeededGenerator, at now: Instant
  ) {
    node = RaftNode(
      id: id, recovered: recovered, settings: settings, generator: generator, at: now)
    nextTick = node.nextTick
  }

  /// Which member this is.
  package var id: MemberID { node.id }
  /// The current term.
  package var term: Term { node.term }
  /// What the member does in its term.
  package var role: RaftRole { node.role }
  /// Who leads in the term, as far as the member knows.
  package var leader: MemberID? { node.leader }
  /// The last entry that is known to be committed.
  package var committed: LogIndex { node.committed }
  /// Whether the member has committed all that its leader has reported as committed.
  package var isCaughtUp: Bool { node.isCaughtUp }
  /// The last entry of the log, committed or not.
  package var last: EntryID { node.last }
  /// The last entry that a snapshot stands for.
  package var lastInSnapshot: EntryID { node.lastInSnapshot }
  /// The membership in force here.
  package var membership: Membership { node.membership }
  package var vote: MemberID? { node.vote }
  /// The membership as of the last committed entry.
  package var committedMembership: Membership { node.committedMembership }
  /// The snapshot that stands for the beginning of the log.
  package var snapshot: RaftSnapshot { node.snapshot }
  /// The bytes of the commands in memory, including those that are kept behind the snapshot.
  package var logBytes: Int { node.log.bytes(after: node.log.base.index, upTo: node.log.lastIndex) }
  /// How often uncommitted entries were discarded.
  package var truncations: Int { node.truncations }
  /// The entry at `index`; nil if a snapshot stands for it, or if there is none.
  package func entry(at index: LogIndex) -> LogEntry<[UInt8]>? {
    let offset = index - node.log.base.index
    return offset > 0 && index <= node.log.lastIndex ? node.log.entries[offset - 1] : nil
  }
  /// Up to where each member has the log on disk, as far as this leader knows.
  package var progress: [(member: MemberID, index: LogIndex)] { node.progress }

  /// Takes what has happened and says what is to be done.
  package mutating func receive(
    _ input: RaftInput<[UInt8]>, at now: Instant, into actions: inout [RaftAction<[UInt8]>]
  ) {
    node.receive(input, at: now, into: &actions)
  }

  /// Says what is to be done for what was asked since the last input.
  package mutating func flush(at now: Instant, into actions: inout [RaftAction<[UInt8]>]) {
    node.flush(at: now, into: &actions)
  }

  /// Puts a command at the end of the log.
  package mutating func propose(_ command: [UInt8]) throws(RaftRejection) -> EntryID {
    try node.propose(command, size: command.count)
  }

  /// Adds or removes one member.
  package mutating func change(
    _ change: MembershipChange, at now: Instant
  ) throws(RaftRejection) -> EntryID {
    try node.change(change, at: now)
  }

  /// Lets `member` lead as soon as it has the whole log.
  package mutating func transferLeadership(
    to member: MemberID, at now: Instant
  ) throws(RaftRejection) {
    try node.transferLeadership(to: member, at: now)
  }

  /// Asks for votes at once if no leader is known.
  package mutating func stand(at now: Instant, into actions: inout [RaftAction<[UInt8]>]) {
    node.stand(at: now, into: &actions)
  }

  /// The state machine's state after the entry at `index` is `state`.
  package mutating func snapshotTaken(at index: LogIndex, state: [UInt8]) {
    node.snapshotTaken(at: index, state: state)
  }

  /// Frees the entries that are kept behind the snapshot. A member that lacks them gets the
  /// snapshot instead.
  package mutating func trimLog() {
    let index = node.lastInSnapshot.index
    node.log.compact(upTo: index)
  }
}

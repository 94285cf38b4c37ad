import AMQP
import Environment
import Raft

/// What one member of a Raft group is at, for whoever watches all nodes at once.
package struct MemberReport: Hashable, Sendable {
  /// The group's number, the same on all nodes.
  package var group: UInt32
  /// The member's own number, by which it votes.
  package var member: UInt64
  /// The member's term.
  package var term: Int
  /// Whether it leads in that term.
  package var isLeader: Bool
  /// The index up to which it knows entries to be committed.
  package var committed: Int
  /// The index of its last entry.
  package var last: Int
  /// The term of it.
  package var lastTerm: Int
  /// The index up to which a snapshot stands for its log.
  package var snapshot: Int

  /// Whether the group is the one that replicates the cluster metadata.
  package var isMetadata: Bool { group == BrokerNode.councilGroup }
}

/// What a replica of a queue holds at some index of its log.
package struct ContentMark: Hashable, Sendable {
  /// The queue's Raft group. A queue that is deleted and declared again gets a new one.
  package var group: UInt32
  /// The queue's name.
  package var queue: String
  /// The index up to which the log is applied.
  package var applied: Int
  /// Equal for replicas with equal contents at the same index.
  package var digest: UInt64
}

extension BrokerNode {
  /// The members of groups on this node: the council's first, then those of quorum queues.
  package var members: [MemberReport] {
    let first = metadata.council.map { [MemberReport($0, of: Self.councilGroup)] } ?? []
    return first
      + hosted.replicas.indices.map {
        MemberReport(hosted.replicas[$0].raft, of: hosted.replicas[$0].id)
      }
  }

  /// This node's member of a group; nil if it has none.
  package func member(of group: UInt32) -> MemberReport? {
    withMember(of: group) { MemberReport($0, of: group) }
  }

  /// The members whose majority decides in a group, as this node knows them.
  package func voters(of group: UInt32) -> [UInt64] {
    withMember(of: group) { $0.membership.voters.map(\.number) } ?? []
  }

  /// The term and a digest of an entry; nil if a snapshot stands for it, or if there is none.
  package func entry(_ index: Int, of group: UInt32) -> (term: Int, digest: UInt64)? {
    withMember(of: group) { $0.entry(at: LogIndex(index)) }.map { ($0.term.number, $0.digest) }
  }

  /// What the replica of a queue holds; nil if there is none. It goes through the whole queue.
  package func contents(of group: UInt32) -> ContentMark? {
    hosted.replicas.place(of: group).map { place in
      ContentMark(
        group: group, queue: name(of: group), applied: hosted.replicas[place].applied.number,
        digest: hosted.replicas[place].queue.digest())
    }
  }

  /// What a replica would hold that began with the last snapshot of a queue.
  package func contentsOfSnapshot(of group: UInt32) -> ContentMark? {
    guard let place = hosted.replicas.place(of: group) else { return nil }
    let snapshot = hosted.replicas[place].raft.snapshot
    guard let state = QuorumQueue(snapshot: snapshot.state) else { return nil }
    return ContentMark(
      group: group, queue: name(of: group), applied: snapshot.last.index.number,
      digest: state.digest())
  }

  /// Whether the group belongs to a queue whose deletion this node has applied.
  package func isDeleted(_ group: UInt32) -> Bool {
    group > Catalogue.firstQueue && group <= metadata.catalogue.lastQueue
      && metadata.catalogue.queue(group) == nil
  }

  /// A group's name for reports.
  package func groupName(_ group: UInt32) -> String {
    group == Self.councilGroup ? "the metadata group" : "queue \(name(of: group))"
  }

  /// The unmirrored classic queues that have their home here.
  package var plainQueues: [(id: UInt32, name: String)] {
    hosted.homes.filter { !$0.queue.isMirrored }.map { (id: $0.id, name: name(of: $0.id)) }
  }
}

extension MemberReport {
  fileprivate init(_ raft: ByteRaftNode, of group: UInt32) {
    self.init(
      group: group, member: raft.id.number, term: raft.term.number,
      isLeader: raft.role == .leader, committed: raft.committed.number,
      last: raft.last.index.number, lastTerm: raft.last.term.number,
      snapshot: raft.lastInSnapshot.index.number)
  }
}

extension LogEntry<[UInt8]> {
  /// A digest of what it asks for.
  fileprivate var digest: UInt64 {
    switch content {
    case .command(let bytes):
      UInt64(bytes.withUnsafeBytes { Checksum.of($0) }) << 32 | UInt64(bytes.count)
    case .noOperation: 1
    case .membership(let membership):
      (membership.voters + [MemberID(0)] + membership.learners).reduce(FNV1a.start64) {
        ($0 ^ $1.number) &* 0x0000_0100_0000_01B3
      }
    }
  }
}

/// The logs of groups as a disk has them, for whoever wants to know what a node could forget.
package struct LogsOnDisk: Sendable {
  /// The member that the disk stands for in all groups; nil for an empty disk.
  package private(set) var member: UInt64?
  private var identity: [UInt8]?
  private var recovery = JournalRecovery()

  /// Nothing is read yet.
  package init() {}

  /// Reads the next file, or what was added to the last one, as a node does that starts.
  package mutating func read(file: UInt32, _ bytes: [UInt8], isLast: Bool) throws(JournalDamage) {
    try recovery.read(file: file, bytes)
    if isLast { try recovery.checkOldestFile() }
    let written = recovery.record(.state, of: BrokerNode.ownGroup)?.payload
    if written == identity { return }
    identity = written
    member = written.flatMap { NodeIdentity($0) }?.replica
  }

  /// A group's term, vote and snapshot index.
  package func raftState(of group: UInt32) -> (term: Int, vote: UInt64?, snapshot: Int) {
    let snapshot = Int(clamping: recovery.snapshotIndex(of: group))
    guard let record = recovery.record(.state, of: group) else { return (0, nil, snapshot) }
    var reader = WireReader(record.payload)
    let vote: UInt64? = try? reader.longLong()
    return (Int(clamping: record.tag), vote == 0 ? nil : vote, snapshot)
  }

  /// Whether an entry is there, or a snapshot that stands for it.
  package func holds(_ index: Int, term: Int, of group: UInt32) -> Bool {
    guard let entry = recovery.record(.entry(index: UInt64(index)), of: group) else {
      return index <= recovery.snapshotIndex(of: group)
    }
    return JournalRecord.term(of: entry).number == term
  }

  package func holds(message number: UInt64, of group: UInt32) -> Bool {
    recovery.record(.message(number: number), of: group) != nil
  }

  func recovered(_ group: UInt32) -> RecoveredGroup? { recovery.recovered(group) }
}

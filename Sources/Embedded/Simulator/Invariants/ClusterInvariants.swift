import Broker
import Operations

/// What must be true of all nodes together at any time, whatever their hosts and links do.
package enum Invariant: String, Hashable, Sendable, CaseIterable {
  case electionSafety = "election safety"
  case leaderCompleteness = "leader completeness"
  case logMatching = "log matching"
  case commitSafety = "state-machine safety"
  case durability
  case equalReplicas = "equal replicas"
  case oneHome = "one home"
  case equalMirrors = "equal mirrors"
  case emptyJoin = "empty join"
  case promotion = "promotion order"
  case oneMaster = "one master"
  case enqueuedOnce = "enqueued once"
  case matchingAck = "matching ack"
  case minorityPause = "minority pause"
  case automaticSync = "automatic sync"
  case recoveryOrder = "recovery order"

  // The steps of one Raft member; see `MemberChecker`.
  case monotonicState = "monotonic terms and commits"
  case singleVote = "one vote per term"
  case electionRule = "election rule"
  case durableBeforeSend = "durable before send"
  case leaderAppendOnly = "leader append-only"
  case commitRule = "commit rule"
  case followerLog = "follower log"
  case applyOrder = "apply order"
  case membershipChange = "single membership change"

  // The commands of one queue; see `QueueModel`.
  case conservation = "message conservation"
  case deliveryOrder = "delivery order"
  case deduplication = "publisher deduplication"
  case dispatch = "consumer dispatch"
  case deliveryCount = "delivery count"
  case queueReplies = "queue replies"
  case restoredState = "restored state"
  // What outlives a process or a master; see `RecoveryGap` and `SuccessionModel`.
  case recoverableState = "recoverable state"
  case durableMirror = "durable mirror"
  case inheritance = "inherited messages"
  case deadLetterHandover = "dead-letter handover"

  /// Whether it is checked only under `SimulationSettings.checksSteps`.
  package var isStepCheck: Bool {
    switch self {
    case .monotonicState, .singleVote, .electionRule, .durableBeforeSend, .leaderAppendOnly,
      .commitRule, .followerLog, .applyOrder, .membershipChange, .conservation, .deliveryOrder,
      .deduplication, .dispatch, .deliveryCount, .queueReplies, .restoredState, .recoverableState,
      .durableMirror, .inheritance, .deadLetterHandover:
      true
    default: false
    }
  }

  package var isAboutMirroring: Bool {
    switch self {
    case .equalMirrors, .emptyJoin, .promotion, .oneMaster, .enqueuedOnce, .matchingAck,
      .minorityPause, .automaticSync, .recoveryOrder, .durableMirror, .inheritance:
      true
    default: false
    }
  }

  /// What it demands.
  package var rule: String {
    switch self {
    case .electionSafety: "At most one member of a Raft group leads in a term"
    case .leaderCompleteness: "Every leader and electable member has all committed entries"
    case .logMatching: "Logs with an entry of the same index and term are the same up to it"
    case .commitSafety: "No two members commit different entries at an index"
    case .durability: "Committed entries are on the disks of a majority"
    case .equalReplicas: "Replicas that have applied the same entries have the same state"
    case .recoverableState: "A node would recover from its disk what it holds and has confirmed"
    case .durableMirror: "Masters and mirrors store what they hold and have confirmed"
    case .inheritance: "A new master has each message of its mirror once, with its expiry"
    case .deadLetterHandover: "A queue keeps an at-least-once dead letter until its target has it"
    case .oneHome: "A classic queue lives on one node"
    case .equalMirrors:
      "A synchronised mirror holds what its master holds, apart from updates in transit"
    case .emptyJoin: "A mirror is empty when it joins"
    case .promotion: "The oldest mirror is promoted, and under when-synced only a synchronised one"
    case .oneMaster: "A mirrored queue has at most one master on each side of a partition"
    case .enqueuedOnce:
      "A master enqueues a publish at most once, and some master enqueues every confirmed one"
    case .matchingAck: "An ack removes only a message that a consumer has acknowledged"
    case .minorityPause: "Under pause_minority, a node that loses its majority stops its replicas"
    case .automaticSync: "Under automatic sync, a master synchronises each new mirror at once"
    case .recoveryOrder: "A restarted replica waits for the nodes that may have outlived it"
    case .monotonicState:
      "A member's term and commit index never decrease, nor do the terms in its log"
    case .singleVote: "A member votes for one candidate per term, across restarts"
    case .electionRule: "Votes go only to up-to-date logs, and a leader has the votes of a majority"
    case .durableBeforeSend:
      "A vote, acknowledgement or confirm is sent only when what it promises is durable"
    case .leaderAppendOnly: "A leader only appends to its log"
    case .commitRule:
      "A leader commits by an entry of its term on a majority, a follower only what it has matched"
    case .followerLog:
      "A follower acknowledges only matching entries, and truncates only conflicting ones"
    case .applyOrder:
      "Only committed entries are applied, once and in order, and snapshots are of applied state"
    case .membershipChange: "Membership follows the log, and changes one voter at a time"
    case .conservation:
      "A message leaves a queue only by its own settlement, a purge, its TTL or a limit"
    case .deliveryOrder: "Messages are delivered in order, and requeued to the right position"
    case .deduplication: "A quorum queue enqueues each publish of a channel once, in order"
    case .dispatch: "Ready messages go to eligible consumers with credit, at once, and to no others"
    case .deliveryCount:
      "Each requeue increments the delivery count, which sets the redelivered flag"
    case .queueReplies: "A queue answers consumes and cancels, and rejects publishes, as specified"
    case .restoredState: "A snapshot, and a replica restored from it, equal the model at that index"
    }
  }
}

/// An entry of a log, for comparison.
struct EntryMark: Hashable {
  var term: Int
  /// Of its contents.
  var digest: UInt64
}

/// What one node's member of a group is at.
struct MemberSight {
  var group: UInt32
  var node: NodeID
  /// By what it votes.
  var member: UInt64
  var term: Int
  var isLeader: Bool
  /// The index up to which it knows entries to be committed.
  var committed: Int
  /// The index of its last entry, and the term of that.
  var last: Int
  var lastTerm: Int
  /// The index up to which a snapshot stands for its log.
  var snapshot: Int
  /// The members whose majority counts, by their numbers.
  var voters: [UInt64]
  /// The entry at an index; nil if a snapshot stands for it, or if there is none.
  var entry: (Int) -> EntryMark?

  /// Whether it has this entry, or a snapshot that stands for it.
  func has(_ mark: EntryMark, at index: Int) -> Bool {
    last >= index && (entry(index).map { $0 == mark } ?? true)
  }
}

/// Watches the members of all groups and remembers what they have agreed on.
struct ClusterInvariants {
  /// What a group has come to, as its members told.
  private struct Agreement {
    /// Who led in each term.
    var leaders: [Int: NodeID] = [:]
    /// The entries that somebody knew to be committed, from index 1; nil for those that had gone
    /// into a snapshot before they were seen.
    var committed: [EntryMark?] = []
    /// By entry: the term of whoever knew it first to be committed, which is that in which it was
    /// committed or a later one.
    var terms: [Int] = []
    /// Up to where those were found on the disks of a majority.
    var durable = 0
    /// Whether some node has applied the deletion of the group's queue.
    var isDeleted = false
    /// Whose majority counted when a leader committed last, and the time before: it may commit and
    /// change the members in one step.
    var voters: [UInt64] = []
    var formerVoters: [UInt64] = []
    /// What was seen of each node last, by its number.
    private var seen: [Seen?] = []

    subscript(node: NodeID) -> Seen? {
      get { node.rawValue < seen.count ? seen[Int(node.rawValue)] : nil }
      set {
        while seen.count <= node.rawValue { seen.append(nil) }
        seen[Int(node.rawValue)] = newValue
      }
    }
  }
  private struct Seen: Equatable {
    var term: Int
    var isLeader: Bool
    var committed: Int
    var snapshot: Int
  }

  /// By the numbers of groups, which are small.
  private var agreements: [Agreement] = []
  /// What replicas of queues held at an index, by the group and the index.
  private var contents: [UInt32: [Int: UInt64]] = [:]
  /// What did not hold, since it was asked for last.
  private(set) var broken: [(invariant: Invariant, words: String)] = []

  /// What did not hold since the last call.
  mutating func takeBroken() -> [(invariant: Invariant, words: String)] {
    defer { broken = [] }
    return broken
  }

  private mutating func fail(_ invariant: Invariant, _ words: String) {
    broken.append((invariant, words))
  }

  /// A node has started again, and may know less of what is committed than before.
  mutating func forget(_ node: NodeID) {
    for group in agreements.indices { agreements[group][node] = nil }
  }

  /// Whether a member is at something else than when it was looked at last.
  func isNews(_ member: MemberReport, of node: NodeID) -> Bool {
    member.group >= agreements.count
      || agreements[Int(member.group)][node]
        != Seen(
          term: member.term, isLeader: member.isLeader, committed: member.committed,
          snapshot: member.snapshot)
  }

  /// What else there is to look at after `look(at:)`.
  struct News {
    /// Whether a leader has committed something: then `lookForRivals` is due.
    var isCommit = false
    /// Whether the member was elected.
    var isElection = false
    /// Whether the member has another snapshot.
    var isSnapshot = false
  }

  /// Looks at a member after a step of its node.
  @discardableResult
  mutating func look(at member: MemberSight) -> News {
    let seen = Seen(
      term: member.term, isLeader: member.isLeader, committed: member.committed,
      snapshot: member.snapshot)
    while agreements.count <= member.group { agreements.append(Agreement()) }
    let before = agreements[Int(member.group)][member.node]
    agreements[Int(member.group)][member.node] = seen
    let isElection = member.isLeader && (before?.isLeader != true || before?.term != member.term)
    if isElection { lookAtLeader(member) }
    let known = before?.committed ?? 0
    if member.committed > known { lookAtCommits(member, after: known) }
    return News(
      isCommit: member.isLeader && member.committed > known, isElection: isElection,
      isSnapshot: member.snapshot > before?.snapshot ?? 0)
  }

  /// Whether somebody who lacks what a leader has just committed would get the votes of a majority,
  /// of those that run and their logs (§5.4): then it was committed too early.
  mutating func lookForRivals(of leader: MemberSight, among others: [MemberSight]) {
    guard let mark = leader.entry(leader.committed) else { return }
    for rival in others where leader.voters.contains(rival.member) {
      if rival.has(mark, at: leader.committed) { continue }
      let votes = ([leader] + others).count { voter in
        leader.voters.contains(voter.member)
          && (rival.lastTerm, rival.last) >= (voter.lastTerm, voter.last)
      }
      guard votes > leader.voters.count / 2 else { continue }
      fail(
        .leaderCompleteness,
        "group \(leader.group), term \(leader.term): \(rival.node) could be elected, and lacks "
          + "entry \(leader.committed), which is committed")
    }
  }

  /// The nodes whose members were seen last to have committed this much.
  func nodes(at committed: Int, in group: UInt32, among nodes: [NodeID]) -> [NodeID] {
    nodes.filter { agreements[Int(group)][$0]?.committed == committed }
  }

  private mutating func lookAtLeader(_ member: MemberSight) {
    let agreement = agreements[Int(member.group)]
    let name = "group \(member.group), term \(member.term)"
    if let other = agreement.leaders[member.term], other != member.node {
      fail(.electionSafety, "\(name): \(other) and \(member.node) are both leaders")
    }
    agreements[Int(member.group)].leaders[member.term] = member.node
    // Votes may come so late that others have committed something in a later term, also entries
    // that are older than this one.
    let known = agreement.terms.indices.last {
      agreement.terms[$0] < member.term && agreement.committed[$0] != nil
    }
    guard let place = known, let mark = agreement.committed[place] else { return }
    if !member.has(mark, at: place + 1) {
      fail(.leaderCompleteness, "\(name): \(member.node) lacks entry \(place + 1)")
    }
  }

  private mutating func lookAtCommits(_ member: MemberSight, after known: Int) {
    let group = Int(member.group)
    var different: Int?
    for index in (known + 1)...member.committed {
      let mark = member.entry(index)
      if index > agreements[group].committed.count {
        agreements[group].committed.append(mark)
        agreements[group].terms.append(member.term)
      } else if let mark, let agreed = agreements[group].committed[index - 1], agreed != mark {
        different = index
        fail(
          .commitSafety,
          "group \(member.group): \(member.node) committed a different entry \(index) than other "
            + "nodes")
      } else if let mark, agreements[group].committed[index - 1] == mark,
        let earlier = different.take()
      {
        fail(
          .logMatching,
          "group \(member.group): \(member.node) matches other nodes at entry \(index), but not at "
            + "\(earlier)"
        )
      }
    }
    guard member.isLeader else { return }
    agreements[group].formerVoters = agreements[group].voters
    agreements[group].voters = member.voters
  }

  /// Compares the logs of all members of one group, apart from what all know to be committed.
  mutating func compareLogs(of members: [MemberSight]) {
    for (place, one) in members.enumerated() {
      for other in members[(place + 1)...] {
        let known = min(one.committed, other.committed)
        var index = min(one.last, other.last)
        while index > known, one.entry(index)?.term != other.entry(index)?.term { index -= 1 }
        while index > known {
          if let mark = one.entry(index), let same = other.entry(index), mark != same {
            fail(
              .logMatching,
              "group \(one.group): \(one.node) and \(other.node) differ at entry \(index)")
            break
          }
          index -= 1
        }
      }
    }
  }
}

extension ClusterInvariants {
  /// Ends the durability check of deleted queues: their replicas erase their logs, while a leader
  /// that has not applied the deletion yet may still commit on their earlier replies.
  mutating func noteDeletions(where isDeleted: (_ group: UInt32) -> Bool) {
    for group in agreements.indices where !agreements[group].isDeleted {
      agreements[group].isDeleted = isDeleted(UInt32(group))
    }
  }

  /// Looks at what is on disks for good: `holds` says whether a member's has an entry.
  mutating func checkDisks(
    _ group: UInt32, holds: (_ member: UInt64, _ index: Int, _ term: Int) -> Bool
  ) {
    let agreement = agreements[Int(group)]
    if agreement.isDeleted { return }
    for index in agreement.durable..<agreement.committed.count {
      guard let mark = agreement.committed[index] else { continue }
      let count = agreement.voters.count { holds($0, index + 1, mark.term) }
      if count <= agreement.voters.count / 2,
        agreement.formerVoters.count(where: { holds($0, index + 1, mark.term) })
          <= agreement.formerVoters.count / 2
      {
        fail(
          .durability,
          "group \(group): entry \(index + 1) is committed, but is on only \(count) of "
            + "\(agreement.voters.count) disks")
        break
      }
    }
    agreements[Int(group)].durable = agreement.committed.count
  }

  /// The groups that have committed something, by number.
  var groups: [UInt32] {
    agreements.indices.filter { !agreements[$0].committed.isEmpty }.map { UInt32($0) }
  }

  /// Compares what a replica of a queue holds with what others held at the same index.
  mutating func compare(_ mark: ContentMark, on node: NodeID) {
    let other = contents[mark.group, default: [:]].updateValue(mark.digest, forKey: mark.applied)
    if let other, other != mark.digest {
      fail(
        .equalReplicas,
        "\(mark.queue): the replica on \(node) diverged at index \(mark.applied)")
    }
  }

  /// The nodes that keep a plain queue.
  mutating func checkHomes(of queue: String, _ homes: [NodeID]) {
    if homes.count > 1 { fail(.oneHome, "\(queue) is hosted on several nodes: \(homes)") }
  }
}

@testable import Raft

/// What must be true of a group at any time. The first five are those of the paper's figure 3.
enum Invariant: CaseIterable {
  /// At most one leader can be elected in a term.
  case electionSafety
  /// A leader never overwrites or removes entries of its log.
  case leaderAppendOnly
  /// Logs with an entry of the same index and term are the same up to it.
  case logMatching
  /// What is committed is in the logs of the leaders of all later terms.
  case leaderCompleteness
  /// No two members apply different entries at an index.
  case stateMachineSafety
  /// Nothing is promised that a crash could take back.
  case durability
  /// A member votes for one candidate in a term.
  case oneVote
  /// With everybody up and nothing lost, commands are applied.
  case progress
}

extension Group {
  /// What `message` says must be on the sender's disk.
  mutating func checkPromise(_ message: Message, of disk: RaftState<Int>) {
    if message.term > disk.term { fail(.durability, "a message of a term not on disk") }
    switch message.body {
    case .vote(let vote) where vote.isGranted && !vote.isPreVote:
      let earlier = grants[message.term, default: [:]].updateValue(message.to, forKey: message.from)
      if let earlier, earlier != message.to { fail(.oneVote, "\(message.from) voted twice") }
      if disk.term == message.term, disk.vote != message.to {
        fail(.durability, "a vote not on disk")
      }
    case .appended(let answer):
      // In a later term the entries may already be replaced.
      guard disk.term == message.term, case .matches(let index) = answer.result else { return }
      if disk.last.index < index { fail(.durability, "an answer for entries not on disk") }
    default: break
    }
  }

  mutating func checkAppendOnly(_ write: RaftWrite<Int>, at place: Int) {
    guard case .entries(let first, let entries) = write else { return }
    let last = replicas[place].end
    if replicas[place].node?.role == .leader, first != last + 1 {
      fail(.leaderAppendOnly, "\(first) written after \(last)")
    }
    replicas[place].end = first + (entries.count - 1)
  }

  /// Whoever applies an entry first leads; a majority must have it on disk by then.
  mutating func checkDurable(_ id: EntryID, at place: Int) {
    guard let membership = replicas[place].node?.membership else { return }
    let count = membership.voters.count { voter in
      self.place(of: voter).map { replicas[$0].disk.holds(id) } ?? false
    }
    if count < membership.majority {
      fail(.durability, "\(id.index) is committed on \(count) disks")
    }
  }

  mutating func check(_ standing: RaftStanding, at place: Int) {
    guard standing.role == .leader, let node = replicas[place].node else { return }
    let earlier = leaders.updateValue(node.id, forKey: standing.term)
    if let earlier, earlier != node.id { fail(.electionSafety, "two leaders in \(standing.term)") }
    // Votes may come so late that others have committed something in a later term.
    guard let place = truth.lastIndex(where: { $0.term < standing.term }) else { return }
    let index = LogIndex(place + 1)
    if index > node.log.base.index, node.log.term(at: index) != truth[place].entry.term {
      fail(.leaderCompleteness, "\(node.id) leads without \(index)")
    }
  }

  /// Where two logs have an entry with the same index and term, all before it is the same.
  mutating func checkLogs() {
    let logs = replicas.compactMap { $0.node?.log }
    for (place, one) in logs.enumerated() {
      for other in logs[(place + 1)...] {
        let base = max(one.base.index, other.base.index)
        var index = min(one.lastIndex, other.lastIndex)
        while index > base, one.term(at: index) != other.term(at: index) { index = index - 1 }
        guard index > base else { continue }
        let pair = [one, other].map {
          $0.entries[(base - $0.base.index)..<(index - $0.base.index)]
        }
        if pair[0] != pair[1] { fail(.logMatching, "logs differ before \(index)") }
      }
    }
  }
}

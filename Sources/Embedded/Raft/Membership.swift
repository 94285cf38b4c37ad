/// Who belongs to a group.
package struct Membership: Hashable, Sendable {
  /// Those who vote, and of whom a majority must hold an entry; in order.
  package let voters: [MemberID]
  /// Those who get the log and are not counted, until they have caught up; in order.
  package let learners: [MemberID]

  /// What a replica knows that has not been told anything yet.
  package static let unknown = Membership(voters: [])

  /// A group of `voters` and `learners`, in any order.
  package init(voters: [MemberID], learners: [MemberID] = []) {
    self.voters = voters.sorted()
    self.learners = learners.sorted()
  }

  /// How many voters make a majority.
  package var majority: Int { voters.count / 2 + 1 }

  var members: [MemberID] { voters + learners }

  /// The membership after `change`; nil when the change would change nothing or leave no voter.
  func changed(by change: MembershipChange) -> Membership? {
    switch change {
    case .addLearner(let id):
      if members.contains(id) { return nil }
      return Membership(voters: voters, learners: learners + [id])
    case .addVoter(let id):
      if voters.contains(id) { return nil }
      return Membership(voters: voters + [id], learners: learners.filter { $0 != id })
    case .remove(let id):
      if !members.contains(id) || voters == [id] { return nil }
      return Membership(
        voters: voters.filter { $0 != id }, learners: learners.filter { $0 != id })
    }
  }
}

/// A change of one member: any majority before it and any after it have a member in common.
package enum MembershipChange: Hashable, Sendable {
  /// Send the log to a new member, and do not count it.
  case addLearner(MemberID)
  /// Count a member: a learner, better one that has caught up, or a new one.
  case addVoter(MemberID)
  /// Neither count the member nor send it anything.
  case remove(MemberID)
}

/// The memberships in a log, so that one is back in force when the entry of the next is replaced.
struct MembershipHistory: Sendable {
  private var changes: [(index: LogIndex, membership: Membership)] = []

  /// The membership in force: the last one appended, committed or not.
  var latest: Membership { changes.last?.membership ?? .unknown }

  /// Where the membership in force stands.
  var latestIndex: LogIndex { changes.last?.index ?? .zero }

  /// The membership that was in force when the log ended at `index`.
  func membership(at index: LogIndex) -> Membership {
    changes.last { $0.index <= index }?.membership ?? .unknown
  }

  mutating func append(_ membership: Membership, at index: LogIndex) {
    changes.append((index, membership))
  }

  /// Forgets what stood at `index` and after it.
  mutating func truncate(from index: LogIndex) {
    while let last = changes.last, last.index >= index { changes.removeLast() }
  }

  /// Forgets what a snapshot at `index` makes unneeded.
  mutating func compact(upTo index: LogIndex) {
    let isPast = changes.lastIndex { $0.index <= index }
    changes.removeFirst(isPast ?? 0)
  }
}

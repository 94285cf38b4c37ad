import Environment

/// What a leader keeps while it leads; knows nothing of what the entries say.
struct Leadership: Sendable {
  /// A member that is to lead next.
  struct Successor: Sendable {
    let id: MemberID
    let deadline: Instant
    var isAsked = false
  }

  /// The first entry of the term.
  let first: LogIndex
  private(set) var majority = 0
  var members: [Progress] = []
  /// The number of the last message.
  private(set) var lastNumber = 0
  var successor: Successor?
  private(set) var heartbeatDue: Instant
  /// When those are told of a commitment that have not heard of it by then; nil if all have.
  var commitDue: Instant?
  /// Whether the others were told that there will be no heartbeat for a rest.
  private(set) var isResting = false

  init(first: LogIndex, at now: Instant) {
    self.first = first
    heartbeatDue = now
  }

  mutating func nextNumber() -> Int {
    lastNumber += 1
    return lastNumber
  }

  /// Skips to message numbers that no term before `term` has used; returns the last one skipped.
  mutating func skipNumbers(before term: Term) -> Int {
    let skipped = term.number << 40
    lastNumber = max(lastNumber, skipped)
    return skipped
  }

  func place(of id: MemberID) -> Int? {
    members.firstIndex { $0.id == id }
  }

  /// Counts the members of `membership` from now on, and keeps what is known of them.
  mutating func count(
    _ membership: Membership, leader: MemberID, last: LogIndex, at now: Instant
  ) {
    majority = membership.majority
    members = membership.members.map { id in
      let isVoter = membership.voters.contains(id)
      if let place = place(of: id) {
        var known = members[place]
        known.isVoter = isVoter
        return known
      }
      if id == leader { return Progress(leader: id, isVoter: isVoter) }
      return Progress(id, isVoter: isVoter, last: last, at: now)
    }
  }

  /// The last place, after `committed`, up to which a majority has the log on disk.
  func agreed(after committed: LogIndex) -> LogIndex {
    var agreed = committed
    for member in members where member.isVoter && member.match > agreed {
      if isMajority({ $0.match >= member.match }) { agreed = member.match }
    }
    return agreed
  }

  /// Notes that everybody gets a message now, and when the next one is due.
  ///
  /// That is a whole number of `interval` since the clock's origin, so that all groups of a node
  /// beat at the same moments: one timer for all, and one write a link.
  mutating func beat(at now: Instant, every interval: Duration, rest: Duration?) {
    isResting = rest != nil
    let due = (now + max(rest ?? interval, interval)).nanoseconds
    heartbeatDue = Instant(nanoseconds: due - due % max(1, interval.nanoseconds))
    for place in members.indices { members[place].retry() }
  }

  /// Ends a rest: everybody gets a message at `due`, and has the usual time to answer.
  mutating func wake(at now: Instant, due: Instant) {
    guard isResting else { return }
    isResting = false
    heartbeatDue = due
    for place in members.indices { members[place].hear(at: now) }
  }

  /// When something is due.
  var nextDue: Instant { min(heartbeatDue, commitDue ?? heartbeatDue) }

  /// Whether all have the log up to `index`, and have answered what was last sent to them.
  func isAnswered(upTo index: LogIndex) -> Bool {
    members.allSatisfy { $0.match == index && $0.answered >= $0.lastSent }
  }

  /// Whether a majority has answered since `instant`.
  func isHeard(since instant: Instant) -> Bool {
    isMajority { $0.heard > instant }
  }

  private func isMajority(_ condition: (Progress) -> Bool) -> Bool {
    var count = 0
    for member in members where member.isVoter && condition(member) { count += 1 }
    return count >= majority
  }
}

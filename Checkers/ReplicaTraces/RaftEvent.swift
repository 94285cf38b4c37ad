import Operations

/// A change of a replica's role, or a vote or commit, with the replica's state: a line of a trace.
struct RaftEvent: Sendable {
  enum Kind: String, Sendable {
    /// It has read its snapshot, and is about to apply its log.
    case recover
    case recovered, follower, leader, commit, voted, crashed
    case receiveSnapshot = "receive_snapshot"
    case preVoteRequest = "pre_vote_request"
    case voteRequest = "vote_request"
    case staleLeader = "stale_leader"
    /// It leads, and is about to append a change of the members.
    case change
  }

  /// The end of a log. Raft calls the greater of two more up to date.
  struct Position: Comparable, Sendable, CustomStringConvertible {
    let index: Int
    let term: Int

    var description: String { "index \(index) of term \(term)" }

    static func < (left: Self, right: Self) -> Bool {
      (left.term, left.index) < (right.term, right.index)
    }
  }

  /// A request for a vote or a pre-vote.
  struct Request: Sendable {
    let candidate: String
    let term: Int
    let last: Position
  }

  let node: NodeID
  let kind: Kind
  let unixMilliseconds: Int
  let term: Int
  /// Empty if it has not voted in this term.
  let vote: String
  /// Not recorded for a commit.
  let last: Position
  let commitIndex: Int
  let appliedIndex: Int
  let hasUnacked: Bool
  let members: [String]
  let details: [String]

  /// `fields` are those of a line after its queue. Nil if they are malformed.
  init?(_ fields: [ArraySlice<UInt8>], on node: NodeID) {
    guard fields.count == 12, let kind = Kind(rawValue: fields[0].text) else { return nil }
    let numbers = [1, 2, 4, 5, 6, 7, 8].compactMap { fields[$0].number }
    guard numbers.count == 7 else { return nil }
    self.node = node
    self.kind = kind
    unixMilliseconds = numbers[0]
    term = numbers[1]
    vote = fields[3].text
    last = Position(index: numbers[2], term: numbers[3])
    commitIndex = numbers[4]
    appliedIndex = numbers[5]
    hasUnacked = numbers[6] > 0
    members = fields[9].split(separator: UInt8(ascii: ",")).map(\.text).sorted()
    details = fields[10].split(separator: UInt8(ascii: ",")).map(\.text)
  }

  var request: Request? {
    let numbers = details.dropFirst().compactMap { Int($0) }
    guard kind == .preVoteRequest || kind == .voteRequest, numbers.count == 3 else { return nil }
    return Request(
      candidate: details[0], term: numbers[0], last: Position(index: numbers[1], term: numbers[2]))
  }

  /// How many voters had granted a new leader their vote, or had written a committed entry.
  var support: (count: Int, voters: Int)? {
    let numbers = details.compactMap { UInt16($0) }
    guard kind == .commit || kind == .leader, numbers.count >= 2 else { return nil }
    return (Int(numbers[0]), Int(numbers[1]))
  }

  /// How many further voters had acked a committed index, but with an entry of an earlier term.
  var outdatedAcks: Int { kind == .commit ? count(at: 2) : 0 }

  /// How many non-voters had acked an entry that was not committed yet.
  var nonVotersAhead: Int { kind == .commit ? count(at: 3) : 0 }

  /// The entry of the change before this one.
  var previousChange: Position? {
    let numbers = details.compactMap { Int($0) }
    return kind == .change && numbers.count == 2
      ? Position(index: numbers[0], term: numbers[1]) : nil
  }

  /// Whether messages waited for redelivery when the replica took its role.
  var hasRequeued: Bool { (kind == .recover || kind == .follower) && count(at: 0) > 0 }

  /// Whether a replica starts without data, as a new member does.
  var isBlankStart: Bool { kind == .recover && term == 0 && last.index == 0 }

  private func count(at place: Int) -> Int {
    place < details.count ? Int(UInt32(details[place]) ?? 0) : 0
  }
}

import AMQP
import Raft

/// The messages of members as they travel.
extension WireWriter {
  mutating func entryID(_ id: EntryID) {
    longLong(UInt64(id.term.number))
    longLong(UInt64(id.index.number))
  }

  mutating func membership(_ membership: Membership) {
    list(membership.voters) { $0.longLong($1.number) }
    list(membership.learners) { $0.longLong($1.number) }
  }

  mutating func entry(_ entry: LogEntry<[UInt8]>) {
    longLong(UInt64(entry.term.number))
    switch entry.content {
    case .command(let command):
      octet(0)
      longString(command)
    case .noOperation: octet(1)
    case .membership(let membership):
      octet(2)
      self.membership(membership)
    }
  }

  mutating func raft(_ message: RaftMessage<[UInt8]>) {
    longLong(message.from.number)
    longLong(message.to.number)
    longLong(UInt64(message.term.number))
    switch message.body {
    case .voteRequest(let request):
      octet(0)
      octet(request.kind == .preVote ? 0 : request.kind == .election ? 1 : 2)
      entryID(request.last)
    case .vote(let vote):
      octet(1)
      flag(vote.isPreVote)
      longLong(UInt64(vote.askedIn.number))
      flag(vote.isGranted)
    case .append(let append):
      octet(2)
      longLong(UInt64(append.number))
      entryID(append.previous)
      list(append.entries) { $0.entry($1) }
      longLong(UInt64(append.committed.number))
      flag(append.announcesRest)
    case .appended(let answer):
      octet(3)
      longLong(UInt64(answer.number))
      appended(answer.result)
    case .snapshotPart(let part):
      octet(4)
      longLong(UInt64(part.number))
      entryID(part.last)
      membership(part.membership)
      longLong(UInt64(part.offset))
      longString(part.bytes)
      flag(part.isLast)
    case .snapshotReceived(let answer):
      octet(5)
      longLong(UInt64(answer.number))
      entryID(answer.last)
      longLong(UInt64(answer.count))
    case .standForElection: octet(6)
    }
  }

  private mutating func appended(_ result: Appended.Result) {
    switch result {
    case .matches(let index):
      octet(0)
      longLong(UInt64(index.number))
    case .differs(let previous, let retry):
      octet(1)
      longLong(UInt64(previous.number))
      longLong(UInt64(retry.number))
    }
  }
}

extension WireReader {
  private mutating func number() throws(WireError) -> Int {
    Int(truncatingIfNeeded: try longLong())
  }

  private mutating func index() throws(WireError) -> LogIndex {
    LogIndex(try number())
  }

  mutating func entryID() throws(WireError) -> EntryID {
    try EntryID(term: Term(number()), index: index())
  }

  mutating func membership() throws(WireError) -> Membership {
    let voters = try list { (reader) throws(WireError) in MemberID(try reader.longLong()) }
    let learners = try list { (reader) throws(WireError) in MemberID(try reader.longLong()) }
    return Membership(voters: voters, learners: learners)
  }

  mutating func entry() throws(WireError) -> LogEntry<[UInt8]> {
    let term = Term(try number())
    switch try octet() {
    case 0:
      let command = try longString()
      return LogEntry(term: term, size: command.count, content: .command(command))
    case 1: return LogEntry(term: term, content: .noOperation)
    default: return LogEntry(term: term, content: .membership(try membership()))
    }
  }

  mutating func raft() throws(WireError) -> RaftMessage<[UInt8]> {
    try RaftMessage(
      from: MemberID(longLong()), to: MemberID(longLong()), term: Term(number()), body: raftBody())
  }

  private mutating func raftBody() throws(WireError) -> RaftMessage<[UInt8]>.Body {
    switch try octet() {
    case 0:
      let kind = try octet()
      return .voteRequest(
        VoteRequest(
          kind: kind == 0 ? .preVote : kind == 1 ? .election : .transfer, last: try entryID()))
    case 1: return try .vote(Vote(isPreVote: flag(), askedIn: Term(number()), isGranted: flag()))
    case 2:
      return try .append(
        RaftMessage.Append(
          number: number(), previous: entryID(),
          entries: list { (reader) throws(WireError) in try reader.entry() },
          committed: index(), announcesRest: flag()))
    case 3: return try .appended(Appended(number: number(), result: appended()))
    case 4:
      return try .snapshotPart(
        SnapshotPart(
          number: number(), last: entryID(), membership: membership(), offset: number(),
          bytes: longString(), isLast: flag()))
    case 5:
      return try .snapshotReceived(
        SnapshotReceived(number: number(), last: entryID(), count: number()))
    default: return .standForElection
    }
  }

  private mutating func appended() throws(WireError) -> Appended.Result {
    if try octet() == 0 { return .matches(upTo: try index()) }
    return try .differs(previous: index(), retryAfter: index())
  }
}

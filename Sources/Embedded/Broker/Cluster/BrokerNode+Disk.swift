import AMQP
import AMQPServer
import Raft

/// What groups write, as records of the journal, and what waits until they are durable.
extension BrokerNode {
  mutating func hear(_ event: JournalEvent) {
    var actions: [JournalAction] = []
    storage.journal.receive(event, into: &actions)
    carryOut(actions)
    storage.releaseDurable()
    if !metadata.isReady { hearTrust() }
  }

  /// Keeps something back until the journal is durable up to `mark`.
  mutating func hold(_ promise: NodeStorage.Promise, until mark: JournalMark) {
    // M2: what is written counts as durable.
    if configuration.planted.contains(.confirmBeforeSync) {
      return storage.release(promise)
    }
    storage.hold(promise, until: mark)
  }

  mutating func keepPromises() {
    let promises = storage.takeReleased()
    for (place, promise) in promises.enumerated() {
      switch promise {
      case .written(let group, let write):
        // The last one of several says it all.
        if place + 1 < promises.count, case .written(group, _) = promises[place + 1] { continue }
        drive(group, .persisted(upTo: write))
      case .effect(let queue, let effect): tell(effect, of: queue)
      case .mirror(let queue, let message, let node): post(.mirror(queue: queue, message), to: node)
      case .unsealed(let number):
        var actions: [JournalAction] = []
        storage.journal.seal(into: &actions)
        carryOut(actions)
        storage.hold(.sealed(number), until: storage.journal.last)
      case .sealed(let number): output.append(.answer(number, .done))
      }
    }
  }

  mutating func carryOut(_ actions: [JournalAction]) {
    for action in actions {
      switch action {
      case .stopWriters:
        alarms.isDiskFull = true
        transitions.record(.diskFull)
        log(.error, "disk alarm set: the disk is full; publishers have to wait")
        reviewAlarm()
      case .resumeWriters:
        alarms.isDiskFull = false
        reviewAlarm()
      case .stop(let damage): log(.error, "\(damage)")
      default: break
      }
      output.append(.disk(action))
    }
  }

  /// Writes down what a member wants written; `last` is the end of its log.
  mutating func record(_ write: RaftWrite<[UInt8]>, of group: UInt32, last: LogIndex) -> JournalMark
  {
    switch write {
    case .vote(let term, let vote):
      var writer = WireWriter()
      writer.longLong(vote?.number ?? 0)
      return storage.journal.append(
        JournalRecord(
          group: group, .state, tag: UInt64(term.number), payload: writer.take()))
    case .entries(let first, let entries):
      if entries.isEmpty {
        return storage.journal.append(
          JournalRecord(group: group, .dropped(UInt64(first.number)...UInt64.max)))
      }
      var mark = storage.journal.last
      for (offset, var entry) in entries.enumerated() {
        if configuration.planted.contains(.membersNotStored), group != Self.councilGroup,
          entry.term != .zero, case .membership = entry.content
        {
          entry = LogEntry(term: entry.term, content: .noOperation)
        }
        mark = storage.journal.append(JournalRecord(entry, at: first + offset, of: group))
      }
      return mark
    case .snapshot(let snapshot):
      let index = UInt64(snapshot.last.index.number)
      if last <= snapshot.last.index, !configuration.planted.contains(.staleTail) {
        _ = storage.journal.append(JournalRecord(group: group, .dropped(index + 1...UInt64.max)))
      }
      var writer = WireWriter()
      writer.membership(snapshot.membership)
      writer.octets(snapshot.state)
      return storage.journal.append(
        JournalRecord(
          group: group, .snapshot(index: index), tag: UInt64(snapshot.last.term.number),
          payload: writer.take()))
    }
  }
}

extension RecoveredGroup {
  /// Whether these are the messages of a plain queue. A log without a vote and without a snapshot
  /// is one that was just founded, by an entry that names the members.
  var isPlain: Bool {
    state == nil && snapshot == nil
      && records.first.map { !($0.index == 1 && JournalRecord.isMembership($0)) } ?? true
  }
}

extension JournalRecord {
  /// The tag's upper byte says what the entry is; the rest is its term.
  private static let kindShift: UInt64 = 56

  init(_ entry: LogEntry<[UInt8]>, at index: LogIndex, of group: UInt32) {
    let (kind, payload): (UInt64, [UInt8]) =
      switch entry.content {
      case .command(let command): (0, command)
      case .noOperation: (1, [])
      case .membership(let membership): (2, Self.bytes(of: membership))
      }
    self.init(
      group: group, .entry(index: UInt64(index.number)),
      tag: kind << Self.kindShift | UInt64(entry.term.number), payload: payload)
  }

  private static func bytes(of membership: Membership) -> [UInt8] {
    var writer = WireWriter()
    writer.membership(membership)
    return writer.take()
  }

  fileprivate static func isMembership(_ record: RecoveredGroup.Record) -> Bool {
    record.tag >> kindShift == 2
  }

  /// The term of the entry in a record.
  static func term(of record: RecoveredGroup.Record) -> Term {
    Term(Int(record.tag & (1 << kindShift - 1)))
  }

  /// The entry in a record; nil if it cannot be decoded.
  fileprivate static func entry(_ record: RecoveredGroup.Record) -> LogEntry<[UInt8]>? {
    let term = term(of: record)
    switch record.tag >> kindShift {
    case 0:
      return LogEntry(term: term, size: record.payload.count, content: .command(record.payload))
    case 1: return LogEntry(term: term, content: .noOperation)
    case 2:
      var reader = WireReader(record.payload)
      guard let membership = try? reader.membership(), reader.remaining == 0 else { return nil }
      return LogEntry(term: term, content: .membership(membership))
    default: return nil
    }
  }
}

extension BrokerNode {
  /// The Raft state in the records of `group`. Halts the node and returns nil if one of them cannot
  /// be decoded; `owner` names the group in the error.
  mutating func raftState(from group: RecoveredGroup?, of owner: String) -> RaftState<[UInt8]>? {
    var state = RaftState<[UInt8]>()
    if let record = group?.snapshot {
      var reader = WireReader(record.payload)
      guard let membership = try? reader.membership(), let term = Int(exactly: record.tag),
        let index = Int(exactly: record.index)
      else {
        halt(cannotDecode: "the snapshot of \(owner)")
        return nil
      }
      let snapshot = RaftSnapshot(
        last: EntryID(term: Term(term), index: LogIndex(index)), membership: membership,
        state: Array(record.payload[reader.position...]))
      state.apply(.snapshot(snapshot))
    }
    for record in group?.records ?? [] {
      let index = state.last.index + 1
      guard record.index == UInt64(index.number), let entry = JournalRecord.entry(record) else {
        halt(cannotDecode: "log entry \(index.number) of \(owner)")
        return nil
      }
      state.apply(.entries(first: index, [entry]))
    }
    if let record = group?.state {
      var reader = WireReader(record.payload)
      guard let vote = try? reader.longLong(), reader.remaining == 0,
        let term = Int(exactly: record.tag)
      else {
        halt(cannotDecode: "the vote of \(owner)")
        return nil
      }
      state.apply(.vote(Term(term), vote == 0 ? nil : MemberID(vote)))
    }
    return state
  }
}

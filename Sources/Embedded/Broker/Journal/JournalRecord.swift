/// What one group of replicas, or one plain queue, writes down.
package struct JournalRecord: Hashable, Sendable {
  /// What a record does to its group when the journal is read.
  package enum Kind: Hashable, Sendable {
    /// The entry `index` of a log, behind which nothing stands that was there before.
    case entry(index: UInt64)
    /// A message that stands for itself; one with the same number is replaced.
    case message(number: UInt64)
    /// Entries or messages that are no longer needed: a log's end from some index on, if it is cut
    /// off, or messages that were acknowledged.
    case dropped(ClosedRange<UInt64>)
    /// What the group needs besides, a term and a vote for instance: the last one counts.
    case state
    /// What the entries up to an index came to: they are no longer needed. Those after it stay; if
    /// they do not follow on it, they have to be dropped in a record before this one.
    case snapshot(index: UInt64)
    /// The group is gone, with all it has written.
    case removal
  }

  /// Whose record it is.
  package var group: UInt32
  /// What it does.
  package var kind: Kind
  /// Eight bytes of the group's own beside the payload, an entry's term for instance, so that the
  /// payload can be what others share. Lost for what is dropped or removed.
  package var tag: UInt64
  /// Its contents, of which the journal knows nothing: less than 4 GiB.
  package var payload: [UInt8]

  /// A record of `group`.
  package init(group: UInt32, _ kind: Kind, tag: UInt64 = 0, payload: [UInt8] = []) {
    self.group = group
    self.kind = kind
    self.tag = tag
    self.payload = payload
  }
}

extension JournalRecord.Kind {
  /// The head of the frame of a record of this kind.
  func head(group: UInt32, tag: UInt64) -> JournalFrame.Head {
    let (code, index, tag): (UInt8, UInt64, UInt64) =
      switch self {
      case .entry(let index): (1, index, tag)
      case .message(let number): (2, number, tag)
      case .dropped(let numbers): (3, numbers.lowerBound, numbers.upperBound)
      case .state: (4, 0, tag)
      case .snapshot(let index): (5, index, tag)
      case .removal: (6, 0, 0)
      }
    return JournalFrame.Head(code: code, group: group, index: index, tag: tag)
  }

  /// The kind that a frame's head tells of; nil if there is none, as for the head of a batch.
  init?(_ head: JournalFrame.Head) {
    switch head.code {
    case 1: self = .entry(index: head.index)
    case 2: self = .message(number: head.index)
    case 3 where head.index <= head.tag: self = .dropped(head.index...head.tag)
    case 4: self = .state
    case 5: self = .snapshot(index: head.index)
    case 6: self = .removal
    default: return nil
    }
  }
}

/// What a group has in the journal.
package struct RecoveredGroup: Hashable, Sendable {
  /// A record that is still needed.
  package struct Record: Hashable, Sendable {
    /// The index or the number; 0 for a state.
    package var index: UInt64
    /// What the group gave beside the payload.
    package var tag: UInt64
    /// What was written.
    package var payload: [UInt8]

    /// The record with `index`.
    package init(index: UInt64, tag: UInt64 = 0, payload: [UInt8]) {
      self.index = index
      self.tag = tag
      self.payload = payload
    }
  }

  /// The group.
  package var group: UInt32
  /// Its last state.
  package var state: Record?
  /// Its last snapshot; the index is that up to which it stands for the entries.
  package var snapshot: Record?
  /// A log's entries after the snapshot, without gaps; or a plain queue's messages, in order.
  package var records: [Record] = []

  /// A group that has written nothing yet.
  package init(group: UInt32) {
    self.group = group
  }
}

/// What was found on a disk.
package struct RecoveredJournal: Sendable {
  /// The journal's number; nil if there was no journal.
  package internal(set) var identity: UInt64?
  /// The groups that have something, by number.
  package internal(set) var groups: [RecoveredGroup] = []
  /// Where the last whole record ends.
  package internal(set) var end = FilePlace()
  /// The bytes from the head of the last batch to the end.
  var lastBatch: [UInt8] = []
  /// Files whose beginning was never finished.
  var leftovers: [UInt32] = []
  /// Whether the last file ends with an incomplete write.
  var hasTornTail = false
  var ledger = JournalLedger()

  /// What is found where there is nothing.
  package init() {}
}

import Environment

/// Reads the files of a journal, one at a time in the order of their numbers.
///
///     var recovery = JournalRecovery()
///     for file in files { try recovery.read(file: file.number, file.bytes) }
///     let recovered = try recovery.finish()
package struct JournalRecovery: Sendable {
  private struct Found: Sendable {
    var place: RecordPlace
    var record: RecoveredGroup.Record
  }

  private var found = RecoveredJournal()
  private var files: [JournalLedger.File] = []
  /// By id.
  private var groups: [(id: UInt32, records: LiveRecords<Found>)] = []
  /// The head of the last batch.
  private var lastHead: BatchHead?

  /// Nothing is read yet.
  package init() {}

  /// Reads the next file, or what was added to the last one.
  package mutating func read(file: UInt32, _ bytes: [UInt8]) throws(JournalDamage) {
    let result = bytes.withUnsafeBytes { bytes in
      Result { () throws(JournalDamage) in try read(file: file, bytes) }
    }
    try result.get()
  }

  /// What there is, after the last file.
  package consuming func finish() throws(JournalDamage) -> RecoveredJournal {
    try checkOldestFile()
    found.groups = groups.compactMap { Self.contents(of: $0.records, group: $0.id) }
    found.ledger = JournalLedger(
      files: files, groups: groups.map { ($0.id, $0.records.map(\.place)) })
    return found
  }

  /// Throws if the files that were read need an earlier one.
  func checkOldestFile() throws(JournalDamage) {
    if let oldest = lastHead?.oldestFile, let first = files.first?.number, oldest < first {
      throw JournalDamage(place: FilePlace(file: oldest), reason: "the file is missing")
    }
  }

  /// What a record of this kind has left in a group so far, if it is still needed.
  func record(_ kind: JournalRecord.Kind, of group: UInt32) -> RecoveredGroup.Record? {
    groups.firstIndex { $0.id == group }.flatMap { groups[$0].records.element(of: kind)?.record }
  }

  /// The index of the group's last snapshot so far; 0 if it has none.
  func snapshotIndex(of group: UInt32) -> UInt64 {
    groups.firstIndex { $0.id == group }.flatMap { groups[$0].records.snapshot?.index } ?? 0
  }

  private mutating func read(
    file: UInt32, _ bytes: UnsafeRawBufferPointer
  ) throws(JournalDamage) {
    if files.last?.number == file { return try readRecords(from: found.end, bytes) }
    let start = FilePlace(file: file)
    guard let frame = JournalFrame(in: bytes, at: 0),
      let head = BatchHead(frame, in: bytes, at: start)
    else {
      try checkTail(bytes, at: start)
      return found.leftovers.append(file)
    }
    try checkOrder(head)
    found.identity = head.identity
    files.append(JournalLedger.File(number: file))
    try readRecords(from: start, bytes)
  }

  private mutating func readRecords(
    from start: FilePlace, _ bytes: UnsafeRawBufferPointer
  ) throws(JournalDamage) {
    var place = start
    while let frame = JournalFrame(in: bytes, at: place.offset) {
      if let head = BatchHead(frame, in: bytes, at: place) {
        lastHead = head
      } else if let kind = JournalRecord.Kind(frame.head) {
        apply(kind, frame, in: bytes, at: place)
        files[files.count - 1].size += frame.payload.upperBound - place.offset
      } else {
        throw JournalDamage(
          place: place, reason: "a record of unknown type \(frame.head.code)")
      }
      place.offset = frame.payload.upperBound
    }
    found.end = place
    found.hasTornTail = bytes[place.offset...].prefix(JournalFrame.headSize).contains { $0 != 0 }
    found.lastBatch = Array(bytes[(lastHead?.place.offset ?? 0)..<place.offset])
    try checkTail(bytes, at: place)
  }

  /// Whether what is bad from `place` on was never finished, or was durable once.
  private func checkTail(
    _ bytes: UnsafeRawBufferPointer, at place: FilePlace
  ) throws(JournalDamage) {
    guard BatchHead.isAny(after: place, in: bytes, of: found.identity) else { return }
    throw JournalDamage(place: place, reason: "a synced record is corrupt")
  }

  /// Whether a file follows on what was read before it.
  private func checkOrder(_ head: BatchHead) throws(JournalDamage) {
    if let identity = found.identity, identity != head.identity {
      throw JournalDamage(place: head.place, reason: "the file belongs to another journal")
    }
    if found.leftovers.contains(head.previous.file) {
      throw JournalDamage(
        place: FilePlace(file: head.previous.file),
        reason: "the header of a synced file is corrupt")
    }
    guard !files.isEmpty, found.end != head.previous else { return }
    let isHere = found.end.file == head.previous.file
    throw JournalDamage(
      place: isHere ? min(found.end, head.previous) : FilePlace(file: head.previous.file),
      reason: isHere ? "a synced record is corrupt" : "the file is missing")
  }
}

extension JournalRecovery {
  private mutating func apply(
    _ kind: JournalRecord.Kind, _ frame: JournalFrame, in bytes: UnsafeRawBufferPointer,
    at place: FilePlace
  ) {
    let id = frame.head.group
    let index = groups.firstPlace { $0.id < id }
    if index == groups.count || groups[index].id != id {
      groups.insert((id, LiveRecords()), at: index)
    }
    let size = JournalFrame.headSize + frame.payload.count
    let record = Found(
      place: RecordPlace(offset: place.offset, file: place.file, size: UInt32(size)),
      record: RecoveredGroup.Record(
        index: frame.head.index, tag: frame.head.tag, payload: Array(bytes[frame.payload])))
    groups[index].records.apply(kind, record) { _ in }
    if kind == .removal { groups.remove(at: index) }
  }

  func recovered(_ group: UInt32) -> RecoveredGroup? {
    groups.first { $0.id == group }.flatMap { Self.contents(of: $0.records, group: group) }
  }

  private static func contents(
    of records: LiveRecords<Found>, group: UInt32
  ) -> RecoveredGroup? {
    var found = RecoveredGroup(group: group)
    found.state = records.state?.record
    found.snapshot = records.snapshot?.element.record
    found.records = records.numbered.elements().map(\.element.record)
    let isEmpty = found.state == nil && found.snapshot == nil && found.records.isEmpty
    return isEmpty ? nil : found
  }
}

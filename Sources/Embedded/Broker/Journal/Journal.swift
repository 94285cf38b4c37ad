/// The log on disk that all groups and plain queues of a node share.
///
/// Records are collected while a sync runs; then all of them are written as one batch and synced
/// at once. So each batch proves that all before it is durable.
///
///     let mark = journal.append(record)
///     durable.hold(.confirm(number), until: mark)
///     journal.write(into: &actions)          // at the end of each turn of the event loop
///     journal.receive(.synced(file), into: &actions)
///     durable.release(upTo: journal.durable, into: &confirms)
package struct Journal: Sendable {
  struct Batch: Sendable {
    var place: FilePlace
    var bytes: [UInt8]
    var mark: JournalMark
    /// Files before this one are not needed once the batch is durable.
    var oldestFile: UInt32
    var beginsFile: Bool
  }

  /// The number that this journal got when it was made. A node that finds another one has lost its
  /// disk and must not vote.
  package let identity: UInt64
  /// What is durable; nil until the first sync.
  package private(set) var durable: JournalMark?
  /// Up to where the disk holds the journal. Others remember it: a node that comes back with
  /// `RecoveredJournal.end` before it has a disk that lost what it had synced, and must not vote.
  package private(set) var durableEnd = FilePlace()
  /// Whether the disk is full.
  package private(set) var isFull = false
  /// The mark of the last record taken.
  package private(set) var last = JournalMark.recovered

  let segmentSize: Int
  private let leftovers: [UInt32]
  var ledger: JournalLedger
  /// The batch that is being written and synced.
  private(set) var current: Batch?
  /// Whether it waits for space, with nothing under way.
  private var isHalted = false
  /// Files before this one can go. One is deleted at a time, so that after a loss of power none is
  /// missing in the middle.
  private var oldestNeeded: UInt32 = 0
  private(set) var isDeleting = false
  /// What is still to be copied of the oldest file, the last part first.
  var partsToCopy: [Range<Int>] = []
  var isReading = false
  /// Where the next batch goes, unless it begins a file.
  private var end: FilePlace
  private var mustBeginFile = true
  private var lastFile: UInt32
  /// The batch that is being collected, and where it goes.
  private var buffer: [UInt8] = []
  private var bufferPlace = FilePlace()
  /// The memory of the last batch, to be used again.
  private var spare: [UInt8] = []

  /// The journal that goes on where `recovered` ends. `identity` is for a new one, and drawn by
  /// chance; a file that has reached `segmentSize` bytes is followed by the next.
  package init(
    _ recovered: RecoveredJournal = RecoveredJournal(), identity: UInt64,
    segmentSize: Int = 64 << 20
  ) {
    self.identity = recovered.identity ?? identity
    self.segmentSize = segmentSize
    leftovers = recovered.leftovers
    ledger = recovered.ledger
    end = recovered.end
    lastFile = max(recovered.end.file, recovered.leftovers.last ?? 0)
    guard !recovered.lastBatch.isEmpty else { return }
    let start = FilePlace(file: end.file, offset: end.offset - recovered.lastBatch.count)
    // It may have lost records that set files free, so no file goes before the next batch.
    current = Batch(
      place: start, bytes: recovered.lastBatch, mark: .recovered, oldestFile: 0, beginsFile: false)
  }

  /// How many bytes of records the files have, and how many of them are needed.
  package var usage: (size: Int, live: Int) { (ledger.size, ledger.live) }

  /// Begins: until the first sync not even what was recovered may be called durable. The last batch
  /// may be in the system's memory only, and is written once more.
  package mutating func open(into actions: inout [JournalAction]) {
    actions += leftovers.map { .delete($0) }
    if let current { write(current, into: &actions) } else { durable = .recovered }
  }

  /// Takes a record, to be written with the next batch.
  package mutating func append(_ record: JournalRecord) -> JournalMark {
    let head = record.kind.head(group: record.group, tag: record.tag)
    record.payload.withUnsafeBytes { append(record.kind, head, payload: $0) }
    last.count += 1
    return last
  }

  /// Writes what was collected, unless a sync is running: then it follows by itself.
  package mutating func write(into actions: inout [JournalAction]) {
    guard current == nil, !buffer.isEmpty else { return }
    let beginsFile = bufferPlace.offset == 0
    let oldestFile = ledger.oldestNeeded ?? bufferPlace.file
    let head = BatchHead(
      identity: identity, place: bufferPlace, previous: beginsFile ? end : FilePlace(),
      oldestFile: oldestFile)
    buffer.replaceSubrange(..<BatchHead.size, with: head.bytes)
    let batch = Batch(
      place: bufferPlace, bytes: buffer, mark: last, oldestFile: oldestFile,
      beginsFile: beginsFile)
    end = FilePlace(file: bufferPlace.file, offset: bufferPlace.offset + buffer.count)
    buffer = spare
    spare = []
    current = batch
    write(batch, into: &actions)
  }

  /// Writes an empty batch, as proof that the last one was synced. For an orderly end: without it
  /// damage to the last batch looks like one that was never finished.
  package mutating func seal(into actions: inout [JournalAction]) {
    if buffer.isEmpty { beginBatch() }
    write(into: &actions)
  }

  /// Hears what became of its actions.
  package mutating func receive(_ event: JournalEvent, into actions: inout [JournalAction]) {
    switch event {
    case .synced: finishSync(&actions)
    case .noSpace:
      guard current != nil else { return }
      if !isFull { actions.append(.stopWriters) }
      isFull = true
      isHalted = true
    case .retry: tryAgain(&actions)
    case .read(let place, let bytes): copyRecords(from: place, bytes, into: &actions)
    case .deleted(let file):
      guard isDeleting, ledger.files.first?.number == file else { return }
      ledger.removeOldestFile()
      partsToCopy = []
      isDeleting = false
      deleteNext(&actions)
      readNext(into: &actions)
      tryAgain(&actions)
    }
  }
}

extension Journal {
  /// Puts a record behind those that are collected.
  mutating func append(
    _ kind: JournalRecord.Kind, _ head: JournalFrame.Head, payload: UnsafeRawBufferPointer
  ) {
    if buffer.isEmpty { beginBatch() }
    let offset = bufferPlace.offset + buffer.count
    let size = JournalFrame.append(head, payload: payload, to: &buffer)
    ledger.grow(by: size)
    ledger.note(
      kind, of: head.group,
      at: RecordPlace(offset: offset, file: bufferPlace.file, size: UInt32(size)))
  }

  private mutating func beginBatch() {
    if mustBeginFile || end.offset >= segmentSize {
      mustBeginFile = false
      lastFile += 1
      bufferPlace = FilePlace(file: lastFile, offset: 0)
      ledger.beginFile(lastFile)
    } else {
      bufferPlace = end
    }
    // The head is made when the batch is written.
    buffer.append(contentsOf: repeatElement(0, count: BatchHead.size))
  }

  private func write(_ batch: Batch, into actions: inout [JournalAction]) {
    if batch.beginsFile { actions.append(.create(batch.place.file)) }
    actions.append(.write(batch.place, batch.bytes))
    actions.append(.sync(batch.place.file))
  }

  private mutating func finishSync(_ actions: inout [JournalAction]) {
    guard !isHalted, let batch = current.take() else { return }
    durable = batch.mark
    durableEnd = FilePlace(
      file: batch.place.file, offset: batch.place.offset + batch.bytes.count)
    oldestNeeded = batch.oldestFile
    spare = batch.bytes
    spare.removeAll(keepingCapacity: true)
    if isFull { actions.append(.resumeWriters) }
    isFull = false
    deleteNext(&actions)
    readNext(into: &actions)
    write(into: &actions)
  }

  private mutating func tryAgain(_ actions: inout [JournalAction]) {
    guard isHalted, let current else { return }
    isHalted = false
    write(current, into: &actions)
  }

  private mutating func deleteNext(_ actions: inout [JournalAction]) {
    guard !isDeleting, let oldest = ledger.files.first, oldest.number < oldestNeeded else { return }
    isDeleting = true
    actions.append(.delete(oldest.number))
  }
}

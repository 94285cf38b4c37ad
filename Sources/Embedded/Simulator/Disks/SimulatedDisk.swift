import Broker
import Environment

/// The disk under one node's journal: what was written, and how much of it a loss of power spares.
///
/// A process that dies loses nothing: the system still has what it wrote. A loss of power leaves
/// what was synced, and of the rest whatever the seed says: nothing, a part in any order, a torn
/// write. Names of files behave like their contents.
struct SimulatedDisk {
  /// A file as far as it is on the disk.
  struct File: Equatable {
    var number: UInt32
    var bytes: [UInt8] = []
  }

  fileprivate enum Change {
    case created(UInt32)
    case written(FilePlace, [UInt8])
    case deleted(UInt32)

    /// The file whose contents it changes; nil if it changes names.
    var written: UInt32? {
      if case .written(let place, _) = self { place.file } else { nil }
    }
  }

  /// What is on the disk, by number.
  private(set) var synced: [File] = []
  /// What only the system has, in the order in which it came.
  private var pending: [(number: Int, change: Change)] = []
  private var changes = 0
  /// What a loss of power would spare at least, as of the last `readLogs`.
  private(set) var logs = LogsOnDisk()
  /// Up to where that has read.
  private var logsEnd = FilePlace()

  /// All that was written, whether synced or not: what a process reads.
  var files: [File] {
    pending.reduce(into: synced) { files, pending in files.apply(pending.change) }
  }

  var hasUnsyncedData: Bool { !pending.isEmpty }

  private var unsyncedBytes: Int {
    pending.reduce(0) { sum, one in
      guard case .written(_, let bytes) = one.change else { return sum }
      return sum + bytes.count
    }
  }

  /// The size of a file, unsynced writes included.
  func size(of file: UInt32) -> Int { files.first { $0.number == file }?.bytes.count ?? 0 }

  mutating func create(_ file: UInt32) { add(.created(file)) }
  mutating func write(_ bytes: [UInt8], at place: FilePlace) { add(.written(place, bytes)) }
  mutating func delete(_ file: UInt32) { add(.deleted(file)) }

  private mutating func add(_ change: Change) {
    changes += 1
    pending.append((changes, change))
  }

  /// A sync begins; what it covers is fixed now. The number is for `finishSync`.
  func beginSync() -> Int { changes }

  /// A sync is done: the contents of a file, if one is named, and all names, as they were when it
  /// began, stay whatever happens.
  mutating func finishSync(_ number: Int, of file: UInt32?) {
    let before = pending
    pending = []
    for one in before {
      let written = one.change.written
      if one.number <= number, written == nil || written == file {
        keep(one.change)
      } else {
        pending.append(one)
      }
    }
  }

  mutating func syncAll() {
    for one in pending { keep(one.change) }
    pending = []
  }

  private mutating func keep(_ change: Change) {
    synced.apply(change)
    switch change {
    case .written(let place, _) where place >= logsEnd: break
    case .created(let file) where file > logsEnd.file: break
    default: (logs, logsEnd) = (LogsOnDisk(), FilePlace())
    }
  }

  /// Brings `logs` up to date; it begins anew only if something was changed that it has read.
  mutating func readLogs() throws(JournalDamage) {
    let last = synced.lastIndex { !$0.bytes.isEmpty }
    for (place, file) in synced.enumerated() where !file.bytes.isEmpty {
      let end = FilePlace(file: file.number, offset: file.bytes.count)
      if end <= logsEnd { continue }
      logsEnd = end
      try logs.read(file: file.number, file.bytes, isLast: place == last)
    }
  }

  /// So many bytes at a place; fewer if the file has no more.
  func read(_ count: Int, at place: FilePlace) -> [UInt8] {
    guard let file = files.first(where: { $0.number == place.file }) else { return [] }
    return Array(file.bytes.dropFirst(place.offset).prefix(count))
  }

  /// Loses everything that was not synced, and returns how many bytes that is.
  mutating func dropUnsynced() -> Int {
    defer { pending = [] }
    return unsyncedBytes
  }

  /// Loses a random part of what was not synced, and returns how many bytes that is.
  @discardableResult
  mutating func losePower(_ generator: inout SeededGenerator) -> Int {
    var dropped = unsyncedBytes
    let spares = generator.draw(below: 4)
    for pending in pending {
      let isSpared = spares == 0 ? false : spares == 1 ? true : generator.draw(below: 2) == 0
      guard isSpared else { continue }
      if case .written(let place, let bytes) = pending.change, generator.draw(below: 4) == 0 {
        let kept = Array(bytes.prefix(generator.index(of: bytes.count + 1)))
        keep(.written(place, kept))
        dropped -= kept.count
      } else {
        keep(pending.change)
        if case .written(_, let bytes) = pending.change { dropped -= bytes.count }
      }
    }
    pending = []
    return dropped
  }
}

extension [SimulatedDisk.File] {
  fileprivate mutating func apply(_ change: SimulatedDisk.Change) {
    switch change {
    case .created(let number):
      removeAll { $0.number == number }
      let place = firstIndex { $0.number > number } ?? count
      insert(SimulatedDisk.File(number: number), at: place)
    case .written(let place, let bytes):
      // A file whose name was lost has no place for contents.
      guard let index = firstIndex(where: { $0.number == place.file }) else { return }
      self[index].write(bytes, at: place.offset)
    case .deleted(let number): removeAll { $0.number == number }
    }
  }
}

extension SimulatedDisk.File {
  /// A gap before `offset` reads as zeros.
  fileprivate mutating func write(_ new: [UInt8], at offset: Int) {
    if offset > bytes.count { bytes += repeatElement(0, count: offset - bytes.count) }
    let end = min(bytes.count, offset + new.count)
    bytes.replaceSubrange(offset..<end, with: new)
  }
}

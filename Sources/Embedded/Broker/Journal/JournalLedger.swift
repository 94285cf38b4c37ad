import Environment

/// Where a record that is needed lies in the journal: 16 bytes for each.
struct RecordPlace: Hashable, Sendable {
  /// A batch is never split, so with several large snapshots a file can pass 4 GiB.
  var offset: Int
  var file: UInt32
  /// The length of its frame.
  var size: UInt32

  var range: Range<Int> { offset..<offset + Int(size) }
}

/// Which records are needed, and so which files.
struct JournalLedger: Sendable {
  /// A file, and how much of it is needed.
  struct File: Sendable {
    let number: UInt32
    /// The bytes of all its records, and of those that are needed. Heads of batches do not count:
    /// a file with nothing but needed records is full, and copying it would gain nothing.
    var size = 0
    var live = 0
  }

  /// The files, the oldest first.
  private(set) var files: [File] = []
  /// By id.
  private var groups: [(id: UInt32, records: LiveRecords<RecordPlace>)] = []

  /// Gaps below this are read together with the records on both sides.
  private static let smallGap = 4096
  /// How much is read at once, unless a record is longer.
  private static let mostRead = 1 << 20

  init() {}

  /// What recovery found in some files.
  init(files: [File], groups: [(id: UInt32, records: LiveRecords<RecordPlace>)]) {
    self.files = files
    self.groups = groups
    for group in groups {
      for place in group.records.all { self.files.add(Int(place.size), toFile: place.file) }
    }
  }

  /// The oldest file that anybody needs.
  var oldestNeeded: UInt32? { files.first { $0.live > 0 }?.number }
  /// The bytes that are needed, of all files.
  var live: Int { files.reduce(0) { $0 + $1.live } }
  /// The bytes of all files.
  var size: Int { files.reduce(0) { $0 + $1.size } }

  mutating func beginFile(_ number: UInt32) { files.append(File(number: number)) }
  mutating func grow(by size: Int) { files[files.count - 1].size += size }
  mutating func removeOldestFile() { files.removeFirst() }

  mutating func note(_ kind: JournalRecord.Kind, of id: UInt32, at place: RecordPlace) {
    let index = groups.firstPlace { $0.id < id }
    let isKnown = index < groups.count && groups[index].id == id
    if !isKnown {
      if kind == .removal { return }
      groups.insert((id, LiveRecords()), at: index)
    }
    groups[index].records.apply(kind, place) { files.add(-Int($0.size), toFile: $0.file) }
    switch kind {
    case .removal: groups.remove(at: index)
    case .dropped: break
    default: files.add(Int(place.size), toFile: place.file)
    }
  }

  /// Whether a record is still needed where it lies.
  func needs(_ kind: JournalRecord.Kind, of id: UInt32, at place: RecordPlace) -> Bool {
    let index = groups.firstPlace { $0.id < id }
    guard index < groups.count, groups[index].id == id else { return false }
    return groups[index].records.element(of: kind) == place
  }

  /// The parts of a file in which needed records lie, each beginning and ending with one.
  func neededParts(ofFile file: UInt32) -> [Range<Int>] {
    let ranges = groups.flatMap { $0.records.all }.filter { $0.file == file }.map(\.range)
    var parts: [Range<Int>] = []
    for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) {
      if let last = parts.last, range.lowerBound - last.upperBound < Self.smallGap,
        range.upperBound - last.lowerBound <= Self.mostRead
      {
        parts[parts.count - 1] = last.lowerBound..<range.upperBound
      } else {
        parts.append(range)
      }
    }
    return parts
  }
}

extension [JournalLedger.File] {
  fileprivate mutating func add(_ bytes: Int, toFile number: UInt32) {
    if let last = indices.last, self[last].number == number {
      self[last].live += bytes
    } else {
      self[firstPlace { $0.number < number }].live += bytes
    }
  }
}

import Environment

/// What is needed to take one file back to its last sync.
///
/// Invariant: a byte below `durableSize` is either in a saved sector or unchanged in the file.
/// Appended data therefore needs no copy.
struct UndoLog {
  /// What a power loss does to the file: set its size, then write the sectors.
  struct Rollback {
    var size: Int
    var sectors: [Int]
    /// Saved bytes at and after this offset are not restored.
    var end: Int
  }

  static let sectorSize = 512
  /// An estimate of the memory that a saved sector takes besides its bytes.
  private static let overhead = 64

  let durableSize: Int
  /// The smallest size since the last sync.
  private var lowestSize: Int
  /// The synced content by sector number; empty for a sector of zeros.
  private var saved: [Int: [UInt8]] = [:]
  private(set) var memory = 0

  init(durableSize: Int) {
    self.durableSize = durableSize
    lowestSize = durableSize
  }

  /// The sectors that hold synced bytes of `range`.
  func sectors(in range: Range<Int>) -> Range<Int> {
    let end = min(range.upperBound, durableSize)
    guard range.lowerBound < end else { return 0..<0 }
    return range.lowerBound / Self.sectorSize..<(end - 1) / Self.sectorSize + 1
  }

  /// The most memory that saving `range` can take.
  func cost(ofSaving range: Range<Int>) -> Int {
    sectors(in: range).count * (Self.sectorSize + Self.overhead)
  }

  /// Saves the synced content of `range`, which is about to change.
  mutating func save(
    _ range: Range<Int>, reading read: (Range<Int>) throws(Errno) -> [UInt8]
  ) throws(Errno) {
    let all = sectors(in: range)
    let batch = 256
    for first in stride(from: all.lowerBound, to: all.upperBound, by: batch) {
      let missing = (first..<min(first + batch, all.upperBound)).filter { saved[$0] == nil }
      guard let low = missing.first, let high = missing.last else { continue }
      let start = low * Self.sectorSize
      let bytes = try read(start..<min((high + 1) * Self.sectorSize, durableSize))
      for sector in missing {
        let content = Array(
          bytes.dropFirst(sector * Self.sectorSize - start).prefix(Self.sectorSize))
        let kept = content == Self.zeros ? [] : content
        saved[sector] = kept
        memory += kept.count + Self.overhead
      }
    }
  }

  mutating func noteTruncation(to size: Int) { lowestSize = min(lowestSize, size) }

  /// The synced bytes of a saved sector that lie before `end`.
  func content(of sector: Int, before end: Int) -> ArraySlice<UInt8> {
    let bytes = saved[sector] ?? []
    return (bytes.isEmpty ? Self.zeros : bytes).prefix(end - sector * Self.sectorSize)
  }

  /// Undoes every unsynced change.
  var drop: Rollback { Rollback(size: durableSize, sectors: saved.keys.sorted(), end: durableSize) }

  /// Undoes a random part of the unsynced changes to a file of `size` bytes. As on ext4 with
  /// data=ordered, overwritten sectors survive independently and appended data as a prefix.
  func tear(size: Int, using random: inout SeededGenerator) -> Rollback {
    // Nothing that follows a truncation can survive without it.
    if lowestSize < durableSize, random.index(of: 2) == 0 { return drop }
    let first = lowestSize / Self.sectorSize
    let last = (size + Self.sectorSize - 1) / Self.sectorSize
    let boundary = (first + random.index(of: last - first + 1)) * Self.sectorSize
    let newSize = min(max(boundary, lowestSize), size)
    // A sector whose appended part survives was written as a whole.
    let end = newSize > lowestSize ? first * Self.sectorSize : lowestSize
    let lost = saved.keys.sorted().filter { $0 * Self.sectorSize < end && random.index(of: 2) == 0 }
    return Rollback(size: newSize, sectors: lost, end: end)
  }

  private static let zeros = [UInt8](repeating: 0, count: sectorSize)
}

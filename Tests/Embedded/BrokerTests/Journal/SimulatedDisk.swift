import Broker
import Environment

/// A disk that keeps what was synced, and of the rest whatever chance decides.
struct SimulatedDisk {
  private struct File {
    var number: UInt32
    /// What the system shows, and what surely is on the disk.
    var visible: [UInt8] = []
    var durable: [UInt8] = []
    var isDurable = false
    var isDeleted = false
    var writes: [Range<Int>] = []
    /// What a sync claimed to have written, and never does.
    var lost: [Range<Int>] = []
  }

  private var files: [File] = []
  /// Makes `perform` write only half of each batch and answer syncs with `noSpace`.
  var isFull = false

  /// The files as a process finds them.
  var contents: [(file: UInt32, bytes: [UInt8])] {
    files.filter { !$0.isDeleted }.map { ($0.number, $0.visible) }
  }

  var size: Int { contents.reduce(0) { $0 + $1.bytes.count } }

  func contains(_ bytes: [UInt8]) -> Bool {
    contents.contains { file in
      file.bytes.indices.contains { file.bytes[$0...].starts(with: bytes) }
    }
  }

  /// Starts a journal action and returns its completion event, if it has one. The caller calls
  /// `sync` when it delivers a `synced` event.
  mutating func perform(_ action: JournalAction) -> JournalEvent? {
    switch action {
    case .create(let number):
      files.removeAll { $0.number == number }
      create(number)
    case .write(let place, let bytes):
      write(place, bytes.prefix(isFull ? bytes.count / 2 : bytes.count))
    case .sync(let number): return isFull ? .noSpace(number) : .synced(number)
    case .read(let place, let count): return .read(place, read(place, count: count))
    case .delete(let number):
      files.removeAll { $0.number == number }
      return .deleted(number)
    case .stopWriters, .resumeWriters, .stop: break
    }
    return nil
  }

  mutating func create(_ number: UInt32) {
    if let file = files.firstIndex(where: { $0.number == number }) {
      files[file].visible = []
      files[file].writes = []
    } else {
      files.append(File(number: number))
      files.sort { $0.number < $1.number }
    }
  }

  mutating func write(_ place: FilePlace, _ bytes: some Collection<UInt8>) {
    guard let file = files.firstIndex(where: { $0.number == place.file }) else { return }
    let range = place.offset..<place.offset + bytes.count
    let missing = range.upperBound - files[file].visible.count
    files[file].visible += [UInt8](repeating: 0, count: max(0, missing))
    files[file].visible.replaceSubrange(range, with: bytes)
    files[file].writes.append(range)
  }

  func read(_ place: FilePlace, count: Int) -> [UInt8] {
    guard let file = files.first(where: { $0.number == place.file }) else { return [] }
    return Array(file.visible.dropFirst(place.offset).prefix(count))
  }

  mutating func sync(_ number: UInt32, isLie: Bool = false) {
    guard let file = files.firstIndex(where: { $0.number == number }) else { return }
    if isLie {
      files[file].lost += files[file].writes
    } else {
      files[file].durable = Self.withoutLost(files[file])
    }
    files[file].writes = []
    if !isLie { syncNames() }
  }

  private static func withoutLost(_ file: File) -> [UInt8] {
    var bytes = file.visible
    for range in file.lost {
      for offset in range where offset < bytes.count {
        bytes[offset] = offset < file.durable.count ? file.durable[offset] : 0
      }
    }
    return bytes
  }

  mutating func delete(_ number: UInt32) {
    for file in files.indices where files[file].number == number { files[file].isDeleted = true }
  }

  /// What is deleted stays away, and what is there stays, though maybe empty.
  mutating func syncNames() {
    files.removeAll(where: \.isDeleted)
    for file in files.indices { files[file].isDurable = true }
  }

  mutating func flipBit(_ bit: Int, at place: FilePlace) {
    for file in files.indices where files[file].number == place.file {
      files[file].visible[place.offset] ^= 1 << UInt8(bit)
    }
  }

  /// A power loss that keeps the synced length of each file plus at most `torn` bytes.
  mutating func crash(keeping torn: Int) {
    files.removeAll { !$0.isDurable }
    for file in files.indices {
      let kept = files[file].durable.count + torn
      files[file].visible = Array(files[file].visible.prefix(kept))
      files[file].writes = []
    }
  }

  /// The disk after a loss of power.
  func afterPowerLoss(_ generator: inout SeededGenerator) -> SimulatedDisk {
    var disk = SimulatedDisk()
    for file in files {
      if file.isDeleted || !file.isDurable, generator.chance(Ratio(1, in: 2)) { continue }
      let bytes = Self.survivors(of: file, &generator)
      disk.files.append(
        File(number: file.number, visible: bytes, durable: bytes, isDurable: true))
    }
    return disk
  }

  /// Pieces of what was not synced are there or not, in any combination.
  private static func survivors(of file: File, _ generator: inout SeededGenerator) -> [UInt8] {
    var bytes = file.durable
    let piece = 1 + generator.index(of: 200)
    let ratio = Ratio(generator.draw(below: 5), in: 4 + generator.draw(below: 2))
    for write in file.writes {
      for start in stride(from: write.lowerBound, to: write.upperBound, by: piece) {
        guard generator.chance(ratio) else { continue }
        let end = min(start + piece, write.upperBound)
        bytes += [UInt8](repeating: 0, count: max(0, end - bytes.count))
        bytes.replaceSubrange(start..<end, with: file.visible[start..<end])
      }
    }
    return bytes
  }
}

extension SimulatedDisk {
  /// What a node that starts on this disk finds.
  func recover() throws(JournalDamage) -> RecoveredJournal {
    var recovery = JournalRecovery()
    for (file, bytes) in contents { try recovery.read(file: file, bytes) }
    return try recovery.finish()
  }
}

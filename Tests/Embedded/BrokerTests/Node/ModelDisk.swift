import Broker

/// Files of one node. A crash leaves what was synced, and nothing else.
struct ModelDisk {
  private struct File {
    var number: UInt32
    var bytes: [UInt8] = []
    /// How much of it a crash leaves; nil for not even the name.
    var synced: Int?
  }

  private var files: [File] = []
  /// How many bytes were synced.
  private(set) var syncedBytes = 0
  /// Whether there is no room for what is written.
  var isFull = false

  /// How many bytes there are.
  var size: Int { files.reduce(0) { $0 + $1.bytes.count } }

  /// Whether a file has these bytes in a row.
  func contains(_ bytes: [UInt8]) -> Bool {
    files.contains { file in
      file.bytes.indices.contains { file.bytes[$0...].starts(with: bytes) }
    }
  }

  /// Does what the journal wants; gives back what happens when it is done, if anything does.
  mutating func perform(_ action: JournalAction) -> JournalEvent? {
    switch action {
    case .create(let number):
      files.removeAll { $0.number == number }
      files.append(File(number: number))
    case .write(let place, let bytes):
      guard let file = files.firstIndex(where: { $0.number == place.file }) else { return nil }
      files[file].bytes.removeLast(max(0, files[file].bytes.count - place.offset))
      // Some of it still finds room.
      files[file].bytes += isFull ? bytes.prefix(bytes.count / 2) : bytes[...]
    case .sync(let number): return isFull ? .noSpace(number) : .synced(number)
    case .read(let place, let count):
      let bytes = files.first { $0.number == place.file }?.bytes ?? []
      return .read(place, Array(bytes.dropFirst(place.offset).prefix(count)))
    case .delete(let number):
      files.removeAll { $0.number == number }
      return .deleted(number)
    case .stopWriters, .resumeWriters, .stop: break
    }
    return nil
  }

  /// A sync is done. Nothing is written while one runs, so it covers all of the file.
  mutating func finishSync(_ number: UInt32) {
    guard let file = files.firstIndex(where: { $0.number == number }) else { return }
    syncedBytes += files[file].bytes.count - (files[file].synced ?? 0)
    files[file].synced = files[file].bytes.count
  }

  /// Power is lost: what was not synced is gone, or a part of it that was torn off.
  mutating func crash(keeping torn: Int = 0) {
    files.removeAll { $0.synced == nil }
    for file in files.indices {
      let kept = (files[file].synced ?? 0) + torn
      files[file].bytes.removeLast(max(0, files[file].bytes.count - kept))
    }
  }

  /// What the next start finds.
  func recover() throws -> RecoveredJournal {
    var recovery = JournalRecovery()
    for file in files.sorted(by: { $0.number < $1.number }) {
      try recovery.read(file: file.number, file.bytes)
    }
    return try recovery.finish()
  }
}

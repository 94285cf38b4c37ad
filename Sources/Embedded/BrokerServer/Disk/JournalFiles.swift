import Broker
import Environment
import Glibc
import Hosts

/// Does what the journal wants done with its files, one thing after the other.
///
/// A write that finds no space is told at the sync that follows it; what else fails, ends the node:
/// what the disk holds then is unknown.
struct JournalFiles: ~Copyable {
  private let directory: DataDirectory
  private var open: [UInt32: Int32] = [:]
  /// Whether names may have changed since the directory was synced. An earlier process may have
  /// been killed between creating a file and syncing its name.
  private var hasNewNames = true
  /// Whether something found no space since the last sync.
  private var isFull = false
  private let skipsSyncs: Bool

  init(in directory: DataDirectory, planted: PlantedBugs = []) {
    self.directory = directory
    skipsSyncs = planted.contains(.confirmBeforeSync)
  }

  deinit {
    for file in open.values { close(file) }
  }

  /// Carries one action out; returns what there is to tell.
  mutating func perform(_ action: JournalAction) throws(SystemFailure) -> JournalEvent? {
    switch action {
    case .create(let number): try create(number)
    case .write(let place, let bytes): try write(bytes, at: place)
    case .sync(let number): return try sync(number)
    case .read(let place, let count):
      guard let bytes = readWhole(try file(place.file), from: place.offset, count: count) else {
        throw directory.failure("read", place.file)
      }
      return .read(place, bytes)
    case .delete(let number):
      try delete(number)
      return .deleted(number)
    case .stop(let damage): throw directory.damage(damage)
    case .stopWriters, .resumeWriters: break
    }
    return nil
  }

  private mutating func file(_ number: UInt32) throws(SystemFailure) -> Int32 {
    if let file = open[number] { return file }
    let file = Glibc.open(directory.file(number), O_RDWR | O_CLOEXEC)
    guard file >= 0 else { throw directory.failure("open", number) }
    open[number] = file
    return file
  }

  private mutating func create(_ number: UInt32) throws(SystemFailure) {
    if let old = open.removeValue(forKey: number) { close(old) }
    hasNewNames = true
    let file = Glibc.open(
      directory.file(number), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    if file >= 0 { open[number] = file } else { try noteNoSpace("create", number) }
  }

  private mutating func write(_ bytes: [UInt8], at place: FilePlace) throws(SystemFailure) {
    if isFull { return }
    let file = try file(place.file)
    var done = 0
    while done < bytes.count {
      let count = bytes.withUnsafeBytes {
        pwrite(
          file, $0.baseAddress.map { $0 + done }, bytes.count - done, off_t(place.offset + done))
      }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { return try noteNoSpace("write to", place.file) }
      done += count
    }
  }

  private mutating func sync(_ number: UInt32) throws(SystemFailure) -> JournalEvent {
    // M2: writing the data back is left to the kernel.
    if !isFull, !skipsSyncs, fdatasync(try file(number)) != 0 { try noteNoSpace("sync", number) }
    if !isFull, hasNewNames {
      if fsync(directory.descriptor) == 0 {
        hasNewNames = false
      } else {
        try noteNoSpace("sync the directory entry of", number)
      }
    }
    defer { isFull = false }
    return isFull ? .noSpace(number) : .synced(number)
  }

  private mutating func delete(_ number: UInt32) throws(SystemFailure) {
    if let file = open.removeValue(forKey: number) { close(file) }
    guard unlink(directory.file(number)) == 0 || errno == ENOENT,
      fsync(directory.descriptor) == 0
    else { throw directory.failure("remove", number) }
    hasNewNames = false
  }

  private mutating func noteNoSpace(
    _ what: String, _ number: UInt32
  ) throws(SystemFailure) {
    guard errno == ENOSPC || errno == EDQUOT else { throw directory.failure(what, number) }
    isFull = true
  }
}

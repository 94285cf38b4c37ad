import CFuse
import CLinux
import Environment
import Glibc

/// A regular file of the underlying directory, with the undo log of its unsynced changes.
struct TrackedFile {
  /// A change to the content or the size.
  enum Change {
    case write(UnsafeRawBufferPointer, offset: Int)
    case truncate(size: Int)
    case allocate(Range<Int>, keepsSize: Bool, zeroes: Bool, mode: Int32)

    /// The bytes whose content it may replace or remove.
    var replaced: Range<Int> {
      switch self {
      case .write(let bytes, let offset): offset..<offset + bytes.count
      case .truncate(let size): size..<Int.max
      case .allocate(let range, _, let zeroes, _): zeroes ? range : 0..<0
      }
    }
  }

  let descriptor: Int32
  private(set) var size: Int
  /// Nil if everything is durable.
  private var undo: UndoLog?

  /// Opens the file for all its users, whatever its mode: the kernel has checked their access.
  init(path: String) throws(Errno) {
    var status = stat()
    try checked(stat(path, &status))
    var opened = open(path, O_RDWR | O_CLOEXEC)
    if opened < 0, errno == EACCES, chmod(path, 0o600) == 0 {
      opened = open(path, O_RDWR | O_CLOEXEC)
      chmod(path, status.st_mode & 0o7777)
    }
    descriptor = try checked(opened >= 0 ? opened : open(path, O_RDONLY | O_CLOEXEC))
    size = status.st_size
  }

  var isSynced: Bool { undo == nil }
  var undoMemory: Int { undo?.memory ?? 0 }

  mutating func sync() { undo = nil }

  /// Applies a change and returns the bytes written. If its undo data might take more than
  /// `budget` bytes, the file is made durable instead.
  mutating func apply(_ change: Change, budget: Int) throws(Errno) -> Int {
    var log = undo.take() ?? UndoLog(durableSize: size)
    var keepsLog = true
    defer { if keepsLog { undo = log } }
    let fits = log.cost(ofSaving: change.replaced) <= max(0, budget)
    if fits { try log.save(change.replaced, reading: read) }
    var written = 0
    switch change {
    case .write(let bytes, let offset):
      written = try checked(pwrite(descriptor, bytes.baseAddress, bytes.count, offset))
      size = max(size, offset + written)
    case .truncate(let newSize):
      try checked(ftruncate(descriptor, newSize))
      size = newSize
      log.noteTruncation(to: newSize)
    case .allocate(let range, let keepsSize, _, let mode):
      try checked(stoat_allocate(descriptor, mode, range.lowerBound, range.count))
      if !keepsSize { size = max(size, range.upperBound) }
    }
    keepsLog = fits
    return written
  }

  /// Drops the unsynced changes, or with a generator some of them. Returns the bytes removed or
  /// restored.
  mutating func losePower(tearingWith random: inout SeededGenerator?) throws(Errno) -> Int {
    guard let log = undo else { return 0 }
    var rollback = log.drop
    if var generator = random {
      rollback = log.tear(size: size, using: &generator)
      random = generator
    }
    var dropped = max(0, size - rollback.size)
    try checked(ftruncate(descriptor, rollback.size))
    size = rollback.size
    for sector in rollback.sectors {
      let content = log.content(of: sector, before: rollback.end)
      let count = content.withUnsafeBytes {
        pwrite(descriptor, $0.baseAddress, $0.count, sector * UndoLog.sectorSize)
      }
      guard try checked(count) == content.count else { throw Errno(ENOSPC) }
      dropped += count
    }
    undo = nil
    return dropped
  }

  private func read(_ range: Range<Int>) throws(Errno) -> [UInt8] {
    var bytes = [UInt8](repeating: 0, count: range.count)
    try checked(pread(descriptor, &bytes, range.count, range.lowerBound))
    return bytes
  }
}

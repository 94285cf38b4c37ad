import CFuse
import Environment
import Glibc

/// The number by which the kernel refers to an inode of the mount.
typealias InodeID = UInt64

/// The inodes that the kernel knows or that have unsynced data. Files are tracked by inode, so
/// descriptors, names and renames make no difference to what is durable.
struct InodeTable {
  private struct Key: Hashable {
    let device: dev_t
    let inode: ino_t
  }

  private struct Inode {
    let key: Key?
    /// An O_PATH descriptor; it also keeps the underlying inode number from being reused.
    let handle: Int32
    var lookups: UInt64 = 0
    var file: TrackedFile?
  }

  static let root: InodeID = 1
  private static let undoMemoryLimit = 128 << 20
  /// Each file that is kept only for its undo log holds two descriptors.
  private static let unsyncedFileLimit = 4096

  private var inodes: [InodeID: Inode]
  private var ids: [Key: InodeID] = [:]
  private var lastID = root
  private var undoMemory = 0
  private(set) var unsynced: Set<InodeID> = []
  private(set) var writebacks = 0

  init(root handle: Int32) { inodes = [Self.root: Inode(key: nil, handle: handle)] }

  func handle(of id: InodeID) throws(Errno) -> Int32 {
    guard let handle = inodes[id]?.handle else { throw Errno(ESTALE) }
    return handle
  }

  /// A path to the inode that works after a rename or an unlink, and bypasses the mount.
  func path(of id: InodeID) throws(Errno) -> String { "/proc/self/fd/\(try handle(of: id))" }

  func attributes(of id: InodeID) throws(Errno) -> stat {
    var status = stat()
    try checked(fstat(try handle(of: id), &status))
    return status
  }

  /// Finds a directory entry and counts one reference by the kernel.
  mutating func lookUp(
    _ name: UnsafePointer<CChar>, in parent: InodeID
  ) throws(Errno) -> (id: InodeID, attributes: stat) {
    let flags = __O_PATH | O_NOFOLLOW | O_CLOEXEC
    let opened = try checked(openat(try handle(of: parent), name, flags))
    var status = stat()
    guard fstat(opened, &status) == 0 else {
      defer { close(opened) }
      throw Errno(errno)
    }
    let key = Key(device: status.st_dev, inode: status.st_ino)
    if let id = ids[key] {
      close(opened)
      inodes[id]?.lookups += 1
      return (id, status)
    }
    lastID += 1
    ids[key] = lastID
    inodes[lastID] = Inode(key: key, handle: opened, lookups: 1)
    return (lastID, status)
  }

  /// Releases references. An inode with unsynced data stays for as long as it has a name.
  mutating func forget(_ id: InodeID, count: UInt64) {
    guard let lookups = inodes[id]?.lookups, let key = inodes[id]?.key else { return }
    inodes[id]?.lookups = lookups - min(count, lookups)
    guard count >= lookups else { return }
    if unsynced.contains(id), isLinked(id) {
      guard unsynced.count > Self.unsyncedFileLimit else { return }
      writebacks += 1
    }
    sync(id)
    ids[key] = nil
    guard let inode = inodes.removeValue(forKey: id) else { return }
    close(inode.handle)
    if let file = inode.file { close(file.descriptor) }
  }

  /// The descriptor and the size of a regular file, which is opened on first use.
  mutating func open(_ id: InodeID) throws(Errno) -> (descriptor: Int32, size: Int) {
    if let file = inodes[id]?.file { return (file.descriptor, file.size) }
    let file = try TrackedFile(path: try path(of: id))
    inodes[id]?.file = file
    return (file.descriptor, file.size)
  }

  /// Changes a regular file and returns the bytes written.
  @discardableResult
  mutating func apply(_ change: TrackedFile.Change, to id: InodeID) throws(Errno) -> Int {
    _ = try open(id)
    let budget = Self.undoMemoryLimit - undoMemory
    let written = try update(id) { file throws(Errno) in try file.apply(change, budget: budget) }
    if !unsynced.contains(id) { writebacks += 1 }
    return written
  }

  mutating func sync(_ id: InodeID) {
    undoMemory -= inodes[id]?.file?.undoMemory ?? 0
    inodes[id]?.file?.sync()
    unsynced.remove(id)
  }

  /// Makes the file of a directory entry durable.
  mutating func sync(_ name: UnsafePointer<CChar>, in parent: InodeID) throws(Errno) {
    let id = try lookUp(name, in: parent).id
    sync(id)
    forget(id, count: 1)
  }

  mutating func syncAll() {
    for id in unsynced {
      sync(id)
      forget(id, count: 0)
    }
  }

  /// Rolls back every file. The counts leave out unlinked files, which no restart could see.
  mutating func losePower(tearSeed: UInt64?) throws(Errno) -> (files: Int, bytes: Int) {
    var random = tearSeed.map { SeededGenerator(seed: $0) }
    var dropped = (files: 0, bytes: 0)
    for id in unsynced.sorted() {
      let bytes = try update(id) { file throws(Errno) in try file.losePower(tearingWith: &random) }
      if bytes > 0, isLinked(id) { dropped = (dropped.files + 1, dropped.bytes + bytes) }
      forget(id, count: 0)
    }
    return dropped
  }

  private func isLinked(_ id: InodeID) -> Bool { (try? attributes(of: id))?.st_nlink != 0 }

  private mutating func update(
    _ id: InodeID, _ body: (inout TrackedFile) throws(Errno) -> Int
  ) throws(Errno) -> Int {
    // Taken out of the table, so that changing the undo log does not copy it.
    guard var file = inodes[id]?.file.take() else { throw Errno(ESTALE) }
    undoMemory -= file.undoMemory
    defer {
      undoMemory += file.undoMemory
      if file.isSynced { unsynced.remove(id) } else { unsynced.insert(id) }
      inodes[id]?.file = file
    }
    return try body(&file)
  }
}

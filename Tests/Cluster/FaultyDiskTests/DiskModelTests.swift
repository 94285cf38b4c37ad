import CLinux
import DiskControl
import Environment
import Glibc
import Hosts
import TestNeeds
import Testing

/// Random system calls and power losses on the mounted file system and on `DiskModel`.
@Suite(.needs(.processes, .fuse, gate: .extended)) struct DiskModelTests {
  private static let seeds =
    getenv("STOAT_DISK_SEEDS").flatMap { UInt64(String(cString: $0)) } ?? 10

  @Test func theMountBehavesLikeTheModel() async throws {
    try await MountedDisk.with { disk in
      var partialTears = 0
      for seed in 1...Self.seeds {
        var run = try ModelRun(disk: disk, seed: seed)
        defer { run.finish() }
        for _ in 0..<400 { try await run.step() }
        try await run.losePower()
        partialTears += run.partialTears
      }
      #expect(partialTears > 0)
      #expect(try await disk.send(.status).writebacks == 0)
    }
  }
}

private struct ModelRun {
  private struct Handle {
    let descriptor: Int32
    let inode: Int
    let flags: Int32
  }

  private static let names = ["a", "b", "c", "sub/a", "sub/b"]

  private let disk: MountedDisk
  private let seed: UInt64
  private var random: SeededGenerator
  private var model = DiskModel()
  private var handles: [Handle] = []
  /// Files that a torn power loss left in neither their old nor their new state.
  private(set) var partialTears = 0

  init(disk: MountedDisk, seed: UInt64) throws {
    self.disk = disk
    self.seed = seed
    random = SeededGenerator(seed: seed)
    try LocalHost().makeDirectory(disk.path("run/sub"))
  }

  func finish() {
    for handle in handles { close(handle.descriptor) }
    LocalHost().remove(disk.path("run"))
  }

  mutating func step() async throws {
    switch random.index(of: 100) {
    case ..<12: try openFile()
    case ..<22: try changeNames()
    case ..<25: try await losePower()
    case _ where handles.isEmpty: try openFile()
    case ..<30: close(handles.remove(at: random.index(of: handles.count)).descriptor)
    case ..<32: try await failSync(pick(handles))
    default: try use(pick(handles))
    }
  }

  mutating func losePower() async throws {
    let tearSeed = random.index(of: 2) == 0 ? random.next() : nil
    let changed = Set(model.names.values).count {
      model.files[$0].current != model.files[$0].durable
    }
    try await disk.send(.freeze)
    let status = try await disk.send(.powerLoss(tearSeed: tearSeed))
    try #require(status.unsyncedFiles == 0 && (tearSeed != nil || status.droppedFiles >= changed))
    for handle in handles { try requireSurvivor(handle.descriptor, handle.inode, tearSeed != nil) }
    for name in Self.names {
      let descriptor = open(path(name), O_RDONLY | O_CLOEXEC)
      try #require((descriptor >= 0) == (model.names[name] != nil), "seed \(seed)")
      guard let inode = model.names[name] else { continue }
      defer { close(descriptor) }
      try requireSurvivor(descriptor, inode, tearSeed != nil)
    }
  }

  private mutating func requireSurvivor(_ descriptor: Int32, _ inode: Int, _ isTorn: Bool) throws {
    let (found, file) = (try content(of: descriptor), model.files[inode])
    let isAllowed = isTorn ? file.allowsTorn(found) : found == file.durable
    try #require(isAllowed, "seed \(seed)")
    if found != file.durable, found != file.current { partialTears += 1 }
    model.files[inode].reset(to: found)
  }

  private mutating func openFile() throws {
    let name = pick(Self.names)
    let flags = pick([0, 0, 0, O_APPEND]) | pick([0, 0, 0, O_TRUNC])
    let syncing = pick([0, 0, 0, 0, 0, 0, O_SYNC, O_DSYNC])
    let descriptor = open(path(name), O_RDWR | O_CREAT | O_CLOEXEC | flags | syncing, 0o644)
    try #require(descriptor >= 0, "seed \(seed)")
    let inode = model.open(name)
    if flags & O_TRUNC != 0 { model.files[inode].resize(0) }
    handles.append(Handle(descriptor: descriptor, inode: inode, flags: flags | syncing))
  }

  private mutating func changeNames() throws {
    let (old, new) = (pick(Self.names), pick(Self.names))
    let exists = model.names[old] != nil
    switch random.index(of: 3) {
    case 0:
      try #require((unlink(path(old)) == 0) == exists, "seed \(seed)")
      model.names[old] = nil
    case 1:
      try #require((rename(path(old), path(new)) == 0) == exists, "seed \(seed)")
      model.rename(old, to: new)
    default:
      let isPossible = exists && model.names[new] == nil
      try #require((link(path(old), path(new)) == 0) == isPossible, "seed \(seed)")
      if isPossible { model.names[new] = model.names[old] }
    }
  }

  private mutating func use(_ handle: Handle) throws {
    var file = model.files[handle.inode]
    let descriptor = handle.descriptor
    let offset = pick([file.current.count, random.index(of: 6000), 512 * random.index(of: 12)])
    let count = 1 + random.index(of: pick([20, 600, 3000]))
    switch random.index(of: 12) {
    case ..<6:
      let first = random.index(of: 255)
      let bytes = (0..<count).map { UInt8(1 + (first + $0) % 255) }
      try #require(pwrite(descriptor, bytes, count, offset) == count, "seed \(seed)")
      file.write(bytes, at: handle.flags & O_APPEND != 0 ? file.current.count : offset)
      if handle.flags & O_DSYNC != 0 { file.sync() }
    case 6, 7:
      try #require((count % 2 == 0 ? fsync(descriptor) : fdatasync(descriptor)) == 0)
      file.sync()
    case 8:
      try #require(ftruncate(descriptor, offset) == 0, "seed \(seed)")
      file.resize(offset)
    case 9:
      let (extend, keepSize, punchHole): (Int32, Int32, Int32) = (0, 1, 3)
      let mode = pick([extend, keepSize, punchHole])
      try #require(stoat_allocate(descriptor, mode, offset, count) == 0, "seed \(seed)")
      let size = file.current.count
      if mode == extend { file.resize(max(size, offset + count)) }
      if mode == punchHole, offset < size {
        file.write(Array(repeating: 0, count: min(count, size - offset)), at: offset)
      }
    default:
      let isCurrent = try content(of: descriptor) == file.current
      try #require(isCurrent, "seed \(seed)")
    }
    model.files[handle.inode] = file
  }

  private func failSync(_ handle: Handle) async throws {
    try await disk.send(.error(.syncs))
    try #require(fsync(handle.descriptor) == -1, "seed \(seed)")
    try await disk.send(.clear(.error))
  }

  /// Also requires that the size in the kernel's cache is right.
  private func content(of descriptor: Int32) throws -> [UInt8] {
    let size = lseek(descriptor, 0, SEEK_END)
    var bytes = [UInt8](repeating: 0, count: size + 1)
    let count = pread(descriptor, &bytes, size + 1, 0)
    try #require(count == size, "seed \(seed)")
    return bytes.dropLast()
  }

  private func path(_ name: String) -> String { disk.path("run/\(name)") }

  private mutating func pick<Value>(_ values: [Value]) -> Value {
    values[random.index(of: values.count)]
  }
}

package import Broker
package import Environment
import Glibc
import Hosts

/// The directory in which a node keeps its journal; locked, so that no other node has it as well.
package final class DataDirectory: Sendable {
  /// Its path.
  package let path: String
  /// The directory itself, to sync the names in it.
  let descriptor: Int32
  private let lock: Int32

  /// Makes the directory if it is not there. Throws `addressInUse` if another node has it.
  package init(_ path: String) throws(SystemFailure) {
    self.path = path
    try Self.createDurably(path)
    descriptor = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard descriptor >= 0 else {
      throw SystemFailure(.failed, "cannot open \(path): \(systemMessage())")
    }
    lock = open("\(path)/lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard lock >= 0, flock(lock, LOCK_EX | LOCK_NB) == 0 else {
      let code = errno
      close(descriptor)
      if lock >= 0 { close(lock) }
      throw code == EWOULDBLOCK
        ? SystemFailure(
          .addressInUse,
          "another node uses \(path): stop it, or choose another directory with --data")
        : SystemFailure(.failed, "cannot lock \(path): \(systemMessage(code))")
    }
  }

  /// Creates the missing directories, and syncs the parent of each: otherwise a power loss could
  /// take the whole journal with the directory's name.
  private static func createDurably(_ path: String) throws(SystemFailure) {
    var missing = 0
    var ancestor = path.split(separator: "/")
    let root = path.hasPrefix("/") ? "/" : ""
    while !ancestor.isEmpty, access(root + ancestor.joined(separator: "/"), F_OK) != 0 {
      missing += 1
      ancestor.removeLast()
    }
    try LocalHost().makeDirectory(path, mode: 0o700)
    var parent = path
    for _ in 0..<missing {
      parent += "/.."
      let descriptor = open(parent, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
      defer { if descriptor >= 0 { close(descriptor) } }
      guard descriptor >= 0, fsync(descriptor) == 0 else {
        throw SystemFailure(.failed, "cannot sync \(parent): \(systemMessage())")
      }
    }
  }

  deinit {
    close(descriptor)
    close(lock)
  }

  /// The path of one of the journal's files.
  func file(_ number: UInt32) -> String { "\(path)/\(Self.name(number))" }

  private static let suffix = ".journal"

  static func name(_ number: UInt32) -> String {
    let digits = String(number)
    return String(repeating: "0", count: max(0, 10 - digits.count)) + digits + suffix
  }

  /// Reads what the node has written before; throws if something that was durable is damaged.
  package func recover() throws(SystemFailure) -> RecoveredJournal {
    var recovery = JournalRecovery()
    for number in try numbers() {
      let bytes = try contents(of: number)
      do throws(JournalDamage) {
        try recovery.read(file: number, bytes)
      } catch {
        throw damage(error)
      }
    }
    do throws(JournalDamage) {
      return try recovery.finish()
    } catch {
      throw damage(error)
    }
  }

  func damage(_ damage: JournalDamage) -> SystemFailure {
    SystemFailure(.failed, "the journal in \(path) is corrupt: \(damage)")
  }

  /// The numbers of the files that are there, in order.
  private func numbers() throws(SystemFailure) -> [UInt32] {
    guard let folder = opendir(path) else {
      throw SystemFailure(.failed, "cannot list \(path): \(systemMessage())")
    }
    defer { closedir(folder) }
    var numbers: [UInt32] = []
    while let entry = readdir(folder) {
      let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
        pointer.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
      }
      if name.hasSuffix(Self.suffix), let number = UInt32(name.dropLast(Self.suffix.count)) {
        numbers.append(number)
      }
    }
    return numbers.sorted()
  }

  private func contents(of number: UInt32) throws(SystemFailure) -> [UInt8] {
    let file = open(file(number), O_RDONLY | O_CLOEXEC)
    guard file >= 0 else { throw failure("open", number) }
    defer { close(file) }
    let size = Int(lseek(file, 0, SEEK_END))
    guard size >= 0, let bytes = readWhole(file, from: 0, count: size) else {
      throw failure("read", number)
    }
    return bytes
  }

  func failure(_ what: String, _ number: UInt32) -> SystemFailure {
    let code = errno
    return SystemFailure(.failed, "cannot \(what) \(file(number)): \(systemMessage(code))")
  }
}

/// So many bytes of a file, or fewer if it ends before; nil if that fails, with `errno`.
func readWhole(_ file: Int32, from offset: Int, count: Int) -> [UInt8]? {
  var failed = false
  let bytes = [UInt8](unsafeUninitializedCapacity: count) { room, filled in
    while filled < count {
      let got = pread(
        file, room.baseAddress.map { $0 + filled }, count - filled, off_t(offset + filled))
      if got < 0, errno == EINTR { continue }
      failed = got < 0
      if got <= 0 { return }
      filled += got
    }
  }
  return failed ? nil : bytes
}

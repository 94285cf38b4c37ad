import Environment
import Glibc
import Hosts

/// What an agent has begun for a client and what came of it, in a file that outlives the agent: the
/// next one does nothing twice, and says what is known.
///
/// Nothing waits for the disk: after a crash of the machine the boot id is another one, and the
/// client sees that nobody remembers. Answers that are too long for a frame are not kept.
struct RequestJournal {
  /// What is known of a request.
  enum Entry: Equatable {
    case begun
    case done([UInt8])
  }

  /// From this size on the file is written anew, without what nobody will ask for.
  private static let mostBytes = 1 << 22

  private let path: String
  private var descriptor: Int32
  private var size = 0
  private var entries: [UInt64: Entry] = [:]
  /// Changes whenever something may have been forgotten.
  let memory: String

  /// Opens the journal at `path`, or begins one if there is none of this boot.
  init(at path: String, bootID: String) {
    self.path = path
    descriptor = -1
    Self.removeParts(of: path)
    let bytes = LocalHost().read(path, from: 0, limit: .max) ?? []
    if let (memory, entries) = Self.read(bytes), memory.hasPrefix(bootID) {
      (self.memory, self.entries) = (memory, entries)
    } else {
      memory = "\(bootID) \(UInt64.random(in: 0 ... .max))"
    }
    // On a full disk the agent has to start all the same, to clean up. `begin` tries again.
    try? rewrite()
  }

  /// Removes what agents have left that were killed while they wrote the file anew.
  private static func removeParts(of path: String) {
    let (directory, name) = UnixSocket.split(path)
    for entry in LocalHost().directoryEntries(directory)
    where entry.hasBytePrefix("\(name).") && entry.hasSuffix(".part") {
      unlink("\(directory)/\(entry)")
    }
  }

  /// Nil if the bytes are no journal, or not whole.
  private static func read(_ bytes: [UInt8]) -> (memory: String, entries: [UInt64: Entry])? {
    var place = 0
    var entries: [UInt64: Entry] = [:]
    do throws(WireError) {
      guard let head = try Frame.take(from: bytes, at: &place) else { return nil }
      while let frame = try Frame.take(from: bytes, at: &place) {
        entries[frame.id] = frame.kind == .piece ? .begun : .done(Array(frame.payload))
      }
      guard place == bytes.count else { return nil }
      return (String(decoding: head.payload, as: UTF8.self), entries)
    } catch {
      return nil
    }
  }

  /// Notes that a request is begun, before it is; returns what is known if it was begun before.
  /// `oldest` is the lowest id that the client may still ask for.
  mutating func begin(_ id: UInt64, oldest: UInt64) throws(SystemFailure) -> Entry? {
    if let entry = entries[id] { return entry }
    entries = entries.filter { $0.key >= oldest }
    if size == 0 || size > Self.mostBytes { try rewrite() }
    guard append(Frame(id: id, kind: .piece, payload: [])) else { throw failure() }
    entries[id] = .begun
    return nil
  }

  /// Notes what came of a request. If that cannot be written, it stays one that was begun.
  mutating func finish(_ id: UInt64, _ answer: [UInt8]) {
    guard answer.count <= Frame.mostPayload, entries[id] != nil else { return }
    guard append(Frame(id: id, kind: .last, payload: answer[...])) else { return }
    entries[id] = .done(answer)
  }

  /// Writes nothing more.
  mutating func close() {
    if descriptor >= 0 { Glibc.close(descriptor) }
    descriptor = -1
  }

  /// Removes the file; nobody will ask again.
  mutating func remove() {
    close()
    Self.remove(path)
  }

  /// Removes the file of a client that will not ask again, whole or in part.
  static func remove(_ path: String) {
    removeParts(of: path)
    unlink(path)
  }

  /// A new file takes the place of the old one when it is whole.
  private mutating func rewrite() throws(SystemFailure) {
    var bytes: [UInt8] = []
    Frame(id: 0, kind: .last, payload: Array(memory.utf8)[...]).write(to: &bytes)
    for (id, entry) in entries {
      switch entry {
      case .begun: Frame(id: id, kind: .piece, payload: []).write(to: &bytes)
      case .done(let answer): Frame(id: id, kind: .last, payload: answer[...]).write(to: &bytes)
      }
    }
    try LocalHost().writeNow(FilePiece(path: path, bytes: bytes, mode: 0o600))
    close()
    descriptor = open(path, O_WRONLY | O_APPEND | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure() }
    size = bytes.count
  }

  private mutating func append(_ frame: Frame) -> Bool {
    var bytes: [UInt8] = []
    frame.write(to: &bytes)
    guard write(descriptor, bytes, bytes.count) == bytes.count else {
      // What follows half an entry could not be read.
      if ftruncate(descriptor, off_t(size)) != 0 { close() }
      return false
    }
    size += bytes.count
    return true
  }

  private func failure() -> SystemFailure {
    SystemFailure(
      .failed,
      "request not executed: cannot write \(path): \(systemMessage()). Free some disk space.")
  }
}

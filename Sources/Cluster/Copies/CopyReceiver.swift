import Environment
import Glibc
import Hosts

/// The host's end of a copy: `stoat-node copy`.
///
/// It writes into a staging directory, and renames that once every digest matches. It does not
/// sync, because each use of a copy verifies it again.
package struct CopyReceiver {
  private let stream: CopyStream
  private let host = LocalHost()

  package init(input: Int32, output: Int32) {
    stream = CopyStream(input: input, output: output)
  }

  /// Serves one request. Returns whether the copy is intact afterwards.
  package func serve() -> Bool {
    do throws(SystemFailure) {
      try receive()
      try answer(.intact)
      return true
    } catch {
      // The controller retries after a broken or stalled connection, but not after an answer.
      if error.kind == .unavailable { try? answer(.failed(error.description)) }
      return false
    }
  }

  private func receive() throws(SystemFailure) {
    let directory = try stream.readRecord()
    guard let store = directory.cut(atLast: "/")?.before, store.hasBytePrefix("/") else {
      throw SystemFailure(.unavailable, "\"\(directory)\" is not a directory for a copy")
    }
    let entries = try readEntries()
    try makeDirectory(store)
    let lock = try lock(store + "/.lock")
    defer { close(lock) }
    // A receiver that was killed may have left it.
    let staging = store + "/.partial"
    host.remove(staging)
    defer { host.remove(staging) }
    var present = FileSet()
    if (try? present.add(tree: directory, as: "")) != nil, present.entries == entries { return }
    let wasDamaged = rename(directory, staging) == 0
    host.remove(staging)
    let free = host.freeBytes(at: store)
    if let shortage = FileSet.shortage(for: entries, in: store, freeBytes: free) {
      throw SystemFailure(.unavailable, shortage)
    }
    try answer(wasDamaged ? .damaged : .missing)
    var made: Set<String> = []
    for entry in entries {
      let path = "\(staging)/\(entry.path)"
      let parent = path.cut(atLast: "/")?.before ?? staging
      if made.insert(parent).inserted { try makeDirectory(parent) }
      try receive(entry, at: path)
    }
    guard rename(staging, directory) == 0 else { throw Self.failure("create", directory) }
  }

  private func readEntries() throws(SystemFailure) -> [CopyEntry] {
    var entries: [CopyEntry] = []
    while case let record = try stream.readRecord(), !record.isEmpty {
      guard let entry = CopyEntry(record: record) else {
        throw SystemFailure(.unavailable, "received the malformed entry \"\(record.prefix(200))\"")
      }
      entries.append(entry)
    }
    return entries
  }

  private func receive(_ entry: CopyEntry, at path: String) throws(SystemFailure) {
    let file = open(
      path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, entry.isExecutable ? 0o755 : 0o644)
    guard file >= 0 else { throw Self.failure("create", path) }
    defer { close(file) }
    var (digest, left) = (ContentDigest(), entry.size)
    while left > 0 {
      var chunk = try stream.read(upTo: left)
      digest.add(chunk)
      left -= chunk.count
      while !chunk.isEmpty {
        let count = write(file, chunk.baseAddress, chunk.count)
        guard count >= 0 || errno == EINTR else { throw Self.failure("write", path) }
        chunk = UnsafeRawBufferPointer(rebasing: chunk.dropFirst(max(0, count)))
      }
    }
    guard digest.text() == entry.digest else {
      throw SystemFailure(
        .unavailable, "\(entry.path) arrived with a wrong SHA-256. Did it change during the copy?")
    }
  }

  /// Waits for another receiver, which ends at the latest when its stream has stalled.
  private func lock(_ path: String) throws(SystemFailure) -> Int32 {
    let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw Self.failure("create", path) }
    while flock(descriptor, LOCK_EX) != 0 {
      if errno == EINTR { continue }
      defer { close(descriptor) }
      throw Self.failure("lock", path)
    }
    return descriptor
  }

  private func makeDirectory(_ path: String) throws(SystemFailure) {
    do throws(SystemFailure) {
      try host.makeDirectory(path)
    } catch {
      throw SystemFailure(.unavailable, error.description)
    }
  }

  private func answer(_ answer: CopyAnswer) throws(SystemFailure) {
    stream.write(record: answer.record)
    try stream.flush()
  }

  private static func failure(_ action: String, _ path: String) -> SystemFailure {
    let code = errno
    let advice = code == ENOSPC || code == EDQUOT ? ". The disk is full: free some space" : ""
    return SystemFailure(
      .unavailable, "could not \(action) \(path): \(systemMessage(code))\(advice)")
  }
}

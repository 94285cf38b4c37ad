import CArchive
import Glibc
import HistoryFormats

/// Copies standard input or a pipe to a temporary file, because a history is read more than once.
///
/// The file has no name, so nobody else can open it and nothing is left if the process is killed.
package enum StreamSpool {
  static let maximumBytes = 1 << 30
  /// How long a named pipe may be without a writer.
  static let writerTimeoutMilliseconds: Int32 = 5_000

  /// Whether `path` is `-` or something else that can be read only once.
  package static func isStream(_ path: String) -> Bool {
    if path == "-" { return true }
    var status = stat()
    guard stat(path, &status) == 0 else { return false }
    let type = status.st_mode & S_IFMT
    return type == S_IFIFO || isStandardInput(path) && (type == S_IFSOCK || type == S_IFCHR)
  }

  package static func isStandardInput(_ path: String) -> Bool {
    ["-", "/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"].contains(path)
  }

  /// Reads the stream at `path` to its end. Throws if it has more than `limit` bytes.
  static func copy(
    _ path: String, limit: Int, writerTimeout: Int32 = writerTimeoutMilliseconds
  ) throws(StoreError) -> OpenFile {
    let name = path == "-" ? "stdin" : path
    let isInherited = isStandardInput(path)
    let descriptor = isInherited ? STDIN_FILENO : open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
    guard descriptor >= 0 else { throw .system(action: "open", path: name, code: errno) }
    defer { if !isInherited { close(descriptor) } }
    let file = try temporaryFile(named: name)
    var chunk = [UInt8](repeating: 0, count: 1 << 16)
    var total = 0
    while true {
      // Until a named pipe has had a writer, poll waits, whereas read reports the end.
      var waiting = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
      let ready = poll(&waiting, 1, writerTimeout)
      if ready < 0, errno == EINTR { continue }
      let count = chunk.withUnsafeMutableBytes { read(descriptor, $0.baseAddress, $0.count) }
      if count < 0 {
        if errno == EINTR || errno == EAGAIN { continue }
        throw .system(action: "read", path: name, code: errno)
      }
      if count == 0 {
        guard ready == 0, total == 0, !isInherited else { return file }
        throw .history(
          path: name, .unreadable("no process opened the pipe for writing in \(writerTimeout) ms"))
      }
      total += count
      guard total <= limit else {
        throw .history(
          path: name,
          .unreadable("it exceeds the limit of \(limit >> 20) MiB for a pipe; save it to a file"))
      }
      try file.write(Array(chunk[..<count]))
    }
  }

  private static func temporaryFile(named name: String) throws(StoreError) -> OpenFile {
    do throws(StoreError) {
      return try OpenFile.holding([], as: name)
    } catch {
      guard case .system(_, _, let code) = error else { throw error }
      throw .system(action: "create a temporary file (in TMPDIR) for", path: name, code: code)
    }
  }
}

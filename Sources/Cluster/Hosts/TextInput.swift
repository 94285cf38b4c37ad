import Environment
import Glibc
import Locks

/// Reads the text files that users write: scenarios, hosts files, plans and configurations.
package enum TextInput {
  /// The path that means standard input.
  package static let standardInput = "-"

  /// How long a named pipe may be without a writer before it counts as empty.
  private static let writerTimeoutMilliseconds: Int32 = 2_000

  /// Pipes can be read only once, but a command may resolve its options several times.
  private static let consumed = Lock<[String: [UInt8]]>([:])

  /// What messages call the input at `path`.
  package static func name(of path: String) -> String {
    path == standardInput ? "standard input" : path
  }

  /// The text of a file, a pipe or standard input (`-`), decoded by `UserText`. `limit` is the
  /// largest size in bytes.
  package static func read(_ path: String, limit: Int) throws(TextInputError) -> String {
    var bytes = consumed.withLock { $0[path] } ?? []
    if bytes.isEmpty { bytes = try contents(of: path, limit: limit) }
    guard bytes.count <= limit else {
      throw TextInputError(
        description: "\(name(of: path)): too large; the limit is \(ByteSize.written(limit))",
        isUnreadable: false)
    }
    do throws(UserTextError) {
      return try UserText.decode(bytes)
    } catch {
      throw TextInputError(description: "\(name(of: path)): \(error)", isUnreadable: false)
    }
  }

  /// Reads to the end, or until there are more than `limit` bytes.
  private static func contents(of path: String, limit: Int) throws(TextInputError) -> [UInt8] {
    let isStandard = path == standardInput
    // Without O_NONBLOCK, opening a named pipe waits for a writer forever.
    let descriptor = isStandard ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
    guard descriptor >= 0 else { throw unreadable(path, code: errno) }
    defer { if !isStandard { close(descriptor) } }
    var status = stat()
    let isFile = fstat(descriptor, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    if !isStandard, !isFile {
      waitForInput(descriptor, milliseconds: writerTimeoutMilliseconds)
    }
    var bytes: [UInt8] = []
    var buffer = [UInt8](repeating: 0, count: 65_536)
    while bytes.count <= limit {
      let count = buffer.withUnsafeMutableBytes { Glibc.read(descriptor, $0.baseAddress, $0.count) }
      let code = errno
      if count == 0 { break }
      if count > 0 {
        bytes += buffer[..<count]
      } else if code == EAGAIN {
        waitForInput(descriptor, milliseconds: -1)
      } else if code != EINTR {
        throw unreadable(path, code: code)
      }
    }
    let whole = bytes
    if isStandard || !isFile { consumed.withLock { $0[path] = whole } }
    return whole
  }

  private static func waitForInput(_ descriptor: Int32, milliseconds: Int32) {
    var request = pollfd(fd: descriptor, events: Int16(POLLIN), revents: 0)
    _ = poll(&request, 1, milliseconds)
  }

  private static func unreadable(_ path: String, code: Int32) -> TextInputError {
    TextInputError(
      description: "cannot read \(name(of: path)): \(systemMessage(code))", isUnreadable: true)
  }
}

/// Why an input could not be read as text.
package struct TextInputError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The message, which names the path.
  package let description: String
  /// True if the file is missing or not permitted; false if it is too large or not text.
  package let isUnreadable: Bool
}

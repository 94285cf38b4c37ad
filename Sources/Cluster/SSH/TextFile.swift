import Environment
import Glibc
import Hosts

/// Small files that people write: configuration, known hosts.
enum TextFile {
  /// No such file has more.
  static let limit = 1 << 24

  /// The text at `path`; nil if there is none that may be read.
  static func read(_ path: String) -> String? {
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var bytes: [UInt8] = []
    let isWhole = withUnsafeTemporaryAllocation(byteCount: 1 << 16, alignment: 1) { buffer in
      while bytes.count < limit {
        let count = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
        if count < 0 && errno == EINTR { continue }
        if count <= 0 { return count == 0 }
        bytes.append(contentsOf: buffer[..<count])
      }
      return false
    }
    guard isWhole else { return nil }
    // OpenSSH accepts comments in any encoding.
    return (try? UserText.decode(bytes)) ?? String(decoding: bytes, as: UTF8.self)
  }

  static func isRegular(_ path: String) -> Bool {
    var status = stat()
    return stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
  }

  /// The words of a line in a file of keys; none for a comment.
  static func words(of line: String) -> [String] {
    let words = line.fields(separatedBy: " ").flatMap { $0.fields(separatedBy: "\t") }
    return words.first?.hasBytePrefix("#") == true ? [] : words
  }

  /// Adds a line to a file that only its user may write, making it and its directory if need be;
  /// what went wrong, or nil.
  static func append(_ line: String, to path: String) -> String? {
    if let directory = path.cut(atLast: "/")?.before { mkdir(directory, 0o700) }
    let descriptor = open(path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { return systemMessage() }
    defer { close(descriptor) }
    var last: UInt8 = 0x0A
    let size = lseek(descriptor, 0, SEEK_END)
    if size > 0 { _ = pread(descriptor, &last, 1, size - 1) }
    // One write, so that two programs that append at once do not mix their lines.
    let bytes = Array(((last == 0x0A ? "" : "\n") + line + "\n").utf8)
    return write(descriptor, bytes, bytes.count) == bytes.count ? nil : systemMessage()
  }

  /// The files that a pattern of the shell names, in alphabetical order.
  static func matching(_ pattern: String) -> [String] {
    var found = glob_t()
    defer { globfree(&found) }
    guard glob(pattern, 0, nil, &found) == 0, let paths = found.gl_pathv else { return [] }
    return (0..<Int(found.gl_pathc)).compactMap { paths[$0].map { String(cString: $0) } }
  }
}

import Glibc
import Hosts
import Locks

/// Reads files that each scenario of a command needs. A pipe gives its text only once, so that text
/// is kept.
enum RepeatableInput {
  private static let pipes = Lock<[String: String]>([:])

  static func text(of path: String, limit: Int) throws -> String {
    if let kept = pipes.withLock({ $0[path] }) { return kept }
    var status = stat()
    let isRegular = stat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFREG
    let text = try Paths.text(of: path, limit: limit)
    if path == TextInput.standardInput || !isRegular { pipes.withLock { $0[path] = text } }
    return text
  }
}

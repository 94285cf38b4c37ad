import CArchive
import Glibc
import Hosts

/// The SHA-256 of an executable. Hashing Stoat's own takes longer than most short commands.
package enum ProgramDigest {
  /// The digest of the running program; nil without /proc.
  package static let own = text(of: "/proc/self/exe")

  /// Takes the digest from the note of scripts/build/note-digest if the file has not changed since,
  /// and otherwise computes it.
  static func text(of path: String) -> String? {
    noted(for: path) ?? (try? FileDigest.text(of: path))
  }

  private static func noted(for path: String) -> String? {
    let host = LocalHost()
    var status = stat()
    guard stat(path, &status) == 0, let resolved = host.resolvedPath(path),
      let words = host.readText(resolved + ".sha256")?.split(whereSeparator: \.isWhitespace)
    else { return nil }
    let nanoseconds = String(1_000_000_000 + status.st_ctim.tv_nsec).dropFirst()
    let identity =
      "\(status.st_dev):\(status.st_ino):\(status.st_size):\(status.st_ctim.tv_sec).\(nanoseconds)"
    guard words.count == 2, words[0] == identity, words[1].count == 64 else { return nil }
    return String(words[1])
  }
}

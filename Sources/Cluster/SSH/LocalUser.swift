import Environment
import Glibc

/// Who runs this program, as the system's list of users has it.
struct LocalUser: Sendable {
  var name: String
  /// The home directory: `ssh` also takes it from there, and not from the variable HOME.
  var home: String

  static let current: LocalUser = find(nil) ?? LocalUser(name: String(getuid()), home: "/")

  /// The user with this name, or the one who runs this program.
  private static func find(_ wanted: String?) -> LocalUser? {
    withUnsafeTemporaryAllocation(of: CChar.self, capacity: 1 << 14) { buffer -> LocalUser? in
      guard let start = buffer.baseAddress else { return nil }
      var entry = passwd()
      var found: UnsafeMutablePointer<passwd>?
      if let wanted {
        _ = getpwnam_r(wanted, &entry, start, buffer.count, &found)
      } else {
        _ = getpwuid_r(getuid(), &entry, start, buffer.count, &found)
      }
      guard found != nil, let name = entry.pw_name, let home = entry.pw_dir else { return nil }
      return LocalUser(name: String(cString: name), home: String(cString: home))
    }
  }

  /// Replaces a leading `~` or `~name` with that user's home directory.
  func expandingTilde(_ path: String) -> String {
    guard let rest = path.removingBytePrefix("~") else { return path }
    let parts = rest.cut(atFirst: "/") ?? (before: rest, after: "")
    let owner: LocalUser? = parts.before.isEmpty ? self : Self.find(parts.before)
    return owner.map { "\($0.home)/\(parts.after)" } ?? path
  }
}

import Glibc

/// Who runs this program, as the system's list of users has it.
struct LocalUser: Sendable {
  var name: String
  /// The home directory: `ssh` also takes it from there, and not from the variable HOME.
  var home: String

  static let current: LocalUser = {
    var entry = passwd()
    var found: UnsafeMutablePointer<passwd>?
    return withUnsafeTemporaryAllocation(of: CChar.self, capacity: 1 << 14) { buffer in
      guard let start = buffer.baseAddress,
        getpwuid_r(getuid(), &entry, start, buffer.count, &found) == 0, found != nil,
        let name = entry.pw_name, let home = entry.pw_dir
      else {
        return LocalUser(name: String(getuid()), home: "/")
      }
      return LocalUser(name: String(cString: name), home: String(cString: home))
    }
  }()
}

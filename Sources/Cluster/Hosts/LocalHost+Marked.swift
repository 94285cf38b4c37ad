import Glibc

extension LocalHost {
  private static let longestEnvironment = 1 << 20

  /// The running processes of this user whose environment carries `STOAT_RUN=token`, by number.
  package func processes(marked token: String) -> [ProcessIdentity] {
    processes(with: RunMark.variable, token)
  }

  /// The running processes of this user that have this variable in their environment, by number.
  package func processes(with variable: String, _ value: String) -> [ProcessIdentity] {
    let wanted = Array("\(variable)=\(value)".utf8)
    let own = getpid()
    var found: [ProcessIdentity] = []
    for name in directoryEntries("/proc") {
      guard let pid = Int32(name), pid != own, isOwn(pid), let identity = identity(of: pid),
        let environment = readBytes("/proc/\(pid)/environ", limit: Self.longestEnvironment),
        environment.split(separator: 0).contains(where: { $0.elementsEqual(wanted) }),
        isAlive(identity)
      else { continue }
      found.append(identity)
    }
    return found.sorted { $0.pid < $1.pid }
  }

  /// The marks of this user's processes that work in a directory: that name something in it in
  /// their arguments or environment, or write there.
  package func marks(under directory: String) -> MarkSearch {
    let path = resolvedPath(directory) ?? directory
    let own = getpid()
    var tokens: [String] = []
    var unseen = 0
    for name in directoryEntries("/proc") {
      guard let pid = Int32(name), pid != own, isOwn(pid) else { continue }
      guard let environment = readText("/proc/\(pid)/environ", limit: Self.longestEnvironment)
      else {
        // One that has ended, or that is the kernel's, has no environment; that is no refusal.
        unseen += errno == EACCES || errno == EPERM ? 1 : 0
        continue
      }
      let prefix = "\(RunMark.variable)="
      guard let mark = environment.split(separator: "\0").first(where: { $0.hasPrefix(prefix) }),
        environment.contains(path + "/")
          || (readText("/proc/\(pid)/cmdline") ?? "").contains(path + "/")
          || (resolvedPath("/proc/\(pid)/fd/1") ?? "").hasPrefix(path + "/")
      else { continue }
      let token = String(mark.dropFirst(prefix.count))
      if !tokens.contains(token) { tokens.append(token) }
    }
    return MarkSearch(directory: path, tokens: tokens.sorted(), unseen: unseen)
  }

  private func isOwn(_ pid: Int32) -> Bool {
    var information = stat()
    return stat("/proc/\(pid)", &information) == 0 && information.st_uid == geteuid()
  }
}

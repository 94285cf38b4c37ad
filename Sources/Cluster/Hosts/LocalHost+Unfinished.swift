import Glibc

extension LocalHost {
  /// Kills the commands that `run` of the program `program` has begun and that are not over, with
  /// their groups; returns how many that were. Daemons go on.
  ///
  /// Each command leads a group of its own in the session of its program, and a daemon a session.
  /// When the program is over its commands are known by that session, if it led one.
  @discardableResult
  package func endCommands(of program: Int32) -> Int {
    let commands = directoryEntries("/proc").compactMap { Int32($0) }.filter { pid in
      guard pid != program, let status = status(of: pid), !status.isOver else { return false }
      return status.group == pid && status.session != pid
        && (status.parent == program || status.session == program)
    }
    for command in commands { kill(-command, SIGKILL) }
    return commands.count
  }
}

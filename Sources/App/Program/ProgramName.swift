import Harness

/// The program in the commands that Stoat suggests.
package enum ProgramName {
  /// `stoat`, or an extended program as it was called: only that has its workloads and checkers.
  package static var current: String {
    let added = Extensions.installed
    if added.workloads.isEmpty, added.checkers.isEmpty { return "stoat" }
    return CommandLine.arguments.first ?? "stoat"
  }

  /// The same, quoted for a shell.
  package static var quoted: String { ShellWord.quoted(current) }
}

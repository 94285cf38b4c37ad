import Planning
import Program
import Judging
import NodeCLI

/// The words behind the program's name on the command line.
enum ProgramArguments {
  /// All of them.
  static let all = processArguments()

  /// Those behind the name of the command, without the secrets of queue settings.
  static var ofCommand: [String] { QueueOptionSecrets.hidden(in: Array(all.dropFirst())) }
}

import CNode
import Campaign
import Judging

/// The words behind the program's name on the command line.
enum ProgramArguments {
  /// All of them; Swift's runtime does not know them where there is no /proc.
  static let all: [String] = {
    let known = Swift.CommandLine.arguments
    if !known.isEmpty { return Array(known.dropFirst()) }
    return (1..<max(1, stoat_argument_count())).compactMap { place in
      stoat_argument(place).map { String(cString: $0) }
    }
  }()

  /// The program as it was called: what can be typed again.
  static var program: String {
    Swift.CommandLine.arguments.first.map(Readable.printable) ?? "stoat"
  }

  /// Those behind the name of the command, without the secrets of queue settings.
  static var ofCommand: [String] { QueueOptionSecrets.hidden(in: Array(all.dropFirst())) }
}

import ArgumentParser
import Campaign
import Glibc

/// `stoat broker`: a node of our own broker, by the program that lies beside this one.
struct BrokerStart: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "broker",
    abstract: "Run a node of our own broker, alone or as one of a cluster.",
    discussion: """
      The program stoat-node, which lies beside this one, takes its place: signals and exit codes \
      are those of the node. stoat broker --help has its options.
      """)

  @Argument(parsing: .captureForPassthrough, help: "The options of stoat-node broker.")
  var options: [String] = []

  func run() throws {
    let program = try Paths.nodeExecutable()
    InterruptWatch.forgetAll()
    var words: [UnsafeMutablePointer<CChar>?] = ([program, "broker"] + options).map { strdup($0) }
    words.append(nil)
    execv(program, words)
    throw CommandFailure(
      ExitStatus.unavailable, "cannot start \(program): \(String(cString: strerror(errno)))")
  }
}

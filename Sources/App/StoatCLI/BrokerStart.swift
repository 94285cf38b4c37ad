import ArgumentParser
import Campaign
import Glibc

/// `stoat broker`: a node of our own broker, by the program that lies beside this one.
struct BrokerStart: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "broker",
    abstract: "Run a node of the embedded broker.",
    discussion: """
      Executes stoat-node broker from the same directory as stoat, so signals and exit codes are \
      those of the node. See stoat broker --help for the options.

      Example:
        stoat broker --listen 127.0.0.1:5673 --data broker-data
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

import ArgumentParser

/// The help entry of `stoat broker`. `runCommandLine` runs the node without the argument parser.
struct BrokerStart: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "broker",
    abstract: "Run a node of the embedded broker.",
    discussion: """
      The same as stoat-node broker, with its signals and exit codes. \
      See stoat broker --help for the options.

      Example:
        stoat broker --listen 127.0.0.1:5673 --data broker-data
      """)

  @Argument(parsing: .captureForPassthrough, help: "The options of stoat-node broker.")
  var options: [String] = []
}

import ArgumentParser
import Nightly

/// `stoat serve`: the dashboard over HTTP, with live progress.
struct Serve: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "serve",
    abstract: "Serve the dashboard of a nightly store or a runs directory.",
    discussion: """
      Prints the URL and serves until it is interrupted. The server listens on 127.0.0.1 only and \
      never writes to the directory. It serves pages, summaries, reports and logs, but no node \
      configuration or credentials. From another machine, use an SSH tunnel.

      Example:
        stoat serve runs --port 8080
      """)

  @Argument(help: "A store of stoat nightly, or a directory of runs.", completion: .directory)
  var directory: String

  @Option(help: "The port to listen on; 0 for any free port.")
  var port = 8037

  func validate() throws {
    guard (0...65_535).contains(port) else {
      throw ValidationError("--port must be between 0 and 65535.")
    }
  }

  func run() async throws {
    let server = try await SiteServer(directory: directory, port: port)
    Terminal.say(server.url)
    ForeignNights.warn(aboutStore: directory)
    try await InterruptWatch.run({ try await server.run() }, end: {})
  }
}

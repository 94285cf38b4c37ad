import AMQP
import BrokerServer
import CanonicalJSON
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// What `stoat-node broker` takes on its command line and in the file of `--config`.
@Suite(.needs(.processes, gate: .extended)) struct BrokerOptionsTests {
  private func run(_ arguments: [String]) async throws -> CommandResult {
    try await LocalHost().run(
      Command(NodeProcess.program, ["broker"] + arguments), timeout: .seconds(20))
  }

  @Test(
    arguments: [
      (["--segment-size", "5"], "--segment-size takes 65536 to 2147483648, not '5'"),
      (["--memory-limit", "much"], "--memory-limit takes 1048576 to"),
      (["--log-limit", "entriesOfMessage"], "--log-limit takes NAME=NUMBER"),
      (["--log-limit", "entryOfMessage=3"], "did you mean 'entriesOfMessage'?"),
      (["--log-limit", "entriesOfMessage=0"], "--log-limit entriesOfMessage takes 1 to"),
      (["--partition-handling", "autohael"], "did you mean 'autoheal'?"),
      (["--user"], "--user needs a value"),
    ] as [([String], String)])
  func `what cannot be is refused`(arguments: [String], message: String) async throws {
    let result = try await run(arguments)
    #expect(result.ending == .exited(64))
    #expect(result.errors.contains(message), "\(result.errors)")
  }

  /// docs/reference/broker.md has a row for each: option, member of the file.
  @Test func `every setting is an option, in the file and in the docs`() async throws {
    let rows = try ProjectFiles.text("docs/reference/broker.md").split(separator: "\n")
      .drop { $0 != "## Running an embedded node" }.dropFirst().prefix { !$0.hasPrefix("#") }
      .filter { $0.hasPrefix("| `--") }.map { $0.split(separator: "`").map { String($0) } }
    try #require(rows.allSatisfy { $0.count > 3 })
    guard case .object(let members) = ServerSettings().json else {
      Issue.record("the settings are no object")
      return
    }
    #expect(Set(rows.map { $0[3] }) == Set(members.map(\.name)))
    let help = try await run(["--help"]).output.split(separator: "\n")
    let options = help.filter { $0.hasPrefix("  --") }.map { line in
      String(line.drop { $0 == " " }.prefix { $0 != " " })
    }
    #expect(Set(rows.map { $0[1] } + ["--config"]) == Set(options))
  }

  @Test func `options outrank the file`() async throws {
    let directory = try ScratchDirectory()
    var settings = try NodeProcess.cluster(1, in: directory)[0]
    settings.user = "ada"
    settings.password = "of the file"
    let file = try directory.write("node.json", settings.json.text())
    let node = try LocalHost().spawn(
      Daemon(
        NodeProcess.program,
        [
          "broker", "--config", file, "--password", "of the option", "--segment-size=65536",
          "--log-limit", "entriesBeforeSnapshot=10",
        ],
        environment: [:], workingDirectory: directory.path, output: directory.file("log")))
    defer { LocalHost().signal(node, SIGKILL) }
    var configuration = SessionConfiguration()
    configuration.user = "ada"
    configuration.password = "of the option"
    let client = WireClient(settings.listen, configuration)
    _ = try await client.perform(.declare(QueueDeclaration(queue: "q", durable: true)))
    let message = ChannelOperation.publish(
      Publication(routingKey: "q", body: Array(repeating: 7, count: 100_000)))
    for _ in 0..<3 { #expect(try await client.perform(message) == .ok(.confirmed)) }
    let files = LocalHost().directoryEntries(settings.directory)
    #expect(files.count { $0.hasSuffix(".journal") } > 1, "\(files)")
  }
}

import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat` without `stoat-node` next to it, as `swift run stoat` builds it.
@Suite(.needs(.processes, gate: .extended)) struct LoneProgramTests {
  private let scratch: ScratchDirectory
  private let host = LocalHost()

  init() throws {
    scratch = try ScratchDirectory()
  }

  /// Copies the program into `directory`, and runs a short comparison with it.
  private func compare(from directory: String, _ options: [String]) async throws -> CommandResult {
    try host.makeDirectory(scratch.file(directory))
    let program = scratch.file("\(directory)/stoat")
    let copy = try await host.run(
      Command("/bin/cp", [StoatProgram.path("stoat"), program]), timeout: .seconds(60))
    try #require(copy.succeeded, "\(copy.errors)")
    let arguments = [
      "compare", "--system", "embedded", "--scenario", "none", "--kinds", "quorum", "--load", "2s",
      "--set", "publish-interval=10ms", "--no-control", "--quiet",
    ]
    return try await host.run(
      Command(
        program, arguments + options, environment: ["PATH": "/usr/bin:/bin", "HOME": scratch.path],
        workingDirectory: scratch.path),
      timeout: .seconds(300))
  }

  @Test func itRunsTheEmbeddedBroker() async throws {
    let result = try await compare(from: "bin", ["--expect", "quorum:valid"])
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
  }

  @Test(arguments: [
    ("bin", "install it next to this program"), ("debug", "swift build --product stoat-node"),
    ("release", "swift build -c release --product stoat-node"),
  ])
  func remoteHostsNeedTheStaticProgram(directory: String, advice: String) async throws {
    if directory != "bin" {
      try host.makeDirectory(scratch.file(directory))
      try host.makeDirectory(scratch.file("\(directory)/Modules"))
    }
    let server = try await SSHServer()
    defer { server.stop() }
    let hosts = try scratch.write(
      "hosts.yaml", "hosts:\n  - {name: a, ssh: \"\(server.address):\(server.port)\"}\n")
    let result = try await compare(from: directory, ["--hosts", hosts])
    let message = result.errors.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    #expect(result.ending == .exited(69), "\(message)")
    #expect(message.contains("need stoat-node") && message.contains(advice), "\(message)")
  }
}

import Agent
import Environment
import Glibc
import Hosts
import Relays
import Sockets
import TestNeeds
import TestSupport
import Testing

/// The program that is copied to hosts needs nothing of theirs: it runs where nothing else is.
@Suite(.needs(.processes, .root)) struct BareRootTests {
  private let host = LocalHost()

  /// A directory that holds the program and nothing else.
  private func bareRoot() async throws -> TemporaryDirectory {
    let directory = try TemporaryDirectory()
    let copy = try await host.run(
      Command("/bin/cp", ["\(programs)/stoat-node", directory.path]), timeout: .seconds(60))
    #expect(copy.succeeded, "\(copy.errors)")
    #expect(host.directoryEntries(directory.path) == ["stoat-node"])
    return directory
  }

  @Test func itSaysItsVersion() async throws {
    let root = try await bareRoot()
    let result = try await host.run(
      Command("/usr/sbin/chroot", [root.path, "/stoat-node", "--version"]), timeout: .seconds(60))
    #expect(result.ending == .exited(0), "\(result.errors)")
    #expect(result.output.hasPrefix("stoat-node "))
    #expect(result.errors == "")
  }

  @Test func itRelays() async throws {
    let root = try await bareRoot()
    let relay = try host.spawn(
      Daemon(
        "/usr/sbin/chroot",
        [root.path, "/stoat-node", "relay", "--control", "/relay.sock", "--max-lifetime", "60"],
        environment: [:], workingDirectory: root.path, output: "\(root.path)/log"))
    let control = RelayControl(
      on: host, path: "\(root.path)/relay.sock", timeout: .seconds(20))
    do {
      #expect(try await eventually { (try? await control.identity().process) == relay.pid })
      let target = try host.claim("127.88.1.1", port: 22_001)
      let way = Direction(from: "a", to: "b")
      let link = RelayLink(
        name: "a-b", direction: way, listen: TCPEndpoint(127, 88, 1, 2, port: 22_001),
        target: TCPEndpoint(127, 88, 1, 1, port: 22_001))
      try await control.install(NetworkTopology(links: [link]))
      #expect(await host.accepts("127.88.1.2", port: 22_001, timeout: .seconds(20)))
      try await control.shutdown()
      await target.release()
    } catch {
      _ = try await host.end(relay, grace: .zero)
      throw error
    }
    #expect(try await host.awaitExit(relay, timeout: .seconds(20)))
    // Not one more file was needed, and none is left but its log.
    #expect(host.directoryEntries(root.path) == ["log", "stoat-node"])
  }

  /// Without /proc it cannot tell processes, but all that needs no more than files and sockets.
  @Test func itServes() async throws {
    let root = try await bareRoot()
    let outside = try TemporaryDirectory()
    let start = "\(outside.path)/start"
    try await host.write(
      "#!/bin/sh\nexec /usr/sbin/chroot \(root.path) /stoat-node \"$@\"\n", to: start, mode: 0o755)
    let agent = AgentHost(
      name: "bare", patience: AgentHost.Patience(allowance: .seconds(200)),
      open: LocalAgent.opener(program: start, directory: "/agent"))
    try await agent.write("text", to: "/file", mode: 0o640)
    #expect(host.readText("\(root.path)/file") == "text")
    try await agent.copy("/file", to: host, at: "\(root.path)/copy")
    #expect(
      try await agent.files(at: ["/"]).first??.names == ["agent", "copy", "file", "stoat-node"])
    let result = try await agent.run(Command("/stoat-node", ["--version"]), timeout: .seconds(60))
    #expect(result.output.hasPrefix("stoat-node "))
    let failure = await #expect(throws: SystemFailure.self) { try await agent.facts() }
    #expect(failure?.description.contains("/proc is mounted. [bare]") == true)
    await agent.close()
    #expect(host.directoryEntries("\(root.path)/agent") == [])
  }
}

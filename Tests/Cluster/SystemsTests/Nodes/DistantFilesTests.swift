import Environment
import Harness
import Hosts
import Operations
import TestNeeds
import TestSupport
import Testing

@testable import Systems

/// What a run has on another host comes home, or is told of.
@Suite(.needs(.processes)) struct DistantFilesTests {
  private let tree = FakeTree()
  private let machine = LocalHost()

  private func files(on host: any Host) -> DistantFiles {
    let place = NodeHost(
      host: host, address: "127.0.0.2", directory: "\(tree.path)/h1", nodeExecutable: "/there")
    let layout = NodeLayout(
      octet: 7, nodeCount: 1, directory: "\(tree.path)/run",
      sites: [place.site(runDirectory: "\(tree.path)/run", token: "token")])
    return DistantFiles(
      layout, on: [place], controller: machine, clock: MonotonicClock())
  }

  private func fill() throws -> String {
    let node = "h1/token/nodes/n1"
    let log = String(repeating: "a long line\n", count: 800_000)
    try tree.file("\(node)/logs/n1.log", log)
    try tree.file("\(node)/logs/old/empty")
    try tree.file("\(node)/config/inetrc", "names")
    try tree.file("\(node)/config/.erlang.cookie", "secret")
    try tree.file("\(node)/data/queue", "messages")
    try tree.file("h1/token/network/relay.log", "links")
    return log
  }

  @Test func logsAndConfigurationComeHomeAndTheRestGoes() async throws {
    let log = try fill()
    let files = files(on: NamedHost("h1"))
    #expect(await files.bringHome(keepsRest: true) == [])
    #expect(machine.readText("\(tree.path)/h1/token/nodes/n1/data/queue") == "messages")
    // Again, and twice at the same time: nothing is there twice.
    async let one = files.bringHome(keepsRest: false)
    async let two = files.bringHome(keepsRest: false)
    #expect(await one + two == [])
    let home = "\(tree.path)/run/nodes/n1"
    #expect(machine.readText("\(home)/logs/n1.log", limit: 1 << 30) == log)
    // What nodes log may tell of their secrets: nobody else gets to it.
    #expect(machine.mode(of: "\(home)/logs") == 0o700)
    #expect(machine.readText("\(home)/logs/old/empty") == "")
    #expect(machine.directoryEntries("\(home)/config") == ["inetrc"])
    #expect(machine.directoryEntries(home) == ["config", "logs"])
    #expect(machine.readText("\(tree.path)/run/network/h1/relay.log") == "links")
    #expect(machine.directoryEntries("\(tree.path)/h1") == [])
  }

  @Test func whatCannotBeFetchedStaysAndIsNamed() async throws {
    let host = ScriptedHost(name: "h1", clock: LeapingClock()) { _, _ in ScriptedProcess() }
    host.refuse(SystemFailure(.timedOut, "h1 is out of reach"))
    let files = files(on: host)
    let told = "files of the run in \(tree.path)/h1/token on h1, because of: h1 is out of reach"
    #expect(await files.bringHome(keepsRest: false) == [told])
    host.refuse(nil)
    #expect(await files.bringHome(keepsRest: false) == [])
  }
}

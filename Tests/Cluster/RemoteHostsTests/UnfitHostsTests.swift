import Environment
import Hosts
import RemoteHosts
import TestNeeds
import TestSupport
import Testing

/// Hosts that cannot be used: the error says which one and what to do, and the others are left.
@Suite(.needs(.processes)) struct UnfitHostsTests {
  private func refusal(_ some: SeveralHosts) async throws -> String {
    let failure = await #expect(throws: SystemFailure.self) { try await some.reached() }
    #expect(await eventually { some.servers.allSatisfy { $0.connections().isEmpty } })
    return "\(try #require(failure))"
  }

  @Test(.needs(.root)) func aDirectoryFromWhichNothingRuns() async throws {
    let text = try await refusal(SeveralHosts(2, mount: "noexec"))
    #expect(
      text.hasPrefix("host a: cannot execute programs in ") && text.contains("noexec"), "\(text)")
  }

  @Test(.needs(.root)) func aFullDisk() async throws {
    let text = try await refusal(SeveralHosts(2, mount: "size=1m"))
    #expect(text.hasPrefix("host a: could not write stoat-node to "), "\(text)")
    #expect(text.contains("MB of free space"), "\(text)")
  }

  @Test func anotherArchitecture() async throws {
    let some = try await SeveralHosts(2)
    let home = some.servers[0].home
    try await LocalHost().write("#!/bin/sh\necho Linux mips\n", to: "\(home)/uname", mode: 0o755)
    // A forced command sets the PATH whatever the user's shell is.
    let server = some.servers[0]
    let command = try server.scratch.script(
      "login", #"PATH=$HOME:$PATH exec /bin/sh -c "$SSH_ORIGINAL_COMMAND""#)
    let key = try #require(LocalHost().readText(server.key + ".pub"))
    try server.scratch.write("authorized_keys", "command=\"\(command)\" \(key)")
    let text = try await refusal(some)
    #expect(text.hasPrefix("host a: the host runs Linux mips"), "\(text)")
  }
}

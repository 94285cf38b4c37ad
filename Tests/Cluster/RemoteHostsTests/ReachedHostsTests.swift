import Environment
import Glibc
import Hosts
import SSH
import TestSupport
import TestNeeds
import Testing

@testable import RemoteHosts

@Suite(.needs(.processes)) struct ReachedHostsTests {
  @Test func hostsGetTheirProgramOnceAndDoWhatTheyAreAsked() async throws {
    let some = try await SeveralHosts()
    let hosts = try await some.reached()
    #expect(hosts.hosts.map(\.address) == ["127.0.0.1", "127.0.0.2", "127.0.0.3"])
    for host in hosts.hosts {
      #expect(host.directory == some.directory(host.reach.entry.name))
      let command = Command(host.nodeExecutable, ["--version"])
      #expect(try await host.host.run(command, timeout: .seconds(10)).succeeded)
    }
    await hosts.close()
    let before = LocalHost().files(at: hosts.hosts.map(\.nodeExecutable))
    let again = try await some.reached()
    #expect(again.hosts.map(\.survey.hasProgram) == [true, true, true])
    await again.close()
    #expect(LocalHost().files(at: hosts.hosts.map(\.nodeExecutable)) == before)
  }

  @Test func theOthersAreLeftIfOneHostIsDown() async throws {
    let some = try await SeveralHosts()
    some.servers[1].stop()
    let failure = await #expect(throws: SystemFailure.self) { try await some.reached() }
    #expect("\(try #require(failure))".hasPrefix("host b: "))
    // A server's process ends a moment after its connection is closed.
    #expect(await eventually { [0, 2].allSatisfy { some.servers[$0].connections().isEmpty } })
  }

  @Test func oneRunAtATimeUsesADirectory() async throws {
    let some = try await SeveralHosts(2)
    let hosts = try await some.reached()
    let failure = await #expect(throws: SystemFailure.self) { try await some.reached() }
    let text = "\(try #require(failure))"
    #expect(failure?.kind == .addressInUse)
    #expect(text.contains("another run is using") && text.contains("a") && text.contains("b"))
    // A controller that dies leaves no lock; whoever only looks needs none.
    let inventory = try some.inventory()
    let program = try SeveralHosts.program()
    let guests = try await ReachedHosts(
      inventory, options: some.options, program: program, isAlone: false)
    #expect(try await guests.hosts[1].host.facts().processors > 0)
    await guests.close()
    for server in some.servers { server.connections().forEach { kill($0, SIGKILL) } }
    let next = try await some.reached()
    await next.close()
    await hosts.close()
  }

  @Test func oneDirectoryOfOneMachineIsOneHost() async throws {
    let some = try await SeveralHosts(2)
    let shared = some.directory("a")
    let inventory = try some.inventory { $0.directory = shared }
    let program = try SeveralHosts.program()
    let failure = await #expect(throws: SystemFailure.self) {
      try await ReachedHosts(inventory, options: some.options, program: program)
    }
    #expect("\(try #require(failure))".hasPrefix("the hosts a and b are the same machine"))
  }

  @Test func whatAShellPrintsDisturbsNobody() async throws {
    let some = try await SeveralHosts(1)
    try await LocalHost().write(
      "echo welcome; echo to all >&2\n", to: some.servers[0].home + "/.bashrc", mode: 0o600)
    let hosts = try await some.reached()
    #expect(try await hosts.hosts[0].host.facts().processors > 0)
    await hosts.close()
  }

  @Test func aDirectoryThatCannotBeMadeIsAnError() async throws {
    let some = try await SeveralHosts(1)
    let inventory = try some.inventory { $0.directory = "/proc/stoat" }
    let program = try SeveralHosts.program()
    let failure = await #expect(throws: SystemFailure.self) {
      try await ReachedHosts(inventory, options: some.options, program: program)
    }
    let text = "\(try #require(failure))"
    #expect(text.hasPrefix("host a: the host cannot be used: ") && text.contains("/proc/stoat"))
  }

  @Test func aProgramThatIsDamagedIsBroughtAnew() async throws {
    let some = try await SeveralHosts(1)
    let hosts = try await some.reached()
    await hosts.close()
    let path = hosts.hosts[0].nodeExecutable
    try await LocalHost().write("damaged", to: path, mode: 0o700)
    let again = try await some.reached()
    #expect(try await again.hosts[0].host.facts().processors > 0)
    await again.close()
  }

  @Test func aReviewKnowsClockDiskAndWays() async throws {
    let some = try await SeveralHosts(2)
    let hosts = try await some.reached()
    let review = try await HostReview(of: hosts.hosts[0])
    let clock = try #require(review.clock)
    // Both are the same machine.
    #expect(clock.offset >= .zero - clock.error && clock.offset <= clock.error)
    #expect(try #require(review.freeBytes) > 0)
    #expect(try await hosts.closedPaths(port: 12_001).isEmpty)
    await hosts.close()
  }
}

import Environment
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Agent

/// How agents begin and end.
@Suite(.needs(.processes), .timeLimit(.minutes(5))) struct LifeTests {
  private let scratch: ScratchDirectory
  private let token = "life-\(UInt64.random(in: 0 ... .max))"

  init() throws { scratch = try ScratchDirectory() }

  private func opener() -> AgentOpener {
    LocalAgent.opener(program: StoatProgram.path("stoat-node"), directory: scratch.file("agent"))
  }

  private var variables: [String: String] { ["PATH": "/usr/bin:/bin", RunMark.variable: token] }

  /// The agent's own process.
  private func agent(of host: AgentHost) async throws -> ProcessIdentity {
    let text = try #require(try await host.text(of: "/proc/self/stat"))
    let number = try #require(text.split(separator: " ").first.flatMap { Int32($0) })
    return try #require(LocalHost().identity(of: number))
  }

  private func failure(of command: Command, on host: AgentHost) async -> SystemFailure? {
    do throws(SystemFailure) {
      _ = try await host.run(command, timeout: .seconds(200))
      return nil
    } catch {
      return error
    }
  }

  private func daemon(_ script: String) -> Daemon {
    Daemon(
      "/bin/sh", ["-c", script], environment: variables, workingDirectory: scratch.path,
      output: scratch.file("output"))
  }

  /// Nothing but daemons outlives the channel.
  @Test(arguments: [SIGTERM, SIGHUP, 0]) func itEndsWithItsChannel(signal: Int32) async throws {
    let host = AgentHost(name: "h1", patience: .ofTests, open: opener())
    let agent = try await agent(of: host)
    let daemon = try await host.spawn(daemon("exec sleep 300"))
    let claim = try await host.claim("127.89.1.\(signal + 1)", port: 22_100, whenFree: [])
    async let failure = failure(
      of: Command("/bin/sleep", ["301"], environment: variables), on: host)
    #expect(await eventually { LocalHost().processes(marked: token).count == 2 })
    if signal == 0 { await host.close() } else { #expect(LocalHost().signal(agent, signal)) }
    #expect(await failure?.description.contains("/bin/sleep on h1 is indeterminate") == true)
    #expect(await eventually { !LocalHost().isAlive(agent) })
    #expect(LocalHost().processes(marked: token) == [daemon].map { asLocal($0) })
    // The next agent finds the daemon, and takes the address again if it is still wanted.
    #expect(try await host.state(of: daemon) == .running)
    #expect(try await host.processes(marked: token) == [daemon])
    let isTaken = await LocalHost().accepts(
      "127.89.1.\(signal + 1)", port: 22_100, timeout: .seconds(10))
    #expect(isTaken == (signal != 0))
    await claim.release()
    #expect(try await host.end(daemon, grace: .zero))
    await host.close()
  }

  private func asLocal(_ process: ProcessIdentity) -> ProcessIdentity {
    var process = process
    process.host = HostName.controller
    return process
  }

  /// With the exit code of a program that was not killed by it.
  @Test(arguments: ["TERM", "INT", "HUP"]) func aSignalEndsItInOrder(signal: String) async throws {
    let script = """
      mkfifo in; exec 3<>in
      "$0" agent --directory agent <&3 >out & agent=$!
      until [ -s out ]; do sleep 0.01; done
      kill -\(signal) $agent; wait $agent
      """
    let command = Command(
      "/bin/sh", ["-c", script, StoatProgram.path("stoat-node")], environment: variables,
      workingDirectory: scratch.path)
    let result = try await LocalHost().run(command, timeout: .seconds(200))
    #expect(result.ending == .exited(0))
  }

  /// An agent that is killed cannot end its command, nor say what came of it; the next one ends it.
  @Test func killedInTheMiddle() async throws {
    let host = AgentHost(name: "h1", patience: .ofTests, open: opener())
    let agent = try await agent(of: host)
    let script = "echo begun >> \(scratch.file("lines")); exec sleep 302"
    async let failure = failure(
      of: Command("/bin/sh", ["-c", script], environment: variables), on: host)
    #expect(await eventually { LocalHost().readText(scratch.file("lines")) == "begun\n" })
    #expect(LocalHost().signal(agent, SIGKILL))
    #expect(await failure?.description.contains("indeterminate: the agent exited") == true)
    #expect(await eventually { LocalHost().processes(marked: token) == [] })
    #expect(LocalHost().readText(scratch.file("lines")) == "begun\n")
    await host.close()
  }

  @Test func anotherVersionIsRefusedBeforeAnythingIsTouched() async throws {
    let host = AgentHost(name: "h1", program: "9.9.9", patience: .ofTests, open: opener())
    let failure = await #expect(throws: SystemFailure.self) { try await host.facts() }
    #expect(failure?.kind == .unavailable)
    #expect(failure?.description.contains("9.9.9") == true)
    #expect(failure?.description.contains(AgentProgram.version) == true)
    #expect(LocalHost().directoryEntries(scratch.path) == [])
  }

  /// A login shell may greet first, or say why there is no agent.
  @Test func whatAShellPrints() async throws {
    let program = StoatProgram.path("stoat-node")
    let greeting = "echo Welcome; head -c 5000 /dev/urandom; exec \(program) \"$@\""
    let noisy = try scratch.write("noisy", "#!/bin/sh\n\(greeting)\n")
    let broken = try scratch.write("broken", "#!/bin/sh\necho stoat-node: not found\n")
    for path in [noisy, broken] { #expect(chmod(path, 0o755) == 0) }
    let host = AgentHost(
      name: "h1", patience: .ofTests,
      open: LocalAgent.opener(program: noisy, directory: scratch.file("agent")))
    #expect(try await host.facts().processors > 0)
    await host.close()
    let other = AgentHost(
      name: "h2", patience: .ofTests,
      open: LocalAgent.opener(program: broken, directory: scratch.file("agent")))
    let failure = await #expect(throws: SystemFailure.self) { try await other.facts() }
    #expect(failure?.description.hasPrefix("h2 cannot be reached for ") == true)
    #expect(failure?.description.contains("but received: stoat-node: not found") == true)
  }

  /// Two controllers on one host: the second one is told who has the address.
  @Test func claimsOfTwoControllers() async throws {
    let (first, second) = (
      AgentHost(name: "h1", patience: .ofTests, open: opener()),
      AgentHost(name: "h1", patience: .ofTests, open: opener())
    )
    let agent = try await agent(of: first)
    _ = try await first.claim("127.89.2.1", port: 22_101, whenFree: [])
    let failure = await #expect(throws: SystemFailure.self) {
      try await second.claim("127.89.2.1", port: 22_101, whenFree: [])
    }
    #expect(failure?.kind == .addressInUse)
    #expect(failure?.description.contains("(process \(agent.pid): ") == true)
    await first.close()
    try await second.claim("127.89.2.1", port: 22_101, whenFree: []).release()
    await second.close()
  }

  @Test func onlyItsOwnAddressLeadsThere() async throws {
    let host = AgentHost(name: "h1", address: "192.0.2.7", patience: .ofTests, open: opener())
    let entrance = try await host.entrance(to: "192.0.2.7", port: 5)
    #expect(entrance.address == "192.0.2.7" && entrance.port == 5)
    let failure = await #expect(throws: SystemFailure.self) {
      try await host.entrance(to: "127.0.0.1", port: 5)
    }
    #expect(failure?.kind == .unavailable)
    #expect(failure?.description.contains("127.0.0.1:5 on h1") == true)
  }

  /// In a process of its own, where no other test opens anything.
  @Test func nothingIsLeft() async {
    await #expect(processExitsWith: .success) {
      let scratch = try ScratchDirectory()
      let opener = LocalAgent.opener(
        program: StoatProgram.path("stoat-node"), directory: scratch.file("agent"))
      var first = 0
      for number in 0..<50 {
        let host = AgentHost(name: "h1", patience: .ofTests, open: opener)
        _ = try await host.run(Command("/bin/true"), timeout: .seconds(60))
        await host.close()
        if number == 4 { first = openThings }
      }
      // One thing left a time would be 45 more; the runtime has some threads of its own.
      let isSteady = await eventually { openThings < first + 20 }
      let isEmpty = LocalHost().directoryEntries(scratch.file("agent")) == []
      LocalHost().remove(scratch.path)
      exit(isSteady && isEmpty ? 0 : 1)
    }
  }
}

/// How many descriptors and threads this process has, and children that nobody has reaped.
private var openThings: Int {
  let host = LocalHost()
  let children = host.readText("/proc/self/task/\(getpid())/children") ?? ""
  return host.directoryEntries("/proc/self/fd").count
    + host.directoryEntries("/proc/self/task").count + children.split(separator: " ").count
}

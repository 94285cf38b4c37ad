import Environment
import Glibc
import Hosts
import TestNeeds
import Testing

/// Daemons on every kind of host.
@Suite(.needs(.processes)) struct ProcessTests {
  private let token = "test-\(UInt64.random(in: 0 ... .max))"

  private func daemon(_ script: String, in directory: String) -> Daemon {
    Daemon(
      "/bin/sh", ["-c", script],
      environment: ["PATH": "/usr/bin:/bin", RunMark.variable: token],
      workingDirectory: directory, output: "\(directory)/output")
  }

  private func awaitOutput(
    _ text: String, in directory: String, on host: any Host
  ) async throws -> Bool {
    try await eventually { try await host.text(of: "\(directory)/output") == text }
  }

  @Test(arguments: everyHost)
  func daemonHasItsOwnSessionAndWritesToItsFile(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let identity = try await host.spawn(daemon("pwd; exec sleep 300", in: directory))
      #expect(try await awaitOutput("\(directory)\n", in: directory, on: host))
      #expect(try await host.state(of: identity) == .running)
      #expect(identity.host == host.name)
      #expect(try await identity.bootID == host.facts().bootID)
      let stat = try #require(try await host.text(of: "/proc/\(identity.pid)/stat"))
      #expect(stat.split(separator: ")").last?.split(separator: " ")[3] == "\(identity.pid)")
      // The output comes before the exec that makes the shell a sleep.
      #expect(
        try await eventually {
          try await host.describe(identity).hasSuffix("\(identity.pid)\(host.onName): sleep 300")
        })
      #expect(try await host.end(identity, grace: .seconds(30)))
      #expect(try await host.state(of: identity) == .over)
      // It was reaped: there is no process with this number, not even one that has ended.
      #expect(try await host.text(of: "/proc/\(identity.pid)/stat") == nil)
    }
  }

  @Test(arguments: everyHost)
  func processThatIgnoresTermIsKilled(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let identity = try await host.spawn(
        daemon("trap '' TERM; echo ready; while :; do sleep 1; done", in: directory))
      #expect(try await awaitOutput("ready\n", in: directory, on: host))
      #expect(try await host.end(identity, grace: .milliseconds(200)))
      #expect(try await host.state(of: identity) == .over)
      _ = try await host.endMarked(token, grace: .zero)
    }
  }

  @Test(arguments: everyHost)
  func stoppedProcessIsSeenAndEnded(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let identity = try await host.spawn(daemon("exec sleep 300", in: directory))
      #expect(try await host.signal(identity, SIGSTOP))
      #expect(try await eventually { try await host.state(of: identity) == .stopped })
      #expect(try await host.end(identity, grace: .milliseconds(200)))
    }
  }

  @Test(arguments: everyHost)
  func awaitExitGivesUp(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let identity = try await host.spawn(daemon("exec sleep 300", in: directory))
      #expect(try await !host.awaitExit(identity, timeout: .milliseconds(50)))
      #expect(try await host.end(identity, grace: .zero))
    }
  }

  @Test(arguments: everyHost)
  func laterProcessWithTheSameNumberIsLeftAlone(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let identity = try await host.spawn(daemon("exec sleep 300", in: directory))
      var earlier = identity
      earlier.startTicks -= 1
      var otherBoot = identity
      otherBoot.bootID = "another"
      for stranger in [earlier, otherBoot] {
        #expect(try await host.state(of: stranger) == .over)
        #expect(try await !host.signal(stranger, SIGKILL))
        #expect(try await host.end(stranger, grace: .zero))
      }
      #expect(try await host.state(of: identity) == .running)
      #expect(try await host.end(identity, grace: .zero))
      #expect(try await !host.signal(identity, SIGKILL))
    }
  }

  @Test(arguments: everyHost)
  func markedProcessesAreFoundAndEndedAndOthersAreNot(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let script = "sleep 300 & (setsid sleep 300 &); echo ready; sleep 300"
      let parent = try await host.spawn(daemon(script, in: directory))
      var other = daemon("exec sleep 300", in: directory)
      other.environment[RunMark.variable] = "\(token)0"
      let stranger = try await host.spawn(other)
      #expect(try await awaitOutput("ready\n", in: directory, on: host))
      #expect(try await eventually { try await host.processes(marked: token).count == 4 })
      #expect(try await host.processes(marked: token).contains(parent))
      #expect(try await host.marks(under: directory).tokens == [token, "\(token)0"])
      #expect(try await host.marks(under: "\(directory)/elsewhere").tokens == [])
      #expect(try await host.endMarked(token, grace: .seconds(1)) == [])
      #expect(try await host.processes(marked: token) == [])
      #expect(try await host.state(of: stranger) == .running)
      #expect(try await host.end(stranger, grace: .zero))
    }
  }

  @Test(arguments: everyHost)
  func daemonInAMissingDirectoryIsAnError(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      var request = daemon("true", in: directory)
      request.workingDirectory = "/nowhere"
      let failure = await #expect(throws: SystemFailure.self) { try await host.spawn(request) }
      #expect(failure?.description.contains("/bin/sh in /nowhere") == true)
    }
  }

  @Test(arguments: everyHost)
  func cancelledTaskStillWaits(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let identity = try await host.spawn(daemon("exec sleep 300", in: directory))
      let task = Task { try await host.end(identity, grace: .seconds(30)) }
      task.cancel()
      #expect(try await task.value)
    }
  }
}

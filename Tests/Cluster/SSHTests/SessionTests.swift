import Environment
import Glibc
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

extension SSHServer {
  /// What a test starts from: the key that is let in, the known hosts, and nothing of the machine.
  var options: SSHOptions {
    var options = SSHOptions()
    options.config = ConfigReader.builtIn.config("/dev/null", home: home)
    options.identityFiles = [key]
    options.knownHostsFiles = [knownHosts]
    options.agentSocket = nil
    return options
  }

  /// Where it is.
  var destination: SSHDestination { SSHDestination(host: address, port: port) }

  /// Logs in.
  func open(_ options: SSHOptions? = nil, timeout: Duration = .seconds(60)) async throws
    -> SSHSession
  {
    try await .open(to: destination, options ?? self.options, timeout: timeout)
  }

  /// Why nobody is let in.
  func refusal(_ options: SSHOptions, timeout: Duration = .seconds(60)) async -> SystemFailure? {
    await failure(of: destination, options, timeout: timeout)
  }
}

/// Why there is no session; nil if there is one.
func failure(
  of destination: SSHDestination, _ options: SSHOptions, timeout: Duration
) async -> SystemFailure? {
  do throws(SystemFailure) {
    await (try await SSHSession.open(to: destination, options, timeout: timeout)).close()
    return nil
  } catch {
    return error
  }
}

@Suite("Commands over a session", .needs(.processes))
struct SessionTests {
  /// Ends only when nobody reads it any more.
  private static let endless = "while echo; do sleep 0.1; done"

  @Test("Input, both outputs and the status come through")
  func run() async throws {
    let server = try await SSHServer()
    let session = try await server.open()
    let input = Array("a\u{0}b\n".utf8)
    let result = try await session.run(
      "cat; echo wrong >&2; exit 3", input: input, timeout: .seconds(60))
    #expect(result.ending == .exited(3))
    #expect(result.output == input)
    #expect(result.errors == Array("wrong\n".utf8))
    let cut = try await session.run("echo 12345", outputLimit: 3, timeout: .seconds(60))
    #expect(cut.output == Array("123".utf8))
    #expect(cut.isCut)
    await session.close()
  }

  @Test("A status, a signal and a lost connection are three results")
  func endings() async throws {
    let server = try await SSHServer()
    let session = try await server.open()
    let exited = try await session.start("exit 7", timeout: .seconds(60))
    #expect(await exited.ending() == .exited(7))
    let killed = try await session.start("kill -KILL $$", timeout: .seconds(60))
    #expect(await killed.ending() == .killed("KILL"))
    let lost = try await session.start("echo begun; exec cat", timeout: .seconds(60))
    #expect(await lost.read(limit: 6) == Array("begun\n".utf8))
    for pid in server.connections() { kill(pid, SIGKILL) }
    guard case .lost(let reason) = await lost.ending() else {
      Issue.record("a lost connection has a status")
      return
    }
    #expect(reason.contains("was lost"))
    #expect(await lost.read() == [])
    await #expect(throws: SystemFailure.self) {
      _ = try await session.run("true", timeout: .seconds(60))
    }
    #expect(await session.ending() == reason)
    await session.close()
  }

  @Test("A host that goes silent is lost, and commands have a deadline")
  func silence() async throws {
    let server = try await SSHServer()
    var options = server.options
    (options.keepAlive, options.silence) = (.milliseconds(100), .seconds(3))
    let session = try await server.open(options)
    // Answers to its questions keep the session for longer than the bound.
    let result = try await session.run("sleep 4", timeout: .seconds(60))
    #expect(result.ending == .exited(0))
    let late = await #expect(throws: SystemFailure.self) {
      _ = try await session.run(Self.endless, timeout: .milliseconds(100))
    }
    #expect(late?.kind == .timedOut)
    let process = try await session.start("exec cat", timeout: .seconds(60))
    let stopped = server.connections()
    for pid in stopped { kill(pid, SIGSTOP) }
    guard case .lost(let reason) = await process.ending() else {
      Issue.record("a silent host gave a status")
      return
    }
    #expect(reason.contains("no data received"))
    for pid in stopped { kill(pid, SIGKILL) }
    await session.close()
  }

  @Test("Whoever is cancelled does not wait")
  func cancelled() async throws {
    let server = try await SSHServer()
    let session = try await server.open()
    let results = await withTaskGroup(of: Result<SSHResult, SystemFailure>.self) { group in
      for _ in 0..<20 {
        group.addTask {
          do throws(SystemFailure) {
            return .success(try await session.run(Self.endless, timeout: .seconds(900)))
          } catch {
            return .failure(error)
          }
        }
      }
      await LocalHost().pause(.milliseconds(100))
      group.cancelAll()
      return await group.reduce(into: []) { $0.append($1) }
    }
    let closed = SystemFailure(.failed, "the channel was closed locally")
    #expect(results == Array(repeating: .failure(closed), count: 20))
    // Once the programs have noticed, their channels are free again.
    let isFree = await eventually {
      (try? await session.run("true", timeout: .seconds(60)))?.ending == .exited(0)
    }
    #expect(isFree)
    await session.close()
  }

  /// In five sessions of twenty commands; a soak has ten with a hundred each.
  @Test("Many commands at once, where sshd allows ten in a session")
  func parallel() async throws {
    let commands = getenv("STOAT_COMMANDS").flatMap { Int(String(cString: $0)) } ?? 100
    let server = try await SSHServer()
    var sessions: [SSHSession] = []
    for _ in 0..<(commands > 100 ? 10 : 5) { try await sessions.append(server.open()) }
    let outputs = try await withThrowingTaskGroup(of: (Int, String).self) { group in
      for index in 0..<commands {
        let session = sessions[index % sessions.count]
        group.addTask {
          let result = try await session.run("echo \(index)", timeout: .seconds(120))
          return (index, String(decoding: result.output, as: UTF8.self))
        }
      }
      return try await group.reduce(into: [:]) { $0[$1.0] = $1.1 }
    }
    #expect(outputs == Dictionary(uniqueKeysWithValues: (0..<commands).map { ($0, "\($0)\n") }))
    for session in sessions { await session.close() }
  }

  @Test("What a shell prints first comes first, and a banner does not")
  func noise() async throws {
    let server = try await SSHServer(settings: ["Banner /etc/hostname"])
    try await LocalHost().write("echo noise\n", to: server.home + "/.bashrc", mode: 0o644)
    let session = try await server.open()
    let result = try await session.run("exec printf 'MAGIC%s' end", timeout: .seconds(60))
    let text = String(decoding: result.output, as: UTF8.self)
    #expect(text == "noise\nMAGICend" || text == "MAGICend")
    await session.close()
  }
}

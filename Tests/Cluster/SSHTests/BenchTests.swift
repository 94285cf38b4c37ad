import Environment
import Glibc
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

/// Our sessions and OpenSSH's programs do the same in turns. scripts/bench/ssh asks for many rounds
/// and shows what they took; otherwise one small round shows that both do it.
@Suite("Beside OpenSSH", .needs(.processes), .serialized)
struct BenchTests {
  private static let rounds = getenv("STOAT_SSH_ROUNDS").flatMap { Int(String(cString: $0)) }

  private static let commands =
    getenv("STOAT_SSH_COMMANDS").flatMap { Int(String(cString: $0)) } ?? 100

  private let server: SSHServer
  private let clock = MonotonicClock()

  init() async throws {
    server = try await SSHServer(settings: ["MaxSessions 100"])
  }

  @Test("Login and one command")
  func login() async throws {
    #expect(server.port > 0)
    try await compare("login and true") {
      let session = try await server.open()
      try await runTrue(on: session)
      await session.close()
    } theirs: {
      try await client("ssh", [server.address, "true"])
    }
  }

  @Test("Commands over one session, and over a ControlMaster")
  func commands() async throws {
    let count = Self.rounds == nil ? 5 : Self.commands
    let session = try await server.open()
    let control = "ControlPath=" + server.scratch.file("control")
    let master = try startMaster(control)
    #expect(await eventually { access(server.scratch.file("control"), F_OK) == 0 })
    try await compare("\(count) commands") {
      for _ in 0..<count {
        try await runTrue(on: session)
      }
    } theirs: {
      for _ in 0..<count { try await client("ssh", ["-o", control, server.address, "true"]) }
    }
    await session.close()
    LocalHost().signal(master, SIGTERM)
    #expect(await LocalHost().awaitExit(of: [master], timeout: .seconds(60)) == [])
  }

  @Test("A file through the input of a program, and by scp")
  func upload() async throws {
    let size = Self.rounds == nil ? 1 << 20 : 100_000_000
    let bytes = [UInt8](unsafeUninitializedCapacity: size) { buffer, count in
      for index in 0..<size { buffer[index] = UInt8(truncatingIfNeeded: index &* 31 &+ index >> 8) }
      count = size
    }
    let source = try server.scratch.write("source", "")
    let file = open(source, O_WRONLY)
    #expect(write(file, bytes, size) == size)
    close(file)
    let ours = server.scratch.file("ours")
    let theirs = server.scratch.file("theirs")
    let session = try await server.open()
    try await compare("\(size / 1_000_000) MB up") {
      let process = try await session.start("cat > \(ours)", timeout: .seconds(60))
      #expect(await process.feed(bytes) == size)
      #expect(await process.ending() == .exited(0))
      process.close()
    } theirs: {
      try await client("scp", [source, "\(server.address):\(theirs)"])
    }
    await session.close()
    #expect(LocalHost().read(ours, from: 0, limit: size + 1) == bytes)
    #expect(LocalHost().read(theirs, from: 0, limit: size + 1) == bytes)
  }

  private func runTrue(on session: SSHSession) async throws {
    let result = try await session.run("true", timeout: .seconds(60))
    #expect(result.ending == .exited(0))
  }

  /// Does both in turns and shows the median of each and of the ratios.
  private func compare(
    _ what: String, ours: () async throws -> Void, theirs: () async throws -> Void
  ) async throws {
    var pairs: [(ours: Double, theirs: Double)] = []
    for _ in 0..<(Self.rounds ?? 1) {
      pairs.append((try await seconds(ours), try await seconds(theirs)))
    }
    guard Self.rounds != nil else { return }
    func median(_ values: [Double]) -> Double { values.sorted()[values.count / 2] }
    let ratio = median(pairs.map { $0.ours / $0.theirs })
    func written(_ value: Double) -> String { String((value * 1000).rounded() / 1000) }
    print(
      "bench-ssh: \(what): ours \(written(median(pairs.map(\.ours)))) s, "
        + "OpenSSH \(written(median(pairs.map(\.theirs)))) s, ratio \(written(ratio))")
  }

  private func seconds(_ body: () async throws -> Void) async throws -> Double {
    let start = clock.now()
    try await body()
    return (clock.now() - start).seconds
  }

  /// What OpenSSH's programs need to log in as the user of the tests.
  private var options: [String] {
    [
      "-F", "none", "-i", server.key, "-o", "UserKnownHostsFile=\(server.knownHosts)", "-o",
      "Port=\(server.port)", "-o", "BatchMode=yes",
    ]
  }

  /// The connection that others go over; without it each would make its own.
  private func startMaster(_ control: String) throws -> ProcessIdentity {
    try LocalHost().spawn(
      Daemon(
        "/usr/bin/ssh", options + ["-o", control, "-MN", server.address], environment: [:],
        workingDirectory: "/", output: server.scratch.file("master")))
  }

  /// Runs one of OpenSSH's programs as the user of the tests.
  private func client(_ program: String, _ arguments: [String]) async throws {
    let result = try await LocalHost().run(
      Command("/usr/bin/\(program)", options + arguments), timeout: .seconds(60))
    #expect(result.succeeded, "\(result.errors)")
  }
}

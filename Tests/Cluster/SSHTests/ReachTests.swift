import Environment
import Glibc
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

@Suite("Reaching hosts", .needs(.processes))
struct ReachTests {
  private static let address = "127.0.0.3"

  /// Options that are as good as any: no login is reached.
  private var options: SSHOptions {
    var options = SSHOptions()
    options.config = ConfigReader.builtIn.config("/dev/null", home: "/nowhere")
    options.knownHostsFiles = []
    return options
  }

  /// A port on which somebody listens who never takes a connection, or on which nobody does.
  private func claim() throws -> (claim: AddressClaim, port: Int) {
    // Between the ports of SocketTests and those of SSHServer, above those of runs.
    for port in 31_100..<31_200 {
      if let claim = try? LocalHost().claim(Self.address, port: port) { return (claim, port) }
    }
    throw SystemFailure(.addressInUse, "no port is free")
  }

  @Test("Nobody listens")
  func closed() async throws {
    let (claim, port) = try claim()
    await claim.release()
    let failure = await failure(
      of: SSHDestination(host: Self.address, port: port), options, timeout: .seconds(60))
    #expect(failure?.kind == .unavailable)
    #expect(failure?.description.contains("\(Self.address), port \(port)") == true)
    #expect(failure?.description.contains("refused") == true)
  }

  @Test("Somebody takes the connection and says nothing")
  func silent() async throws {
    let (claim, port) = try claim()
    let destination = SSHDestination(host: Self.address, port: port)
    let failure = await failure(of: destination, options, timeout: .milliseconds(300))
    #expect(failure?.kind == .timedOut)
    #expect(failure?.description.contains("no banner") == true, "\(String(describing: failure))")
    await claim.release()
  }

  @Test("A login is given up")
  func givenUp() async throws {
    let (claim, port) = try claim()
    let destination = SSHDestination(host: Self.address, port: port)
    let options = options
    let failures = await withTaskGroup(of: SystemFailure?.self) { group in
      group.addTask { await failure(of: destination, options, timeout: .seconds(900)) }
      await LocalHost().pause(.milliseconds(50))
      group.cancelAll()
      return await group.reduce(into: []) { $0.append($1) }
    }
    #expect(failures.first??.description.contains("cancelled") == true, "\(failures)")
    await claim.release()
  }

  @Test("Nobody answers at all")
  func down() async throws {
    let (claim, port) = try claim()
    await claim.release()
    // A listener whose queue is full drops what else comes, as a host that is down does.
    let listener = makeSocket(port: port) { bind($0, $1, $2) }
    #expect(listen(listener, 1) == 0)
    let queue = (0..<8).map { _ in makeSocket(port: port) { connect($0, $1, $2) } }
    let failure = await failure(
      of: SSHDestination(host: Self.address, port: port), options, timeout: .milliseconds(300))
    #expect(failure?.kind == .timedOut)
    #expect(
      failure?.description.contains("no connection") == true, "\(String(describing: failure))")
    for descriptor in queue + [listener] { close(descriptor) }
  }

  /// A non-blocking socket, which `attach` binds or connects to the port.
  private func makeSocket(
    port: Int, _ attach: (Int32, UnsafePointer<sockaddr>, socklen_t) -> Int32
  ) -> Int32 {
    let descriptor = socket(
      AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue), 0)
    var one: Int32 = 1
    setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &one, socklen_t(MemoryLayout<Int32>.size))
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_port = in_port_t(port).bigEndian
    inet_pton(AF_INET, Self.address, &address.sin_addr)
    withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        _ = attach(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    return descriptor
  }

  @Test("Something else than sshd answers")
  func notSSH() async throws {
    let server = try await SSHServer()
    let wrong = try await server.open()
    // sshd itself would be greeted by what a program of ours says.
    let script =
      "import socket; s = socket.create_server(('127.0.0.1', 0)); "
      + "print(s.getsockname()[1], flush=True); c = s.accept()[0]; "
      + "c.sendall(b'HTTP/1.1 400\\r\\n'); c.close()"
    let process = try await wrong.start("exec python3 -c \"\(script)\"", timeout: .seconds(60))
    let line = String(decoding: await process.read(limit: 6), as: UTF8.self)
    let port = try #require(Int(line.prefix { $0.isNumber }))
    let failure = await failure(
      of: SSHDestination(host: "127.0.0.1", port: port), options, timeout: .seconds(60))
    #expect(failure?.description.contains("SSH handshake failed") == true)
    await wrong.close()
  }

  @Test("A name is looked up, and its addresses are tried in turn")
  func name() async throws {
    let server = try await SSHServer()
    var options = server.options
    let key = LocalHost().readText(server.scratch.file("host.pub")) ?? ""
    options.knownHostsFiles = [
      try server.scratch.write("names", "[localhost]:\(server.port) \(key)")
    ]
    let destination = SSHDestination(host: "LocalHost", port: server.port)
    #expect(await failure(of: destination, options, timeout: .seconds(60)) == nil)
  }
}

@Suite("Through other hosts", .needs(.processes))
struct JumpTests {
  @Test("Each host on the way has its own key, user and errors", arguments: ConfigReader.allCases)
  func jump(reader: ConfigReader) async throws {
    let first = try await SSHServer(at: "127.0.0.1")
    let second = try await SSHServer(at: "127.0.0.2")
    func block(_ name: String, _ server: SSHServer, _ more: String = "") -> String {
      """
      Host \(name)
        HostName \(server.address)
        Port \(server.port)
        IdentityFile \(server.key)
        UserKnownHostsFile \(server.knownHosts)
        GlobalKnownHostsFile none
        \(more)

      """
    }
    let config = try first.scratch.write(
      "config", block("gate", first) + block("inner", second, "ProxyJump gate"))
    var options = SSHOptions()
    options.config = reader.config(config, home: first.home)
    options.agentSocket = nil
    let inner = SSHDestination(host: "inner")
    let session = try await SSHSession.open(to: inner, options, timeout: .seconds(60))
    let bytes = [UInt8](repeating: 7, count: 3 << 20)
    let result = try await session.run("cat", input: bytes, timeout: .seconds(60))
    #expect(result.output == bytes)
    #expect(session.place.contains("127.0.0.2"))
    let process = try await session.start("exec cat", timeout: .seconds(60))
    // The way leads through the first one.
    for pid in first.connections() { kill(pid, SIGKILL) }
    guard case .lost = await process.ending() else {
      Issue.record("the way was cut, and there is a status")
      return
    }
    await session.close()

    second.stop()
    let down = await failure(of: inner, options, timeout: .seconds(60))
    #expect(down?.description.contains("127.0.0.1:\(first.port) refused TCP forward") == true)
    #expect(down?.isTemporary == true)
    try first.writeKnownHosts(key: first.key)
    let changed = await failure(of: inner, options, timeout: .seconds(60))
    #expect(changed?.description.contains("127.0.0.1:\(first.port) has CHANGED") == true)
  }
}

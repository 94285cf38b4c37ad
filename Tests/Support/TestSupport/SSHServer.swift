import Environment
import Glibc
import Hosts

/// An sshd of one test on an address of this machine, run by the user of the tests, who may log in
/// with `key`. It ends when the fixture does.
package final class SSHServer: Sendable {
  /// Where it listens.
  package let address: String
  /// On which port.
  package let port: Int
  /// The file of a private key that is let in, without a passphrase.
  package let key: String
  /// A file with its host keys, under its address.
  package let knownHosts: String
  /// The directory with its files.
  package let scratch: ScratchDirectory
  /// An empty directory that commands find as their home, and not the one of whoever runs the
  /// tests: shells would read files there.
  package let home: String
  private let process: ProcessIdentity

  /// Starts one; `settings` are lines of its configuration that come before the usual ones. In a
  /// network namespace it has the usual port. `launcher` is a command that runs the one after it.
  package init(
    at address: String = "127.0.0.1", inside namespace: String? = nil, settings: [String] = [],
    launcher: [String] = []
  ) async throws {
    self.address = address
    scratch = try ScratchDirectory()
    key = scratch.file("id")
    knownHosts = scratch.file("known_hosts")
    // sshd trusts no file that others could have written.
    chmod(scratch.path, 0o700)
    home = scratch.file("home")
    let host = LocalHost()
    try host.makeDirectory(home)
    try await Self.makeKey(at: key)
    try await Self.makeKey(at: scratch.file("host"))
    try scratch.write("authorized_keys", host.readText(key + ".pub") ?? "")
    port = try namespace == nil ? Self.freePort(at: address) : 22
    let lines = [
      "ListenAddress \(address)", "Port \(port)", "HostKey \(scratch.file("host"))",
      "AuthorizedKeysFile \(scratch.file("authorized_keys"))", "UsePAM no", "StrictModes no",
      "PidFile none", "PermitRootLogin yes", "PrintMotd no", "MaxStartups 100",
      "SetEnv HOME=\(home)", "Subsystem sftp internal-sftp",
    ]
    let configuration = try scratch.write(
      "sshd_config", (settings + lines).joined(separator: "\n") + "\n")
    // sshd does not start without it, and on most machines a service makes it.
    mkdir("/run/sshd", 0o755)
    let command = ["/usr/sbin/sshd", "-D", "-e", "-f", configuration]
    let words = (namespace.map { ["/usr/sbin/ip", "netns", "exec", $0] } ?? launcher) + command
    process = try host.spawn(
      Daemon(
        words[0], Array(words.dropFirst()),
        environment: ["PATH": "/usr/sbin:/usr/bin:/bin"], workingDirectory: "/",
        output: scratch.file("log")))
    try writeKnownHosts(key: scratch.file("host"))
    let deadline = ContinuousClock.now + .seconds(60)
    while !log.contains("Server listening") {
      guard host.isAlive(process), ContinuousClock.now < deadline else {
        stop()
        throw SystemFailure(.failed, "sshd did not start: \(log)")
      }
      await host.pause(.milliseconds(10))
    }
  }

  deinit {
    stop()
  }

  /// What sshd has logged.
  package var log: String { LocalHost().readText(scratch.file("log")) ?? "" }

  /// Ends sshd itself; who is logged in stays.
  package func stop() {
    LocalHost().signal(process, SIGKILL)
    _ = LocalHost().isAlive(process)
  }

  /// The processes of sshd that serve those who are logged in: one each, and for an ordinary user
  /// another one below it, which goes on without the first.
  package func connections() -> [Int32] {
    let host = LocalHost()
    let processes = host.directoryEntries("/proc").compactMap(Int32.init)
    let parents = processes.map { pid in
      let status = host.readText("/proc/\(pid)/status") ?? ""
      let line = status.split(separator: "\n").first { $0.hasPrefix("PPid:") }
      return line?.split(whereSeparator: \.isWhitespace).last.flatMap { Int32($0) }
    }
    func children(of parent: Int32) -> [Int32] {
      processes.indices.filter { parents[$0] == parent }.map { processes[$0] }
    }
    let first = children(of: process.pid)
    let second = first.flatMap(children).filter { pid in
      (host.readText("/proc/\(pid)/cmdline") ?? "").hasPrefix("sshd")
    }
    return first + second
  }

  /// Writes `knownHosts`, with the public half of `key` for this server.
  package func writeKnownHosts(key: String) throws {
    let text = LocalHost().readText(key + ".pub") ?? ""
    let place = port == 22 ? address : "[\(address)]:\(port)"
    try scratch.write("known_hosts", "\(place) \(text)")
  }

  /// Makes a pair of keys without asking; `type` is as for ssh-keygen.
  package static func makeKey(
    at path: String, type: String = "ed25519", passphrase: String = ""
  ) async throws {
    let result = try await LocalHost().run(
      Command("/usr/bin/ssh-keygen", ["-q", "-t", type, "-N", passphrase, "-f", path]),
      timeout: .seconds(60))
    guard result.succeeded else {
      throw SystemFailure(.failed, "ssh-keygen: \(result.errors)")
    }
  }

  /// Picks a port below the ephemeral range and above those of runs (`NodeLayout`) and of
  /// `SocketTests`: a concurrent run needs its ports to stay free while a node is down.
  private static func freePort(at address: String) throws(SystemFailure) -> Int {
    for _ in 0..<200 {
      let port = Int.random(in: 31_200..<32_700)
      if (try? LocalHost().checkFree(address, port: port)) != nil { return port }
    }
    throw SystemFailure(.addressInUse, "no port is free at \(address)")
  }
}

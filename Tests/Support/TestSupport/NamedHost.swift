package import Environment
package import Hosts

/// This machine under another name, for tests of runs on several hosts: it knows only the processes
/// that were started through it.
package struct NamedHost: Host {
  /// The name under which it is known.
  package let name: String
  private let machine = LocalHost()
  /// Says in the environment of a process to which of the hosts it belongs.
  private static let variable = "STOAT_TEST_HOST"

  /// This machine as `name`.
  package init(_ name: String) { self.name = name }

  private func inside(_ identity: ProcessIdentity) -> ProcessIdentity {
    var identity = identity
    // One of another host is none of this machine's, as it would be with real ones.
    if identity.host == name { identity.host = machine.name }
    return identity
  }

  private func outside(_ identity: ProcessIdentity) -> ProcessIdentity {
    var identity = identity
    identity.host = name
    return identity
  }

  /// The machine's facts.
  package func facts() async throws(SystemFailure) -> HostFacts { try machine.facts() }

  /// Runs a command that belongs to this host.
  package func run(
    _ command: Command, timeout: Duration
  ) async throws(SystemFailure) -> CommandResult {
    var command = command
    command.environment[Self.variable] = name
    return try await machine.run(command, timeout: timeout)
  }

  /// Starts a daemon that belongs to this host.
  package func spawn(_ daemon: Daemon) async throws(SystemFailure) -> ProcessIdentity {
    var daemon = daemon
    daemon.environment[Self.variable] = name
    return outside(try machine.spawn(daemon))
  }

  /// Signals a process of this host.
  @discardableResult
  package func signal(
    _ identity: ProcessIdentity, _ signal: Int32
  ) async throws(SystemFailure) -> Bool {
    machine.signal(inside(identity), signal)
  }

  /// What a process of this host does.
  package func state(of identity: ProcessIdentity) async throws(SystemFailure) -> ProcessState {
    try machine.state(of: inside(identity))
  }

  /// Waits for processes of this host.
  package func awaitExit(
    of identities: [ProcessIdentity], timeout: Duration
  ) async throws(SystemFailure) -> [ProcessIdentity] {
    await machine.awaitExit(of: identities.map(inside), timeout: timeout).map(outside)
  }

  /// The marked processes that belong to this host.
  package func processes(
    marked token: String
  ) async throws(SystemFailure) -> [ProcessIdentity] {
    let own = Array("\(Self.variable)=\(name)".utf8)
    return machine.processes(marked: token).filter { identity in
      let environment = machine.read("/proc/\(identity.pid)/environ", from: 0, limit: 1 << 20)
      return environment?.split(separator: 0).contains { $0.elementsEqual(own) } == true
    }.map(outside)
  }

  /// The machine's marks.
  package func marks(under directory: String) async throws(SystemFailure) -> MarkSearch {
    machine.marks(under: directory)
  }

  /// Writes a piece of a file.
  package func write(_ piece: FilePiece) async throws(SystemFailure) {
    try await machine.write(piece)
  }

  /// What a file holds.
  package func sum(of path: String) async throws(SystemFailure) -> FileSum? {
    await machine.sum(of: path)
  }

  /// Reads a part of a file.
  package func read(
    _ path: String, from start: Int, limit: Int
  ) async throws(SystemFailure) -> [UInt8]? {
    machine.read(path, from: start, limit: limit)
  }

  /// What lies at these paths.
  package func files(at paths: [String]) async throws(SystemFailure) -> [FileFacts?] {
    machine.files(at: paths)
  }

  /// Makes a directory.
  package func makeDirectory(_ path: String, mode: UInt32) async throws(SystemFailure) {
    try machine.makeDirectory(path, mode: mode)
  }

  /// Removes what lies at a path.
  package func remove(_ path: String) async throws(SystemFailure) { machine.remove(path) }

  /// Whether somebody listens there.
  package func accepts(
    _ address: String, port: Int, timeout: Duration
  ) async throws(SystemFailure) -> Bool {
    await machine.accepts(address, port: port, timeout: timeout)
  }

  /// That very address.
  package func entrance(
    to address: String, port: Int
  ) async throws(SystemFailure) -> (address: String, port: Int) {
    machine.entrance(to: address, port: port)
  }

  /// Asks a socket.
  package func exchange(
    _ request: [UInt8], with socket: SocketPlace, until end: AnswerEnd, timeout: Duration
  ) async throws(SystemFailure) -> [UInt8] {
    try await machine.exchange(request, with: socket, until: end, timeout: timeout)
  }

  /// Claims an address of the machine.
  package func claim(
    _ address: String, port: Int, whenFree others: [Int]
  ) async throws(SystemFailure) -> AddressClaim {
    try machine.claim(address, port: port, whenFree: others)
  }
}

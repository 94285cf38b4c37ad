package import Environment
package import Hosts

// The calls of `Host`, as requests. An answer of another kind than the one that belongs to the
// request is a fault of the agent.
extension AgentHost {
  /// What the host is.
  package func facts() async throws(SystemFailure) -> HostFacts {
    guard case .facts(let facts) = try await ask(.facts) else { throw nonsense() }
    return facts
  }

  /// Runs a command there to its end.
  package func run(
    _ command: Command, timeout: Duration
  ) async throws(SystemFailure) -> CommandResult {
    guard case .result(let result) = try await ask(.run(command, timeout: timeout)) else {
      throw nonsense()
    }
    return result
  }

  /// Starts a daemon there; it goes on when the agent has ended.
  package func spawn(_ daemon: Daemon) async throws(SystemFailure) -> ProcessIdentity {
    guard let process = try await processes(.spawn(daemon)).first else { throw nonsense() }
    return process
  }

  /// Sends a signal to a process there.
  @discardableResult
  package func signal(
    _ identity: ProcessIdentity, _ signal: Int32
  ) async throws(SystemFailure) -> Bool {
    try await flag(.signal(identity, signal))
  }

  /// What a process does there.
  package func state(of identity: ProcessIdentity) async throws(SystemFailure) -> ProcessState {
    guard case .state(let state) = try await ask(.state(identity)) else { throw nonsense() }
    return state
  }

  /// Waits there until the processes are over.
  package func awaitExit(
    of identities: [ProcessIdentity], timeout: Duration
  ) async throws(SystemFailure) -> [ProcessIdentity] {
    try await processes(.awaitExit(identities, timeout: timeout))
  }

  /// The processes there with this mark.
  package func processes(
    marked token: String
  ) async throws(SystemFailure) -> [ProcessIdentity] {
    try await processes(.processes(marked: token))
  }

  /// The marks of processes that work in a directory there.
  package func marks(under directory: String) async throws(SystemFailure) -> MarkSearch {
    guard case .marks(let marks) = try await ask(.marks(under: directory)) else {
      throw nonsense()
    }
    return marks
  }

  /// Writes a piece of a file there.
  package func write(_ piece: FilePiece) async throws(SystemFailure) {
    _ = try await ask(.write(piece))
  }

  /// What a file there holds.
  package func sum(of path: String) async throws(SystemFailure) -> FileSum? {
    guard case .sum(let sum) = try await ask(.sum(path)) else { throw nonsense() }
    return sum
  }

  /// Part of a file there.
  package func read(
    _ path: String, from start: Int, limit: Int
  ) async throws(SystemFailure) -> [UInt8]? {
    guard case .bytes(let blob) = try await ask(.read(path, from: start, limit: limit)) else {
      throw nonsense()
    }
    return blob?.bytes
  }

  /// What lies at paths there.
  package func files(at paths: [String]) async throws(SystemFailure) -> [FileFacts?] {
    guard case .files(let files) = try await ask(.files(paths)) else { throw nonsense() }
    return files
  }

  /// Makes a directory there.
  package func makeDirectory(_ path: String, mode: UInt32) async throws(SystemFailure) {
    _ = try await ask(.makeDirectory(path, mode: Int(mode)))
  }

  /// Removes what is at a path there.
  package func remove(_ path: String) async throws(SystemFailure) {
    _ = try await ask(.remove(path))
  }

  /// Whether a connection from there is accepted.
  package func accepts(
    _ address: String, port: Int, timeout: Duration
  ) async throws(SystemFailure) -> Bool {
    try await flag(.accepts(address, port: port, timeout: timeout))
  }

  /// That very address, if it is the one at which the controller reaches the host.
  package func entrance(
    to address: String, port: Int
  ) async throws(SystemFailure) -> (address: String, port: Int) {
    guard address == self.address else {
      throw SystemFailure(
        .unavailable,
        "no route from here to \(address):\(port) on \(name): only "
          + (self.address.map { "ports at \($0)" } ?? "a host with an address of its own")
          + " can be reached")
    }
    return (address, port)
  }

  /// Asks a socket there.
  package func exchange(
    _ request: [UInt8], with socket: SocketPlace, until end: AnswerEnd, timeout: Duration
  ) async throws(SystemFailure) -> [UInt8] {
    let answer = try await ask(.exchange(Blob(request), socket, end, timeout: timeout))
    guard case .bytes(.some(let blob)) = answer else { throw nonsense() }
    return blob.bytes
  }

  /// Keeps an address there, as long as the agent runs and the claim is not released.
  package func claim(
    _ address: String, port: Int, whenFree others: [Int]
  ) async throws(SystemFailure) -> AddressClaim {
    let answer = try await ask(.claim(address, port: port, whenFree: others))
    guard case .claim(let claim) = answer else { throw nonsense() }
    return AddressClaim { [self] in await release(claim) }
  }

  /// The free space in a directory there, and which of these addresses the host reaches.
  package func probe(
    directory: String, addresses: [String] = [], port: Int = 0
  ) async throws(SystemFailure) -> HostProbe {
    let answer = try await ask(.probe(directory: directory, addresses: addresses, port: port))
    guard case .probe(let probe) = answer else { throw nonsense() }
    return probe
  }

  private func processes(
    _ request: AgentRequest
  ) async throws(SystemFailure) -> [ProcessIdentity] {
    guard case .processes(var processes) = try await ask(request) else { throw nonsense() }
    for place in processes.indices { processes[place].host = name }
    return processes
  }

  private func flag(_ request: AgentRequest) async throws(SystemFailure) -> Bool {
    guard case .flag(let flag) = try await ask(request) else { throw nonsense() }
    return flag
  }

  private func nonsense() -> SystemFailure {
    SystemFailure(.failed, "the agent on \(name) sent a response of the wrong type")
  }
}

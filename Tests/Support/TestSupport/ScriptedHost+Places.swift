package import Environment
import Harness
package import Hosts
import SystemControl

/// What lies on a scripted host, who listens there, and which addresses are taken.
extension ScriptedHost {
  /// Puts a program at a path, which may be a link to where it really lies.
  package func install(_ path: String, linkTo target: String? = nil) {
    try? locked { (state) throws(SystemFailure) in state.programs[path] = target ?? path }
  }

  /// Lets somebody else have a port.
  package func take(port: Int) {
    try? locked { (state) throws(SystemFailure) in _ = state.takenPorts.insert(port) }
  }

  /// Answers whoever connects to a socket; nil is silence.
  package func listen(
    at socket: SocketPlace, _ answer: @escaping @Sendable ([UInt8]) -> [UInt8]?
  ) {
    try? locked { (state) throws(SystemFailure) in state.listeners[socket] = answer }
  }

  /// The addresses that are claimed now, in alphabetical order.
  package var claims: [String] {
    (try? locked { (state) throws(SystemFailure) in state.claims.sorted() }) ?? []
  }

  /// The marks of processes that name the directory in their command line, or write there.
  package func marks(under directory: String) async throws(SystemFailure) -> MarkSearch {
    let now = clock.now()
    return try locked { (state) throws(SystemFailure) in
      let found = state.processes.filter { process in
        !process.isOver(now) && "\(process.command) \(process.output)".contains("\(directory)/")
      }
      return MarkSearch(
        directory: directory, tokens: Set(found.compactMap(\.mark)).sorted(), unseen: 0)
    }
  }

  /// The same port of an address that is the host's own among those of the controller.
  package func entrance(
    to address: String, port: Int
  ) async throws(SystemFailure) -> (address: String, port: Int) {
    try locked { (_) throws(SystemFailure) in ("127.0.0.9", port) }
  }

  /// What the listener answers; a silent one lets the time pass.
  package func exchange(
    _ request: [UInt8], with socket: SocketPlace, until end: AnswerEnd, timeout: Duration
  ) async throws(SystemFailure) -> [UInt8] {
    let listener = try locked { (state) throws(SystemFailure) in state.listeners[socket] }
    guard let listener else {
      throw SystemFailure(.failed, "could not connect to \(socket): nobody listens there")
    }
    if let answer = listener(request) { return answer }
    try? await clock.sleep(for: timeout)
    throw SystemFailure(.timedOut, "\(socket) did not answer within \(timeout)")
  }

  /// Notes the claim, unless somebody has the address or one of the ports.
  package func claim(
    _ address: String, port: Int, whenFree others: [Int]
  ) async throws(SystemFailure) -> AddressClaim {
    let place = "\(address):\(port)"
    try locked { (state) throws(SystemFailure) in
      if let taken = others.first(where: { state.takenPorts.contains($0) }) {
        throw SystemFailure(.addressInUse, "0.0.0.0:\(taken) is in use")
      }
      guard state.claims.insert(place).inserted else {
        throw SystemFailure(.addressInUse, "\(place) is in use")
      }
    }
    return AddressClaim { [self] in
      try? locked { (state) throws(SystemFailure) in _ = state.claims.remove(place) }
    }
  }
}

extension ScriptedHost.State {
  /// What is at a path; a directory is whatever has something in it, or was made.
  func facts(of path: String) -> FileFacts? {
    if let target = programs[path] {
      return FileFacts(path: target, size: 0, isExecutable: true, names: [])
    }
    if let bytes = files[path] {
      return FileFacts(path: path, size: bytes.count, isExecutable: false, names: [])
    }
    let below = (Array(files.keys) + Array(programs.keys) + directories)
      .filter { $0.hasPrefix("\(path)/") }
      .compactMap { $0.dropFirst(path.count + 1).split(separator: "/").first.map { String($0) } }
    guard !below.isEmpty || directories.contains(path) else { return nil }
    return FileFacts(path: path, size: 0, isExecutable: false, names: Set(below).sorted())
  }
}

import Environment
import Glibc
import Hosts
import Locks

/// What an agent does for its client, with the same code by which the controller serves itself.
final class AgentSession: Sendable {
  private struct State {
    var client: String?
    var lock: AgentLock?
    var journal: RequestJournal?
    var claims: [UInt64: AddressClaim] = [:]
    /// How many requests are being done that must be done only once, and soon are, or are killed.
    var atWork = 0
    var isEnding = false
  }

  /// How long work may take to end after that.
  private static let grace = Duration.seconds(2)
  /// How often one looks whether it has.
  private static let lookInterval = Duration.milliseconds(5)

  private let host = LocalHost()
  private let directory: String
  /// What has to be locked before anything is done; nil if others may be here as well.
  private let sharedLock: String?
  private let state = Lock(State())

  init(directory: String, sharedLock: String? = nil) {
    self.directory = directory
    self.sharedLock = sharedLock
  }

  /// Does what is asked, unless it was done before, and says what came of it.
  func answer(to message: Message) async -> [UInt8] {
    do throws(SystemFailure) {
      let call = try read(message)
      guard call.request.isOnce else {
        return try await perform(call.request, message.id).wireBytes
      }
      switch try begin(message.id, call) {
      case .done(let answer): return answer
      case .begun: return found(message.id, call.request).wireBytes
      case nil: return await answerOnce(to: call.request, message.id)
      }
    } catch {
      return AgentAnswer.failure(error).wireBytes
    }
  }

  /// Ends the commands that run. Addresses are free when the program has ended; daemons go on.
  func end() async {
    state.withLock { $0.isEnding = true }
    let deadline = ContinuousClock.now + Self.grace
    while state.withLock({ $0.atWork }) > 0, ContinuousClock.now < deadline {
      host.endCommands(of: getpid())
      await host.pause(Self.lookInterval)
    }
  }

  private func read(_ message: Message) throws(SystemFailure) -> AgentCall {
    do throws(WireError) {
      return try AgentCall(wireBytes: message.bytes)
    } catch {
      throw SystemFailure(.failed, "the agent received an invalid request: \(error.reason)")
    }
  }

  private func begin(
    _ id: UInt64, _ call: AgentCall
  ) throws(SystemFailure) -> RequestJournal.Entry? {
    try state.withLock { (state) throws(SystemFailure) in
      guard state.journal != nil, !state.isEnding else {
        throw SystemFailure(.failed, "request not executed: the agent is starting or stopping")
      }
      var known: RequestJournal.Entry?
      do throws(SystemFailure) {
        known = try state.journal?.begin(id, oldest: call.oldest)
      } catch {
        // A full disk must not keep nodes alive, and a repeated signal does no harm.
        guard case .signal = call.request else { throw error }
      }
      if known == nil, call.request.isShort { state.atWork += 1 }
      return known
    }
  }

  private func answerOnce(to request: AgentRequest, _ id: UInt64) async -> [UInt8] {
    var answer: AgentAnswer
    do throws(SystemFailure) {
      answer = try await perform(request, id)
    } catch {
      answer = .failure(error)
    }
    let bytes = answer.wireBytes
    state.withLock { state in
      if request.isShort { state.atWork -= 1 }
      // That a command was killed because the agent ends is no result of it.
      if case .result = answer, state.isEnding { return }
      state.journal?.finish(id, bytes)
    }
    return bytes
  }

  /// What came of a request that an earlier agent has begun: a daemon carries its request's id.
  private func found(_ id: UInt64, _ request: AgentRequest) -> AgentAnswer {
    guard case .spawn = request else { return .unknown }
    let processes = host.processes(with: AgentProgram.requestVariable, requestName(id))
    guard let oldest = processes.min(by: { $0.startTicks < $1.startTicks }) else { return .unknown }
    return .processes([oldest])
  }

  private func requestName(_ id: UInt64) -> String {
    "\(state.withLock { $0.client } ?? "")-\(id)"
  }

  private func greet(_ client: UInt64) throws(SystemFailure) -> AgentAnswer {
    let name = String(client, radix: 36)
    let path = "\(directory)/agent-\(name)"
    try host.makeDirectory(directory, mode: 0o700)
    AgentLock.removeOld(in: directory)
    let lock = try AgentLock(at: "\(path).lock")
    // An earlier agent of the same client has ended by now.
    if let sharedLock {
      try AgentLock.takeAlone(sharedLock)
      AgentLock.removeOld(in: directory, isAlone: true)
    }
    // A host that does not say when it was started may have been started again.
    let bootID = (try? host.facts().bootID) ?? "unknown \(UInt64.random(in: 0 ... .max))"
    let journal = RequestJournal(at: "\(path).journal", bootID: bootID)
    state.withLock { state in
      (state.client, state.lock, state.journal) = (name, lock, journal)
    }
    return .memory(journal.memory)
  }

  private func forget() {
    state.withLock { state in
      state.journal?.remove()
      state.lock?.remove()
    }
  }

  private func perform(
    _ request: AgentRequest, _ id: UInt64
  ) async throws(SystemFailure) -> AgentAnswer {
    switch request {
    case .hello(let client):
      return try await onOwnThread { [self] () throws(SystemFailure) in try greet(client) }
    case .farewell:
      forget()
    case .spawn(var daemon):
      daemon.environment[AgentProgram.requestVariable] = requestName(id)
      return .processes([try host.spawn(daemon)])
    case .claim(let address, let port, let others):
      let claim = try host.claim(address, port: port, whenFree: others)
      state.withLock { $0.claims[id] = claim }
      return .claim(id)
    case .release(let claim):
      await state.withLock { $0.claims.removeValue(forKey: claim) }?.release()
    case .probe(let directory, let addresses, let port):
      return .probe(await HostProbe(directory: directory, addresses: addresses, port: port))
    case .facts: return .facts(try host.facts())
    case .run(let command, let timeout):
      return .result(try await host.run(command, timeout: timeout))
    case .signal(let process, let signal): return .flag(host.signal(process, signal))
    case .state(let process): return .state(try host.state(of: process))
    case .awaitExit(let processes, let timeout):
      return .processes(await host.awaitExit(of: processes, timeout: timeout))
    case .processes(let token): return .processes(host.processes(marked: token))
    case .marks(let directory): return .marks(host.marks(under: directory))
    case .write(let piece): try await host.write(piece)
    case .sum(let path): return .sum(await host.sum(of: path))
    case .read(let path, let start, let limit):
      return .bytes(host.read(path, from: start, limit: limit).map { Blob($0) })
    case .files(let paths): return .files(host.files(at: paths))
    case .makeDirectory(let path, let mode):
      try host.makeDirectory(path, mode: UInt32(truncatingIfNeeded: mode))
    case .remove(let path): host.remove(path)
    case .accepts(let address, let port, let timeout):
      return .flag(await host.accepts(address, port: port, timeout: timeout))
    case .exchange(let request, let place, let end, let timeout):
      return .bytes(
        Blob(try await host.exchange(request.bytes, with: place, until: end, timeout: timeout)))
    }
    return .done
  }
}

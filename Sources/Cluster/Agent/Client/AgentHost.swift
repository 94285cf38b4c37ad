import Environment
import Hosts
import Locks

/// A host at the other end of a byte stream, where an agent does with `LocalHost` what it is asked.
///
/// The connection is made when it is needed, and made again when it was lost; then the answers that
/// are missing are asked for. What must not be done twice is not done twice: if nobody can tell
/// whether it was done, the call throws and says so.
///
/// The agent exits when its connection closes or is silent for 30 s, and kills its running
/// commands; nodes and proxies continue. A call waits at most 20 s beyond its own timeout, or 120 s
/// per megabyte of a file. The agent's journal and lock are removed on disconnect, or a day after a
/// crash.
package final class AgentHost: Host {
  /// Bounds of the waits.
  package struct Patience: Sendable {
    /// What a call may take beyond the time that the host has for it: for connecting, and for the
    /// way there and back.
    package var allowance: Duration
    /// How long the host may take for what has no time-out of its own; for a file six times that.
    package var usual: Duration
    /// How long the connection bears silence.
    package var silence: Silence

    /// Bounds.
    package init(
      allowance: Duration = .seconds(20), usual: Duration = .seconds(20),
      silence: Silence = Silence()
    ) {
      self.allowance = allowance
      self.usual = usual
      self.silence = silence
    }
  }

  private struct Calls {
    var lastID: UInt64 = 0
    /// The ids of the requests that wait for an answer.
    var open: Set<UInt64> = []
    /// The addresses that are claimed, by the ids of the requests.
    var claims: [UInt64: AgentRequest] = [:]
    var unanswered = 0
  }

  /// What came of one try.
  private enum Attempt {
    case answered(AgentAnswer)
    case lost(SystemFailure)
  }

  /// How often a call tries to get through.
  private static let mostTries = 8
  /// Before the second try; then twice as long each time, up to the longest.
  private static let firstPause = Duration.milliseconds(50)
  private static let longestPause = Duration.seconds(2)

  private static let longestFarewell = Duration.seconds(2)

  /// The name by which undos and messages know the host.
  package let name: String
  /// The address at which the controller reaches the host; nil if it has none.
  let address: String?
  private let patience: Patience
  private let link: AgentLink
  private let calls = Lock(Calls())

  /// A host that is reached through the channels that `open` opens. `program` is the version that
  /// its stoat-node has to have.
  package init(
    name: String, address: String? = nil, program: String = AgentProgram.version,
    patience: Patience = Patience(), open: @escaping AgentOpener
  ) {
    self.name = name
    self.address = address
    self.patience = patience
    link = AgentLink(
      host: name, greeting: Greeting(program: program), patience: patience, open: open)
  }

  /// Ends the agent in order: it gives its addresses back and forgets this client. A later call
  /// starts another one.
  package func close() async {
    calls.withLock { $0.claims = [:] }
    if link.isOpen { _ = try? await ask(.farewell) }
    await link.close()
  }

  /// How many calls have failed because the host could not be reached.
  package var unansweredCalls: Int { calls.withLock { $0.unanswered } }

  /// Makes waiting and later calls fail at once.
  package func abandon() { link.abandon() }

  /// Asks the agent, and returns what came of it; a failure there is thrown here.
  func ask(_ request: AgentRequest) async throws(SystemFailure) -> AgentAnswer {
    let (id, oldest) = calls.withLock { calls in
      calls.lastID += 1
      calls.open.insert(calls.lastID)
      return (calls.lastID, calls.open.min() ?? calls.lastID)
    }
    defer { calls.withLock { _ = $0.open.remove(id) } }
    let message = Message(id: id, bytes: AgentCall(oldest: oldest, request: request).wireBytes)
    var reply = AgentAnswer.unknown
    defer { if case .unknown = reply { calls.withLock { $0.unanswered += 1 } } }
    reply = try await answer(to: message, request)
    switch reply {
    case .failure(let failure):
      throw SystemFailure(failure.kind, "\(failure.description) [\(name)]")
    case .unknown: throw doubt(request, "the agent exited during the request")
    case let answer:
      if case .claim = request { calls.withLock { $0.claims[id] = request } }
      return answer
    }
  }

  private func answer(
    to message: Message, _ request: AgentRequest
  ) async throws(SystemFailure) -> AgentAnswer {
    let deadline = ContinuousClock.now + longest(request)
    var pause = Self.firstPause
    var memory: String?
    var last = SystemFailure(.failed, "timed out before connecting")
    for _ in 0..<Self.mostTries {
      switch try await attempt(message, request, &memory, by: deadline) {
      case .answered(let answer): return answer
      case .lost(let failure): last = failure
      }
      guard last.mayPass, ContinuousClock.now + pause < deadline else { break }
      await LocalHost().pause(pause)
      pause = min(pause * 2, Self.longestPause)
    }
    if request.isOnce, memory != nil { throw doubt(request, last.description) }
    if last.kind == .addressInUse { throw last }
    throw SystemFailure(
      last.kind,
      "\(name) cannot be reached for \(request.title): \(last). Check that the host is up and that "
        + "you can log in to it.", isTemporary: last.isTemporary)
  }

  /// Sends the request over the present connection, or a new one. `memory` is what the agent
  /// remembered to which it was sent last.
  private func attempt(
    _ message: Message, _ request: AgentRequest, _ memory: inout String?,
    by deadline: ContinuousClock.Instant
  ) async throws(SystemFailure) -> Attempt {
    let opened: AgentLink.Opened
    do throws(SystemFailure) {
      opened = try await link.connection(by: deadline) { await claimAgain($0, by: deadline) }
    } catch {
      return .lost(error)
    }
    if request.isOnce, let memory, memory != opened.memory {
      throw doubt(request, "the host was restarted, or the agent's files were removed")
    }
    memory = opened.memory
    switch await opened.connection.ask(message, by: deadline) {
    case .answer(let bytes):
      do throws(WireError) {
        return .answered(try AgentAnswer(wireBytes: bytes))
      } catch {
        throw SystemFailure(
          .failed,
          "\(name) sent an invalid response for \(request.title): \(error.reason)")
      }
    case .late:
      throw SystemFailure(
        .timedOut,
        "\(name) did not answer the request for \(request.title) within \(longest(request)). "
          + (request.isOnce ? "The outcome is indeterminate." : "Check that the host is up."))
    case .lost:
      return .lost(opened.connection.end ?? SystemFailure(.failed, "the connection ended"))
    }
  }

  /// How long a call may take. Whoever leaves does not wait for a connection that says nothing.
  private func longest(_ request: AgentRequest) -> Duration {
    if case .farewell = request { return min(patience.allowance, Self.longestFarewell) }
    return request.timeout(usual: patience.usual) + patience.allowance
  }

  private func doubt(_ request: AgentRequest, _ why: String) -> SystemFailure {
    SystemFailure(
      .failed,
      "the outcome of \(request.title) on \(name) is indeterminate: \(why). It was not retried; "
        + "check the host before you retry.")
  }

  /// The addresses that an agent keeps are free when it ends: the next one takes them again. One
  /// that somebody else has taken in between is lost.
  private func claimAgain(
    _ connection: AgentConnection, by deadline: ContinuousClock.Instant
  ) async {
    for (id, request) in calls.withLock({ $0.claims }) {
      guard case .claim(let address, let port, _) = request else { continue }
      let call = AgentCall(oldest: 0, request: .claim(address, port: port, whenFree: []))
      _ = await connection.ask(Message(id: id, bytes: call.wireBytes), by: deadline)
    }
  }

  /// Gives back what the request with this id has claimed.
  func release(_ claim: UInt64) async {
    let isHeld = calls.withLock { $0.claims.removeValue(forKey: claim) != nil }
    // Without a connection there is no agent, and nobody keeps the address.
    if isHeld, link.isOpen { _ = try? await ask(.release(claim)) }
  }
}

extension SystemFailure {
  /// Whether another try may go better soon.
  fileprivate var mayPass: Bool { kind != .unavailable && kind != .addressInUse }
}

import Environment
import Hosts
import Locks

/// The present connection to a host: made when somebody needs it, and made again when it is over.
final class AgentLink: Sendable {
  /// A connection over which the agent has said what it remembers.
  struct Opened {
    var connection: AgentConnection
    var memory: String
  }

  private enum Condition {
    case closed
    case opening
    case open(Opened)
  }

  /// What somebody does who needs a connection.
  private enum Step {
    case use(Opened)
    case open
    case wait
  }

  /// How often one looks whether somebody else has connected.
  private static let lookInterval = Duration.milliseconds(5)

  private let host: String
  private let greeting: Greeting
  private let patience: AgentHost.Patience
  private let opener: AgentOpener
  /// By which agents know that they serve the same client.
  private let client = UInt64.random(in: 0 ... .max)
  private let condition = Lock(Condition.closed)
  private let isAbandoned = Lock(false)

  init(
    host: String, greeting: Greeting, patience: AgentHost.Patience, open: @escaping AgentOpener
  ) {
    self.host = host
    self.greeting = greeting
    self.patience = patience
    opener = open
  }

  deinit { abandon() }

  /// Ends the connection, and makes no other.
  func abandon() {
    isAbandoned.withLock { $0 = true }
    condition.withLock { condition in
      if case .open(let opened) = condition { opened.connection.abandon() }
    }
  }

  /// Whether there is a connection that is not over.
  var isOpen: Bool {
    condition.withLock { condition in
      guard case .open(let opened) = condition else { return false }
      return opened.connection.end == nil
    }
  }

  /// The connection, which is made if there is none. `restore` is done with a new one before
  /// anybody else has it.
  func connection(
    by deadline: ContinuousClock.Instant, restore: (AgentConnection) async -> Void
  ) async throws(SystemFailure) -> Opened {
    while true {
      if isAbandoned.withLock({ $0 }) {
        throw SystemFailure(.unavailable, "contact was lost", isTemporary: true)
      }
      switch nextStep() {
      case .use(let opened): return opened
      case .open:
        do throws(SystemFailure) {
          let opened = try await open(by: min(deadline, .now + patience.allowance))
          await restore(opened.connection)
          condition.withLock { $0 = .open(opened) }
          return opened
        } catch {
          condition.withLock { $0 = .closed }
          throw error
        }
      case .wait:
        guard ContinuousClock.now < deadline else {
          throw SystemFailure(.timedOut, "there is no connection yet")
        }
        await LocalHost().pause(Self.lookInterval)
      }
    }
  }

  /// Ends the connection, if there is one, and returns when it is gone.
  func close() async {
    while true {
      switch nextStep() {
      case .use(let opened):
        await opened.connection.close()
      case .open:
        condition.withLock { $0 = .closed }
        return
      case .wait: await LocalHost().pause(Self.lookInterval)
      }
    }
  }

  private func nextStep() -> Step {
    condition.withLock { condition in
      switch condition {
      case .open(let opened) where opened.connection.end == nil: return .use(opened)
      case .opening: return .wait
      case .open, .closed:
        condition = .opening
        return .open
      }
    }
  }

  private func open(by deadline: ContinuousClock.Instant) async throws(SystemFailure) -> Opened {
    let connection = try AgentConnection(
      try await opener(), to: host, greeting: greeting, silence: patience.silence)
    let hello = AgentCall(oldest: 0, request: .hello(client: client))
    let reply = await connection.ask(Message(id: 0, bytes: hello.wireBytes), by: deadline)
    let failure: SystemFailure
    switch reply {
    case .answer(let bytes):
      switch try? AgentAnswer(wireBytes: bytes) {
      case .memory(let memory): return Opened(connection: connection, memory: memory)
      case .failure(let refusal): failure = refusal
      default: failure = SystemFailure(.failed, "the agent sent an invalid handshake response")
      }
    case .late: failure = SystemFailure(.timedOut, "the agent did not answer in time")
    case .lost: failure = connection.end ?? SystemFailure(.failed, "the connection ended")
    }
    await connection.close()
    throw failure
  }
}

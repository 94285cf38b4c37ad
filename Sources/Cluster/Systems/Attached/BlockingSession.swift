import AMQP
import Environment
import Glibc
import Harness
import Sockets
import SystemControl

/// An AMQP session for a few short commands, one at a time, on a thread that may block.
///
/// The deadlines of `SessionMachine` bound every wait.
final class BlockingSession {
  private static let pollMilliseconds: Int32 = 20

  private let name: String
  private let clock = MonotonicClock()
  private let session: PolledSession
  private var failedAttempt: LossReason?
  private var loss: LossReason?
  private var outcome: CommandOutcome?

  /// Begins to connect. `name` is what messages call the broker.
  init(to endpoint: TCPEndpoint, named name: String, _ credentials: Credentials) {
    var configuration = SessionConfiguration()
    // Nobody would send heartbeats between two calls.
    configuration.heartbeat = .zero
    configuration.confirms = false
    self.name = name
    session = PolledSession(to: [endpoint], credentials, configuration: configuration, clock: clock)
  }

  /// Throws `unavailable` if an attempt to open the session fails.
  func perform(_ operation: ChannelOperation) throws(SystemFailure) -> CommandOutcome {
    while !session.isOpen {
      if let failedAttempt {
        throw SystemFailure(.unavailable, "cannot log in at \(name): \(failedAttempt)")
      }
      turn()
    }
    failedAttempt = nil
    outcome = nil
    session.submit(operation, token: 1)
    while true {
      if let outcome { return outcome }
      turn()
    }
  }

  /// False if the session does not open in time; it is then of no further use.
  func open(within limit: Duration) -> Bool {
    let end = clock.now() + limit
    while !session.isOpen, failedAttempt == nil, clock.now() < end { turn() }
    if !session.isOpen { session.disconnect() }
    return session.isOpen
  }

  /// Why the open session ended; nil if it outlasts the limit.
  func loss(within limit: Duration) -> LossReason? {
    let end = clock.now() + limit
    while loss == nil, clock.now() < end { turn() }
    return loss
  }

  /// Serves the connection for a while.
  func idle(for duration: Duration) {
    let end = clock.now() + duration
    while clock.now() < end { turn() }
  }

  /// Closes the connection in order.
  func stop() {
    session.feed(.stop)
    while !session.isStopped { turn() }
    session.disconnect()
  }

  private func turn() {
    session.flush()
    // Without a socket this only waits.
    var state = session.interest
    _ = poll(&state, 1, Self.pollMilliseconds)
    for event in session.advance(state) {
      switch event {
      case .completed(_, let result): outcome = result
      case .attemptFailed(let reason): failedAttempt = reason
      case .lost(_, let reason): loss = loss ?? reason
      default: break
      }
    }
  }
}

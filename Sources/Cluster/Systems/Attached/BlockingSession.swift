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

  private let endpoint: TCPEndpoint
  private let name: String
  private let clock = MonotonicClock()
  private var machine: SessionMachine
  private var descriptor: Int32 = -1
  private var isConnecting = false
  private var timer: Instant?
  private var failedAttempt: LossReason?
  private var loss: LossReason?
  private var outcome: CommandOutcome?

  /// Begins to connect. `name` is what messages call the broker.
  init(to endpoint: TCPEndpoint, named name: String, _ credentials: Credentials) {
    var configuration = SessionConfiguration()
    configuration.user = credentials.user
    configuration.password = credentials.password
    configuration.virtualHost = credentials.virtualHost
    // Nobody would send heartbeats between two calls.
    configuration.heartbeat = .zero
    configuration.confirms = false
    self.endpoint = endpoint
    self.name = name
    machine = SessionMachine(configuration)
    feed(.start)
  }

  /// Throws `unavailable` if an attempt to open the session fails.
  func perform(_ operation: ChannelOperation) throws(SystemFailure) -> CommandOutcome {
    while !machine.isOpen {
      if let failedAttempt {
        throw SystemFailure(.unavailable, "cannot log in at \(name): \(failedAttempt)")
      }
      turn()
    }
    failedAttempt = nil
    outcome = nil
    feed(.submit(ChannelCommand(token: 1, operation)))
    while true {
      if let outcome { return outcome }
      turn()
    }
  }

  /// False if the session does not open in time; it is then of no further use.
  func open(within limit: Duration) -> Bool {
    let end = clock.now() + limit
    while !machine.isOpen, failedAttempt == nil, clock.now() < end { turn() }
    if !machine.isOpen { disconnect() }
    return machine.isOpen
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
    feed(.stop)
    while !machine.isStopped { turn() }
    disconnect()
  }

  private func turn() {
    if let due = timer, due <= clock.now() {
      timer = nil
      return feed(.timer)
    }
    // Without a socket this only waits.
    var state = pollfd(fd: descriptor, events: Int16(isConnecting ? POLLOUT : POLLIN), revents: 0)
    guard poll(&state, 1, Self.pollMilliseconds) > 0 else { return }
    guard isConnecting else { return receive() }
    isConnecting = false
    if state.revents & Int16(POLLERR | POLLHUP) == 0 { return feed(.connected) }
    disconnect()
    feed(.connectFailed("refused or unreachable"))
  }

  private func receive() {
    var buffer = [UInt8](repeating: 0, count: 4096)
    let count = buffer.withUnsafeMutableBytes { recv(descriptor, $0.baseAddress, $0.count, 0) }
    if count > 0 { return feed(.bytes(Array(buffer.prefix(count)))) }
    if count < 0, errno == EAGAIN || errno == EINTR { return }
    disconnect()
    feed(.connectionClosed("the broker closed it"))
  }

  private func feed(_ input: SessionInput) {
    for action in machine.receive(input, at: clock.now()) {
      switch action {
      case .connect:
        descriptor = TCPSocket.make()
        isConnecting = true
        // `poll` reports a failure.
        _ = TCPSocket.connect(descriptor, to: endpoint)
      case .write(let bytes):
        // One small command fits into the socket's buffer; a failed write ends as a timeout.
        _ = bytes.withUnsafeBytes {
          send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
        }
      case .disconnect: disconnect()
      case .setTimer(let instant): timer = instant
      case .event(.completed(_, let result), _): outcome = result
      case .event(.attemptFailed(let reason), _): failedAttempt = reason
      case .event(.lost(_, let reason), _): loss = loss ?? reason
      case .event: break
      }
    }
  }

  private func disconnect() {
    if descriptor >= 0 { close(descriptor) }
    descriptor = -1
  }
}

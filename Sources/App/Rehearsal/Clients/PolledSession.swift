import AMQP
import Environment
import Glibc
import Sockets
import SystemControl

/// An AMQP session on a non-blocking socket, which its owner polls. It tries the nodes in turn.
final class PolledSession {
  private let nodes: [TCPEndpoint]
  private let clock: MonotonicClock
  private var machine: SessionMachine
  private var turn: Int
  private var descriptor: Int32 = -1
  private var isConnecting = false
  private var timer: Instant?
  private var output: [UInt8] = []
  private var events: [ChannelEvent] = []

  /// Begins to connect to the node at `first`.
  init(
    to nodes: [Endpoint], first: Int, _ login: Credentials, prefetch: UInt16, clock: MonotonicClock
  ) {
    var configuration = SessionConfiguration()
    (configuration.user, configuration.password) = (login.user, login.password)
    configuration.virtualHost = login.virtualHost
    configuration.prefetch = prefetch
    configuration.heartbeat = .seconds(5)
    configuration.handshakeTimeout = .seconds(3)
    configuration.reconnectMaximum = .milliseconds(500)
    // A confirm that comes after a partition must count.
    configuration.confirmTimeout = .seconds(300)
    self.nodes = nodes.compactMap { TCPEndpoint("\($0.host):\($0.port)") }
    (self.clock, turn, machine) = (clock, first, SessionMachine(configuration))
    feed(.start)
  }

  deinit { disconnect() }

  var isOpen: Bool { machine.isOpen }
  var isStopped: Bool { machine.isStopped }

  /// What to wait for.
  var interest: pollfd {
    let wanted = isConnecting ? POLLOUT : output.isEmpty ? POLLIN : POLLIN | POLLOUT
    return pollfd(fd: descriptor, events: Int16(wanted), revents: 0)
  }

  /// Does what the socket and the timer allow, and returns what has happened since the last call.
  func advance(_ polled: pollfd) -> [ChannelEvent] {
    if polled.revents != 0, polled.fd == descriptor {
      if !isConnecting {
        receive()
      } else if polled.revents & Int16(POLLERR | POLLHUP) == 0 {
        isConnecting = false
        feed(.connected)
      } else {
        disconnect()
        feed(.connectFailed("refused or unreachable"))
      }
    }
    if let due = timer, due <= clock.now() {
      timer = nil
      feed(.timer)
    }
    flush()
    return exchange(&events, with: [])
  }

  func submit(_ operation: ChannelOperation, token: UInt64) {
    feed(.submit(ChannelCommand(token: token, operation)))
  }

  func feed(_ input: SessionInput) {
    for action in machine.receive(input, at: clock.now()) {
      switch action {
      case .connect:
        (descriptor, isConnecting) = (TCPSocket.make(), true)
        TCPSocket.sendAtOnce(descriptor)
        // `poll` reports a failure.
        _ = TCPSocket.connect(descriptor, to: nodes[turn % nodes.count])
        turn += 1
      case .write(let bytes): output += bytes
      case .disconnect:
        flush()
        disconnect()
      case .setTimer(let instant): timer = instant
      case .event(let event, _): events.append(event)
      }
    }
  }

  /// A failed write shows as the end of the input, or as a timeout.
  func flush() {
    if output.isEmpty || isConnecting { return }
    let count = output.withUnsafeBytes {
      send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
    }
    output.removeFirst(max(0, count))
  }

  private func receive() {
    var count = 0
    let bytes = [UInt8](unsafeUninitializedCapacity: 65_536) { buffer, filled in
      count = recv(descriptor, buffer.baseAddress, buffer.count, 0)
      filled = max(0, count)
    }
    if count > 0 { return feed(.bytes(bytes)) }
    if count < 0, errno == EAGAIN || errno == EINTR { return }
    disconnect()
    feed(.connectionClosed("the broker closed it"))
  }

  private func disconnect() {
    if descriptor >= 0 { close(descriptor) }
    (descriptor, isConnecting, output) = (-1, false, [])
  }
}

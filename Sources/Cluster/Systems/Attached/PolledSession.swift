package import AMQP
package import Environment
package import Glibc
package import Sockets
package import SystemControl

/// An AMQP session on a non-blocking socket, which its owner polls. It tries the nodes in turn.
package final class PolledSession {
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
  package init(
    to nodes: [TCPEndpoint], first: Int = 0, _ login: Credentials,
    configuration: SessionConfiguration, clock: MonotonicClock
  ) {
    var configuration = configuration
    (configuration.user, configuration.password) = (login.user, login.password)
    configuration.virtualHost = login.virtualHost
    (self.nodes, self.clock, turn, machine) = (nodes, clock, first, SessionMachine(configuration))
    feed(.start)
  }

  deinit { disconnect() }

  package var isOpen: Bool { machine.isOpen }
  package var isStopped: Bool { machine.isStopped }

  /// What to wait for.
  package var interest: pollfd {
    let wanted = isConnecting ? POLLOUT : output.isEmpty ? POLLIN : POLLIN | POLLOUT
    return pollfd(fd: descriptor, events: Int16(wanted), revents: 0)
  }

  /// Does what the socket and the timer allow, and returns what has happened since the last call.
  package func advance(_ polled: pollfd) -> [ChannelEvent] {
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

  package func submit(_ operation: ChannelOperation, token: UInt64) {
    feed(.submit(ChannelCommand(token: token, operation)))
  }

  package func feed(_ input: SessionInput) {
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
  package func flush() {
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

  /// Closes the socket without a word to the broker.
  func disconnect() {
    if descriptor >= 0 { close(descriptor) }
    (descriptor, isConnecting, output) = (-1, false, [])
  }
}

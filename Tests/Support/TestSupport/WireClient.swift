package import AMQP
import Environment
import Glibc
package import Sockets

/// Our own client over a real socket; it connects again when the connection is lost.
package final class WireClient {
  private let endpoint: TCPEndpoint
  private let clock = MonotonicClock()
  private var session: SessionMachine
  private var descriptor: Int32 = -1
  private var isConnecting = false
  private var timer: Instant?
  private var lastToken: UInt64 = 0
  private var outcomes: [UInt64: CommandOutcome] = [:]
  /// What it was given, in order.
  package private(set) var deliveries: [ChannelDelivery] = []
  /// How often it was ready for commands.
  package private(set) var openings = 0
  /// How many consumers the broker has ended by itself.
  package private(set) var endedConsumers = 0

  /// A client that begins to connect.
  package init(
    _ endpoint: TCPEndpoint, _ configuration: SessionConfiguration = SessionConfiguration()
  ) {
    self.endpoint = endpoint
    session = SessionMachine(configuration)
    feed(.start)
  }

  deinit {
    if descriptor >= 0 { close(descriptor) }
  }

  /// Does something and returns its outcome.
  package func perform(_ operation: ChannelOperation) async throws -> CommandOutcome {
    try await run { $0.isOpen }
    let token = submit(operation)
    while true {
      if let outcome = outcomes.removeValue(forKey: token) { return outcome }
      try await run { $0.outcomes[token] != nil }
    }
  }

  /// Whether it takes commands.
  package var isOpen: Bool { session.isOpen }

  /// Begins to do something; what comes of it is among the outcomes after some turns.
  package func submit(_ operation: ChannelOperation) -> UInt64 {
    lastToken += 1
    feed(.submit(ChannelCommand(token: lastToken, operation)))
    return lastToken
  }

  /// What has come of all that was submitted since it was asked last, by token.
  package func takeOutcomes() -> [UInt64: CommandOutcome] {
    defer { outcomes = [:] }
    return outcomes
  }

  /// What it was given since it was asked last.
  package func takeDeliveries() -> [ChannelDelivery] {
    defer { deliveries = [] }
    return deliveries
  }

  /// Goes on until a condition holds.
  package func run(until condition: (WireClient) -> Bool) async throws {
    let deadline = clock.now() + .seconds(60)
    while !condition(self) {
      guard clock.now() < deadline else {
        throw SystemFailure(.timedOut, "nothing comes from \(endpoint)")
      }
      turn()
      try await Task.sleep(for: .milliseconds(1))
    }
  }

  /// Does what can be done without waiting.
  package func turn() {
    if let due = timer, due <= clock.now() {
      timer = nil
      feed(.timer)
    }
    guard descriptor >= 0 else { return }
    if isConnecting {
      var state = pollfd(fd: descriptor, events: Int16(POLLOUT), revents: 0)
      guard poll(&state, 1, 0) > 0 else { return }
      isConnecting = false
      if state.revents & Int16(POLLERR | POLLHUP) == 0 { return feed(.connected) }
      disconnect()
      return feed(.connectFailed("refused"))
    }
    let bytes = [UInt8](unsafeUninitializedCapacity: 1 << 16) { room, count in
      count = recv(descriptor, room.baseAddress, room.count, 0)
      if count < 0, errno != EAGAIN { count = 0 }
      if count == 0 { disconnect() }
      count = max(0, count)
    }
    if !bytes.isEmpty { feed(.bytes(bytes)) }
    if descriptor < 0 { feed(.connectionClosed("closed")) }
  }

  private func disconnect() {
    if descriptor >= 0 { close(descriptor) }
    descriptor = -1
  }

  private func feed(_ input: SessionInput) {
    for action in session.receive(input, at: clock.now()) {
      switch action {
      case .connect:
        disconnect()
        descriptor = TCPSocket.make()
        isConnecting = true
        _ = TCPSocket.connect(descriptor, to: endpoint)
      case .write(let bytes):
        // What a test says fits into the kernel's buffer.
        _ = bytes.withUnsafeBytes {
          send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
        }
      case .disconnect: disconnect()
      case .setTimer(let instant): timer = instant
      case .event(.completed(let token, let outcome), _): outcomes[token] = outcome
      case .event(.delivered(let delivery), _): deliveries.append(delivery)
      case .event(.opened, _): openings += 1
      case .event(.consumerCancelled, _): endedConsumers += 1
      case .event: break
      }
    }
  }
}

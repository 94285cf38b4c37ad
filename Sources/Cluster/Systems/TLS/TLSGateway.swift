package import Environment
import Glibc
import Hosts
import Locks
package import Sockets

/// Lets clients on this machine that speak plain text reach a server over TLS: a port on loopback,
/// from which each connection goes on encrypted.
///
/// So relays can cut and slow what is in between, and every client library works, without any of
/// them knowing of TLS. Whoever can read this machine's loopback can read what passes.
package final class TLSGateway: Sendable {
  /// Where clients connect.
  package let endpoint: TCPEndpoint
  private let mark = StopMark()

  private static let timeout = Duration.seconds(10)

  /// Opens the port, after a first connection has shown that the server can be reached and proves
  /// who it is. `name` is what it is called if the settings say nothing else.
  ///
  /// Throws `unavailable` with what is wrong.
  package init(
    to server: TCPEndpoint, named name: String, _ settings: TLSSettings
  ) async throws(SystemFailure) {
    let context = try TLSContext(settings)
    let name = settings.serverName ?? name
    try await onOwnThread { () throws(SystemFailure) in
      _ = try TLSConnection(to: server, named: name, context, timeout: Self.timeout)
    }
    let (listener, endpoint) = try TCPSocket.listen(at: .loopback(port: 0))
    self.endpoint = endpoint
    let mark = mark
    let isRunning = startOwnThread {
      Self.serve(listener, until: mark) { client in
        let connection = try? TLSConnection(
          to: server, named: name, context, timeout: Self.timeout)
        guard let connection else { return TCPSocket.reset(client) }
        connection.pass(to: client) { !mark.isSet }
        close(client)
      }
    }
    guard isRunning else {
      close(listener)
      throw SystemFailure(.failed, "cannot start a thread for TLS")
    }
  }

  deinit { stop() }

  /// Ends all connections within half a second.
  package func stop() { mark.set() }

  /// Hands each connection to `body` on a thread of its own.
  private static func serve(
    _ listener: Int32, until mark: StopMark, _ body: @escaping @Sendable (Int32) -> Void
  ) {
    while !mark.isSet {
      var polled = pollfd(fd: listener, events: Int16(POLLIN), revents: 0)
      poll(&polled, 1, 500)
      guard case .connection(let client, _) = TCPSocket.accept(from: listener) else { continue }
      TCPSocket.sendAtOnce(client)
      if !startOwnThread({ body(client) }) { TCPSocket.reset(client) }
    }
    close(listener)
  }
}

/// Tells threads that it is time to end.
private final class StopMark: Sendable {
  private let state = Lock(false)
  var isSet: Bool { state.withLock { $0 } }
  func set() { state.withLock { $0 = true } }
}

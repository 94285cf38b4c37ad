import CLibSSL
import Environment
import Glibc
import Hosts
import Sockets

/// A connection to a server over TLS, whose certificate was checked.
final class TLSConnection {
  private let descriptor: Int32
  private let ssl: OpaquePointer
  private static let bufferBytes = 1 << 16

  /// Connects and shakes hands within `timeout`; throws `unavailable` with what is wrong.
  init(
    to server: TCPEndpoint, named name: String, _ context: TLSContext, timeout: Duration
  ) throws(SystemFailure) {
    let deadline = ContinuousClock.now + timeout
    descriptor = try Self.connect(to: server, by: deadline)
    guard let ssl = SSL_new(context.pointer) else {
      Glibc.close(descriptor)
      throw SystemFailure(.failed, "out of memory for a TLS connection")
    }
    self.ssl = ssl
    SSL_set_fd(ssl, descriptor)
    // An address stands in a certificate as such, and is no name to ask for.
    if TCPEndpoint("\(name):0") != nil {
      X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), name)
    } else {
      _ = stoat_ssl_set_server_name(ssl, name)
      SSL_set1_host(ssl, name)
    }
    try shakeHands(with: server, name, by: deadline)
  }

  deinit {
    SSL_free(ssl)
    Glibc.close(descriptor)
  }

  private static func connect(
    to server: TCPEndpoint, by deadline: ContinuousClock.Instant
  ) throws(SystemFailure) -> Int32 {
    let descriptor = TCPSocket.make()
    guard descriptor >= 0 else {
      throw SystemFailure(.failed, "cannot create a socket: \(systemMessage(errno))")
    }
    TCPSocket.sendAtOnce(descriptor)
    var code: Int32 = 0
    if !TCPSocket.connect(descriptor, to: server) {
      code = errno
    } else if !wait(descriptor, POLLOUT, by: deadline) {
      code = ETIMEDOUT
    } else {
      var length = socklen_t(MemoryLayout<Int32>.size)
      getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length)
    }
    if code == 0 { return descriptor }
    Glibc.close(descriptor)
    throw SystemFailure(.unavailable, "\(server) does not answer: \(systemMessage(code))")
  }

  private func shakeHands(
    with server: TCPEndpoint, _ name: String, by deadline: ContinuousClock.Instant
  ) throws(SystemFailure) {
    while true {
      ERR_clear_error()
      let status = SSL_connect(ssl)
      if status == 1 { return }
      guard let events = wish(after: status) else { break }
      guard Self.wait(descriptor, events, by: deadline) else {
        throw SystemFailure(.unavailable, "the TLS handshake with \(server) timed out")
      }
    }
    let verified = SSL_get_verify_result(ssl)
    let reason =
      verified == X509_V_OK
      ? TLSContext.lastReason : String(cString: X509_verify_cert_error_string(Int(verified)))
    throw SystemFailure(
      .unavailable, "no TLS connection to \(name) at \(server): \(reason)")
  }

  /// What a call of OpenSSL waits for; nil if it failed.
  private func wish(after status: Int32) -> Int32? {
    switch SSL_get_error(ssl, status) {
    case SSL_ERROR_WANT_READ: POLLIN
    case SSL_ERROR_WANT_WRITE: POLLOUT
    default: nil
    }
  }

  private static func wait(
    _ descriptor: Int32, _ events: Int32, by deadline: ContinuousClock.Instant
  ) -> Bool {
    while true {
      let left = max(.zero, deadline - .now)
      var polled = pollfd(fd: descriptor, events: Int16(events), revents: 0)
      let count = poll(&polled, 1, Int32(min(left / .milliseconds(1), 60_000)))
      if count > 0 { return true }
      if count == 0 || errno != EINTR { return false }
    }
  }
}

extension TLSConnection {
  /// What is on its way in one direction.
  fileprivate struct Passage {
    var bytes = [UInt8](repeating: 0, count: bufferBytes)
    var range = 0..<0
    var isOver = false

    /// Takes what there is if everything before is gone.
    mutating func fill(_ read: (UnsafeMutableRawBufferPointer) -> Int) {
      guard range.isEmpty, !isOver else { return }
      let count = bytes.withUnsafeMutableBytes(read)
      if count == 0 { isOver = true }
      range = 0..<max(0, count)
    }

    mutating func empty(_ write: (UnsafeRawBufferPointer) -> Int) {
      guard !range.isEmpty else { return }
      let count = bytes.withUnsafeBytes { write(UnsafeRawBufferPointer(rebasing: $0[range])) }
      range = range.lowerBound + max(0, count)..<range.upperBound
      if count == 0 { isOver = true }
    }
  }

  /// Passes bytes between the server and a socket of a client that speaks plain text, until one of
  /// them has enough, or `goesOn` says no; asked twice a second at least.
  func pass(to client: Int32, while goesOn: () -> Bool) {
    var (toServer, toClient) = (Passage(), Passage())
    while goesOn() {
      // -1: nothing just now; 0: it is over.
      toServer.fill { room in Self.result(recv(client, room.baseAddress, room.count, 0)) }
      toServer.empty { bytes in
        result(SSL_write(ssl, bytes.baseAddress, Int32(bytes.count)))
      }
      toClient.fill { room in result(SSL_read(ssl, room.baseAddress, Int32(room.count))) }
      toClient.empty { bytes in
        Self.result(send(client, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL)))
      }
      if toServer.isOver, toServer.range.isEmpty { break }
      if toClient.isOver, toClient.range.isEmpty { break }
      // What OpenSSL has read already shows on no socket.
      if toClient.range.isEmpty, SSL_pending(ssl) > 0 { continue }
      var polled = [
        pollfd(
          fd: client, events: Self.events(reads: toServer, writes: toClient), revents: 0),
        pollfd(
          fd: descriptor, events: Self.events(reads: toClient, writes: toServer), revents: 0),
      ]
      poll(&polled, 2, 500)
    }
    SSL_shutdown(ssl)
  }

  private static func events(reads: Passage, writes: Passage) -> Int16 {
    Int16((reads.range.isEmpty ? POLLIN : 0) | (writes.range.isEmpty ? 0 : POLLOUT))
  }

  /// The bytes that passed, -1 if none can just now, 0 if none ever will.
  private func result(_ status: Int32) -> Int {
    status > 0 ? Int(status) : wish(after: status) == nil ? 0 : -1
  }

  private static func result(_ status: Int) -> Int {
    if status >= 0 { return status }
    return [EAGAIN, EWOULDBLOCK, EINTR].contains(errno) ? -1 : 0
  }
}

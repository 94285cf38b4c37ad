import CLinux
package import Environment
import Glibc
import Hosts

/// System calls on TCP sockets, all of them non-blocking.
package enum TCPSocket {
  /// What was found where connections are accepted.
  package enum Arrival {
    /// A connection, and where it comes from.
    case connection(Int32, from: TCPEndpoint)
    /// One that was given up before it was accepted; the next may be there.
    case aborted
    /// No more for now.
    case nothing
    /// The process or machine has no descriptor or memory for another connection just now.
    case exhausted
  }

  /// How many connections may wait to be accepted.
  package static let backlog: Int32 = 256

  /// A new socket, or -1 with `errno` set.
  package static func make() -> Int32 {
    let kind = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    return socket(AF_INET, kind, 0)
  }

  /// A socket that listens at `endpoint`, and where that is if the kernel chose the port; `prepare`
  /// sets what has to be set before. Throws `addressInUse` with what to do about it.
  package static func listen(
    at endpoint: TCPEndpoint, prepare: (Int32) -> Void = { _ in }
  ) throws(SystemFailure) -> (descriptor: Int32, endpoint: TCPEndpoint) {
    let descriptor = make()
    guard descriptor >= 0 else { throw failure(endpoint) }
    setOption(descriptor, SOL_SOCKET, SO_REUSEADDR, 1)
    prepare(descriptor)
    guard endpoint.withSocketAddress({ bind(descriptor, $0, $1) }) == 0,
      Glibc.listen(descriptor, backlog) == 0, let bound = localEndpoint(of: descriptor)
    else {
      let error = failure(endpoint)
      close(descriptor)
      throw error
    }
    return (descriptor, bound)
  }

  private static func failure(_ endpoint: TCPEndpoint) -> SystemFailure {
    let code = errno
    guard code == EADDRINUSE else {
      return SystemFailure(.failed, "cannot listen at \(endpoint): \(systemMessage(code))")
    }
    return SystemFailure(
      .addressInUse,
      "cannot listen at \(endpoint): port \(endpoint.port) is in use on \(endpoint.host) or on all "
        + "addresses; stop its owner (ss -ltnp 'sport = :\(endpoint.port)') or use other ports")
  }

  /// Takes the next connection out of the queue of `listener`.
  package static func accept(from listener: Int32) -> Arrival {
    var raw = sockaddr_in()
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let flags = Int32(SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
    let accepted = stoat_accept(listener, &raw, &size, flags)
    if accepted >= 0 { return .connection(accepted, from: TCPEndpoint(raw)) }
    switch errno {
    case EMFILE, ENFILE, ENOBUFS, ENOMEM: return .exhausted
    case ECONNABORTED, EINTR: return .aborted
    default: return .nothing
    }
  }

  /// Sends `descriptor` on its way to `endpoint`; false if the kernel refused at once.
  package static func connect(_ descriptor: Int32, to endpoint: TCPEndpoint) -> Bool {
    let result = endpoint.withSocketAddress { Glibc.connect(descriptor, $0, $1) }
    return result == 0 || errno == EINPROGRESS
  }

  /// Switches Nagle's algorithm off: what is sent is complete.
  package static func sendAtOnce(_ descriptor: Int32) {
    setOption(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, 1)
  }

  /// Closes `descriptor` so that its peer sees a reset.
  package static func reset(_ descriptor: Int32) {
    var option = linger(l_onoff: 1, l_linger: 0)
    setsockopt(
      descriptor, SOL_SOCKET, SO_LINGER, &option, socklen_t(MemoryLayout<linger>.size))
    close(descriptor)
  }

  /// Bytes that have arrived at `descriptor` and were not read.
  package static func unread(_ descriptor: Int32) -> Int {
    var count: Int32 = 0
    return ioctl(descriptor, UInt(FIONREAD), &count) == 0 ? Int(count) : 0
  }

  /// The address that `descriptor` is bound to.
  package static func localEndpoint(of descriptor: Int32) -> TCPEndpoint? {
    var raw = sockaddr_in()
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let result = withUnsafeMutablePointer(to: &raw) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        getsockname(descriptor, $0, &size)
      }
    }
    return result == 0 ? TCPEndpoint(raw) : nil
  }

  /// Sets an option that is a number.
  package static func setOption(
    _ descriptor: Int32, _ level: Int32, _ name: Int32, _ value: Int32
  ) {
    var value = value
    setsockopt(descriptor, level, name, &value, socklen_t(MemoryLayout<Int32>.size))
  }
}

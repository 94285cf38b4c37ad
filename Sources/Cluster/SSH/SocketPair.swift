import Glibc

/// Two connected ends of a stream; both are closed in programs that are started.
struct SocketPair {
  var near: Int32
  var far: Int32

  /// Nil if the process has no descriptors left; `errno` says why.
  init?(buffer: Int32? = nil) {
    var ends: [Int32] = [-1, -1]
    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
    guard socketpair(AF_UNIX, type, 0, &ends) == 0 else { return nil }
    (near, far) = (ends[0], ends[1])
    guard var buffer else { return }
    for end in ends {
      setsockopt(end, SOL_SOCKET, SO_SNDBUF, &buffer, socklen_t(MemoryLayout<Int32>.size))
    }
  }
}

/// Calls on sockets that never wait and never end the program with SIGPIPE.
enum Socket {
  /// Bytes sent, or -1 with `errno`.
  static func send(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
    while true {
      let flags = Int32(MSG_NOSIGNAL | MSG_DONTWAIT)
      let count = Glibc.send(descriptor, bytes.baseAddress, bytes.count, flags)
      if count >= 0 || errno != EINTR { return count }
    }
  }

  /// Bytes received, 0 at the end, or -1 with `errno`.
  static func receive(_ descriptor: Int32, _ bytes: UnsafeMutableRawBufferPointer) -> Int {
    while true {
      let count = recv(descriptor, bytes.baseAddress, bytes.count, Int32(MSG_DONTWAIT))
      if count >= 0 || errno != EINTR { return count }
    }
  }

  /// From now on calls on it return at once.
  static func neverBlock(_ descriptor: Int32) {
    _ = fcntl(descriptor, F_SETFL, fcntl(descriptor, F_GETFL) | O_NONBLOCK)
  }
}

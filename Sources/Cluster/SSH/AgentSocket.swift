import Glibc
import Hosts

/// A connection to ssh-agent that is cut when the time for the login is up: libssh would wait for
/// its answers for ever.
struct AgentSocket {
  /// For libssh, which closes it.
  let descriptor: Int32
  /// The watching thread ends when this is closed.
  private let leash: Int32

  /// Nil if nobody listens at `path`.
  init?(path: String, limit: StepLimit) {
    var address = sockaddr_un()
    address.sun_family = sa_family_t(AF_UNIX)
    let bytes = Array(path.utf8)
    guard bytes.count < MemoryLayout.size(ofValue: address.sun_path) else { return nil }
    withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: bytes) }
    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
    let descriptor = socket(AF_UNIX, type, 0)
    guard descriptor >= 0 else { return nil }
    let size = socklen_t(MemoryLayout<sockaddr_un>.size)
    let isConnected = withUnsafePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        connect(descriptor, $0, size) == 0
      }
    }
    guard isConnected, let pair = SocketPair() else {
      close(descriptor)
      return nil
    }
    (self.descriptor, leash) = (descriptor, pair.near)
    let (far, own) = (pair.far, fcntl(descriptor, F_DUPFD_CLOEXEC, 0))
    let isWatched = startOwnThread {
      var entry = pollfd(fd: far, events: Int16(POLLIN), revents: 0)
      if poll(&entry, 1, limit.milliseconds) == 0 { shutdown(own, Int32(SHUT_RDWR)) }
      close(far)
      close(own)
    }
    guard isWatched else {
      for end in [descriptor, leash, far, own] { close(end) }
      return nil
    }
  }

  /// Lets the thread go that would cut the connection.
  func endWatch() { close(leash) }
}

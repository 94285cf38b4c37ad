import Glibc
import Sockets

extension TCPSocket {
  /// What is asked of the kernel for each receive and send buffer of a relayed connection, which
  /// doubles it. Fixed, so that neither grows to megabytes.
  static let bufferBytes: Int32 = 16_384

  /// The segment size announced to peers: an Ethernet's instead of loopback's 65,483, because a
  /// sender's own buffer starts at twenty segments.
  static let segmentBytes: Int32 = 1460

  /// Bounds on what the kernel may hold: set before a connection exists.
  static func boundBuffers(of descriptor: Int32) {
    setOption(descriptor, SOL_SOCKET, SO_RCVBUF, bufferBytes)
    setOption(descriptor, SOL_SOCKET, SO_SNDBUF, bufferBytes)
    setOption(descriptor, Int32(IPPROTO_TCP), TCP_MAXSEG, segmentBytes)
  }

  /// A new socket for a connection that the relay will make, or -1 with `errno` set.
  static func outgoing() -> Int32 {
    let descriptor = make()
    guard descriptor >= 0 else { return -1 }
    boundBuffers(of: descriptor)
    sendAtOnce(descriptor)
    return descriptor
  }
}

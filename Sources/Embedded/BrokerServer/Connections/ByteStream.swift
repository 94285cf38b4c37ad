import Glibc
import Sockets

/// One TCP connection that never makes the loop wait: what has arrived is read when the loop wants
/// it, what is to be sent is kept until the kernel takes it.
final class ByteStream {
  /// Memory that was sent is given back once there is so much of it.
  private static let mostSpare = 1 << 20

  let descriptor: Int32
  /// Reading may bring something.
  private(set) var isReadable = false
  /// Nothing more will come, and nothing can be sent.
  private(set) var isOver = false
  private var isWritable = false
  /// The other side has sent its end, which is read after the bytes before it.
  private var endIsNear = false
  private var output: [UInt8] = []
  private var sent = 0

  /// Takes a socket that does not block; closed with this value.
  init(_ descriptor: Int32) {
    self.descriptor = descriptor
  }

  deinit {
    close(descriptor)
  }

  /// How many bytes wait to be sent.
  var unsent: Int { output.count - sent }

  /// Whether `flush` may achieve something.
  var canFlush: Bool { isWritable && unsent > 0 }

  func note(_ readiness: Readiness) {
    if !readiness.isDisjoint(with: [.failed, .hungUp, .halfClosed]) { endIsNear = true }
    if endIsNear || readiness.contains(.readable) { isReadable = true }
    if readiness.contains(.writable) { isWritable = true }
  }

  /// What has arrived, at most as much as `room` takes at once; empty if there is nothing now.
  func read(through room: UnsafeMutableRawBufferPointer) -> UnsafeRawBufferPointer {
    let count = recv(descriptor, room.baseAddress, room.count, 0)
    if count > 0 {
      // Less than was asked for is all there is.
      if count < room.count && !endIsNear { isReadable = false }
      return UnsafeRawBufferPointer(rebasing: room[..<count])
    }
    if count == 0 || errno != EAGAIN && errno != EINTR {
      isOver = true
    } else if errno == EAGAIN {
      isReadable = false
    }
    return UnsafeRawBufferPointer(rebasing: room[..<0])
  }

  /// Puts bytes behind those that wait.
  func send(_ bytes: some Collection<UInt8>) { output.append(contentsOf: bytes) }

  /// Sends what the kernel takes, and says how much that was.
  func flush() -> Int {
    var taken = 0
    while isWritable, sent < output.count {
      let wanted = output.count - sent
      let count = output.withUnsafeBytes {
        Glibc.send(descriptor, $0.baseAddress.map { $0 + sent }, wanted, Int32(MSG_NOSIGNAL))
      }
      if count < 0, errno == EINTR { continue }
      // Less than was offered is all that there was room for.
      if count < wanted { isWritable = false }
      if count < 0, errno != EAGAIN { isOver = true }
      sent += max(0, count)
      taken += max(0, count)
    }
    giveBack()
    return taken
  }

  /// Says that nothing more will be sent.
  func finish() { shutdown(descriptor, Int32(SHUT_WR)) }

  private func giveBack() {
    if sent == output.count {
      output.removeAll(keepingCapacity: output.capacity <= Self.mostSpare)
      sent = 0
    } else if sent > Self.mostSpare, sent > output.count / 2 {
      output.removeSubrange(..<sent)
      sent = 0
    }
  }
}

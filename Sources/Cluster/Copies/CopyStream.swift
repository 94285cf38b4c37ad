import Environment
import Glibc

/// The buffered stream between the two ends of a copy: NUL-terminated records, and raw bytes.
/// Its calls block.
final class CopyStream {
  private static let bufferBytes = 1 << 18

  /// How long a read or a write may make no progress.
  var timeout = Duration.seconds(60)
  private let input: Int32
  private let output: Int32
  private let received = UnsafeMutableRawBufferPointer.allocate(
    byteCount: bufferBytes, alignment: 16)
  private var unread = 0..<0
  private var unsent: [UInt8] = []

  init(input: Int32, output: Int32) {
    self.input = input
    self.output = output
    _ = fcntl(output, F_SETFL, fcntl(output, F_GETFL) | O_NONBLOCK)
  }

  deinit { received.deallocate() }

  func readRecord() throws(SystemFailure) -> String {
    var record: [UInt8] = []
    while record.count < Self.bufferBytes {
      try fill()
      let end = received[unread].firstIndex(of: 0)
      record += try read(upTo: (end ?? unread.upperBound) - unread.lowerBound)
      guard end != nil else { continue }
      unread = unread.dropFirst()
      return String(decoding: record, as: UTF8.self)
    }
    throw SystemFailure(.unavailable, "received a record of more than \(Self.bufferBytes) bytes")
  }

  /// The bytes are valid until the next read.
  func read(upTo count: Int) throws(SystemFailure) -> UnsafeRawBufferPointer {
    try fill()
    defer { unread = unread.dropFirst(count) }
    return UnsafeRawBufferPointer(rebasing: received[unread.prefix(count)])
  }

  func write(record: String) {
    unsent += record.utf8
    unsent.append(0)
  }

  func write(_ bytes: UnsafeRawBufferPointer) throws(SystemFailure) {
    unsent += bytes
    if unsent.count >= Self.bufferBytes { try flush() }
  }

  func flush() throws(SystemFailure) {
    var sent = 0
    while sent < unsent.count {
      try wait(for: POLLOUT, on: output)
      let count = unsent[sent...].withUnsafeBytes { Glibc.write(output, $0.baseAddress, $0.count) }
      guard count >= 0 || errno == EAGAIN || errno == EINTR else { throw Self.closed }
      sent += max(0, count)
    }
    unsent.removeAll(keepingCapacity: true)
  }

  private func fill() throws(SystemFailure) {
    while unread.isEmpty {
      try wait(for: POLLIN, on: input)
      let count = Glibc.read(input, received.baseAddress, received.count)
      guard count > 0 || count < 0 && (errno == EAGAIN || errno == EINTR) else { throw Self.closed }
      unread = 0..<max(0, count)
    }
  }

  private func wait(for event: Int32, on descriptor: Int32) throws(SystemFailure) {
    var request = pollfd(fd: descriptor, events: Int16(event), revents: 0)
    let seconds = timeout.components.seconds
    guard poll(&request, 1, Int32(seconds * 1000)) == 0 else { return }
    throw SystemFailure(.timedOut, "the transfer made no progress for \(seconds) s")
  }

  private static let closed = SystemFailure(.failed, "the transfer was interrupted")
}

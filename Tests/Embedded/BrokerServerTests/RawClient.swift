import AMQP
import Glibc
import Sockets

/// A client that says what it likes.
final class RawClient {
  private let descriptor: Int32

  /// One that is connected, if anybody is there.
  init(_ endpoint: TCPEndpoint) {
    descriptor = TCPSocket.make()
    _ = TCPSocket.connect(descriptor, to: endpoint)
    wait(for: POLLOUT, milliseconds: 5_000)
  }

  deinit { close(descriptor) }

  /// Logs in and opens channel 1.
  func open() throws {
    let greeting = ClientGreeting(
      clientProperties: [:], mechanism: "PLAIN", response: "\0guest\0guest")
    send(ProtocolHeader.bytes)
    let methods: [Method] = [
      .connection(.startOk(greeting)), .connection(.tuneOk(ConnectionLimits())),
      .connection(.open(virtualHost: "/")),
    ]
    for method in methods { send(try Self.frame(method, on: 0)) }
    send(try Self.frame(.channel(.open), on: 1))
    // The answer on the channel comes last.
    var heard: [UInt8] = []
    while !heard.contains([1, 0, 1, 0, 0, 0, 8, 0, 20, 0, 11]) {
      guard let bytes = read(milliseconds: 5_000), !bytes.isEmpty else { return }
      heard += bytes
    }
  }

  static func frame(_ method: Method, on channel: UInt16 = 1) throws -> [UInt8] {
    var writer = WireWriter()
    try writer.method(method, channel: channel, frameMax: 131_072)
    return writer.take()
  }

  static func publish(_ body: [UInt8], to queue: String) throws -> [UInt8] {
    var writer = WireWriter()
    try writer.content(
      .basic(.publish(exchange: "", routingKey: queue, mandatory: false)), properties: .persistent,
      body: body, channel: 1, frameMax: 131_072)
    return writer.take()
  }

  /// Sends until the other side takes nothing for a while; says how much it took.
  @discardableResult
  func send(_ bytes: [UInt8], patience: Int32 = 5_000) -> Int {
    var sent = 0
    while sent < bytes.count {
      let count = bytes.withUnsafeBytes {
        Glibc.send(
          descriptor, $0.baseAddress.map { $0 + sent }, bytes.count - sent, Int32(MSG_NOSIGNAL))
      }
      if count > 0 { sent += count }
      if count < 0, errno != EAGAIN || !wait(for: POLLOUT, milliseconds: patience) { return sent }
    }
    return sent
  }

  /// What comes within a time; nil once the other side has closed the connection.
  func read(milliseconds: Int32) -> [UInt8]? {
    guard wait(for: POLLIN, milliseconds: milliseconds) else { return [] }
    var isOver = false
    let bytes = [UInt8](unsafeUninitializedCapacity: 1 << 16) { room, count in
      let result = recv(descriptor, room.baseAddress, room.count, 0)
      isOver = result == 0 || result < 0 && errno != EAGAIN
      count = max(0, result)
    }
    return isOver ? nil : bytes
  }

  @discardableResult
  private func wait(for events: Int32, milliseconds: Int32) -> Bool {
    var state = pollfd(fd: descriptor, events: Int16(events), revents: 0)
    return poll(&state, 1, milliseconds) > 0
  }
}

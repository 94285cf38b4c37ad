import Glibc
import Hosts

/// What the thread of a connection knows alone.
struct StreamLoop {
  private static let mostNoise = 1 << 16
  private static let readSize = 1 << 16
  private static let mostUnsent = 1 << 17

  let input: Int32
  let output: Int32
  let stop: Int32
  let wake: WakePipe
  let silence: Silence
  let listener: any StreamListener

  /// What is to be written next.
  var unsent: [UInt8] = []
  private var sent = 0
  /// What came before the greeting; nil after it.
  private var noise: [UInt8]? = []
  private var inbox = Inbox()
  private var lastHeard = ContinuousClock.now
  private var lastSaid = ContinuousClock.now

  init(
    input: Int32, output: Int32, stop: Int32, wake: WakePipe, silence: Silence,
    listener: any StreamListener
  ) {
    self.input = input
    self.output = output
    self.stop = stop
    self.wake = wake
    self.silence = silence
    self.listener = listener
  }

  /// Whether more should be said; little is taken at a time, so that what is said later gets its
  /// turn.
  var hasRoom: Bool { unsent.count - sent < Self.mostUnsent }

  /// Waits until there is something to do, and does it.
  mutating func step() throws(StreamEnd) {
    let now = ContinuousClock.now
    let isFull = listener.isFull
    if isFull { lastHeard = now }
    if now - lastHeard > silence.end { throw .silent }
    if noise == nil, now - lastSaid > silence.sign {
      Frame(id: 0, kind: .alive, payload: []).write(to: &unsent)
      lastSaid = now
    }
    var next = min(lastHeard + silence.end, lastSaid + silence.sign)
    if let wanted = listener.expire(at: now) { next = min(next, wanted) }
    var polled = [
      pollfd(fd: isFull ? -1 : input, events: Int16(POLLIN), revents: 0),
      pollfd(fd: unsent.isEmpty ? -1 : output, events: Int16(POLLOUT), revents: 0),
      pollfd(fd: wake.outlet, events: Int16(POLLIN), revents: 0),
      pollfd(fd: stop, events: Int16(POLLIN), revents: 0),
    ]
    // At least a millisecond, so that what is due in less is not asked for again and again.
    let time = Int32(clamping: Int64((next - now) / .milliseconds(1)) + 1)
    guard poll(&polled, nfds_t(polled.count), max(1, time)) > 0 else { return }
    if polled[3].revents != 0 { throw .closed }
    if polled[2].revents != 0 { wake.drain() }
    if polled[1].revents != 0 { try write() }
    if polled[0].revents != 0 { try read() }
  }

  private mutating func write() throws(StreamEnd) {
    let count = unsent[sent...].withUnsafeBytes { Glibc.write(output, $0.baseAddress, $0.count) }
    guard count >= 0 else {
      if errno == EAGAIN || errno == EINTR { return }
      throw .hungUp
    }
    sent += count
    lastSaid = .now
    guard sent == unsent.count || sent >= Self.mostUnsent else { return }
    unsent.removeSubrange(..<sent)
    sent = 0
  }

  private mutating func read() throws(StreamEnd) {
    var count = 0
    var code: Int32 = 0
    let bytes = [UInt8](unsafeUninitializedCapacity: Self.readSize) { room, filled in
      count = Glibc.read(input, room.baseAddress, room.count)
      code = errno
      filled = max(0, count)
    }
    if count < 0, code == EAGAIN || code == EINTR { return }
    guard count > 0 else { throw noise.flatMap { Self.complaint($0) } ?? .hungUp }
    lastHeard = .now
    if noise == nil { try take(bytes[...]) } else { try awaitGreeting(bytes) }
  }

  private mutating func take(_ bytes: ArraySlice<UInt8>) throws(StreamEnd) {
    let messages: [Message]
    do throws(WireError) {
      messages = try inbox.receive(bytes)
    } catch {
      throw .garbled(error.reason)
    }
    for message in messages { try listener.received(message) }
  }

  private mutating func awaitGreeting(_ bytes: [UInt8]) throws(StreamEnd) {
    let heard = (noise ?? []) + bytes
    noise = heard
    guard let (greeting, end) = Greeting.find(in: heard) else {
      guard heard.count < Self.mostNoise else { throw Self.complaint(heard) ?? .hungUp }
      return
    }
    noise = nil
    try listener.greeted(greeting)
    try take(heard[end...])
  }

  /// What was said instead of a greeting: most likely by a shell, about what went wrong.
  private static func complaint(_ noise: [UInt8]) -> StreamEnd? {
    let text = String(decoding: noise.suffix(300), as: UTF8.self)
      .split(whereSeparator: \.isNewline).joined(separator: " / ")
    return text.isEmpty ? nil : .noGreeting(text)
  }
}

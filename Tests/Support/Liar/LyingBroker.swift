package import AMQP
import Operations

/// A broker that lies in one way at a time, or not at all: it stands between clients and a real
/// one, and changes what they tell each other. A value without sockets; `LyingProxy` has them.
///
/// It speaks of one channel a connection. What it hands on is numbered anew, for publishes and for
/// deliveries, so that either side sees the numbers that it expects.
package struct LyingBroker {
  /// What it does; nil if it is honest.
  package var lie: Lie?
  /// It lies at every so manieth opportunity.
  package let period: Int
  /// How often it has lied.
  package private(set) var lies = 0
  /// The message IDs of the publishes that it has confirmed without handing them on.
  package internal(set) var falselyConfirmed: [String] = []
  /// How many further publishes of a connection such a confirm waits for.
  package var confirmLag: UInt64 = 0
  private var opportunities = 0
  /// By connection, dense from zero; nil once it is gone.
  var lines: [LyingLine?] = []
  /// The queues to which clients have published.
  var queues: [String] = []

  /// A broker that lies at every `period`-th opportunity.
  package init(_ lie: Lie?, period: Int = 10) {
    precondition(period > 0, "a liar lies sometimes")
    self.lie = lie
    self.period = period
  }

  /// A client connects; returns the number of its connection.
  package mutating func open() -> Int {
    lines.append(LyingLine())
    return lines.count - 1
  }

  /// A connection is gone.
  package mutating func close(_ connection: Int) { lines[connection] = nil }

  /// Takes bytes of a client.
  package mutating func receive(
    fromClient bytes: [UInt8], on connection: Int
  ) throws(WireError) {
    guard var line = lines[connection] else { return }
    let header = min(line.missingOfHeader, bytes.count)
    line.missingOfHeader -= header
    line.tellBroker(raw: bytes[..<header])
    line.fromClient.append(Array(bytes[header...]))
    defer { lines[connection] = line }
    while let frame = try line.fromClient.next() { try hear(client: frame, on: &line) }
  }

  /// Takes bytes of the broker.
  package mutating func receive(
    fromBroker bytes: [UInt8], on connection: Int
  ) throws(WireError) {
    guard var line = lines[connection] else { return }
    line.fromBroker.append(bytes)
    while let frame = try line.fromBroker.next() {
      lines[connection] = line
      try hear(broker: frame, on: connection, &line)
    }
    lines[connection] = line
  }

  /// What the sides of each connection are to be sent; to be asked after every input.
  package mutating func take() -> [(connection: Int, toClient: [UInt8], toBroker: [UInt8])] {
    lines.indices.compactMap { connection in
      guard let (toClient, toBroker) = lines[connection]?.take(),
        !toClient.isEmpty || !toBroker.isEmpty
      else { return nil }
      return (connection, toClient, toBroker)
    }
  }

  /// Whether it lies so this time.
  mutating func lies(_ candidate: Lie) -> Bool {
    guard candidate == lie else { return false }
    opportunities += 1
    guard opportunities.isMultiple(of: period) else { return false }
    lies += 1
    return true
  }

  private mutating func hear(client frame: Frame, on line: inout LyingLine) throws(WireError) {
    switch frame {
    case .method(let channel, .basic(let method)):
      if method.carriesContent { return try line.publishing.begin(method) }
      try hear(client: method, channel: channel, on: &line)
    case .header(let channel, let header):
      if let content = try line.publishing.receive(header) {
        try publish(content, channel: channel, on: &line)
      }
    case .body(let channel, let piece):
      if let content = try line.publishing.receive(piece) {
        try publish(content, channel: channel, on: &line)
      }
    case .method(let channel, .queue(.bind(var binding))):
      if lies(.ignoresBind) { binding.routingKey = "unused" }
      try line.tellBroker(.method(channel: channel, .queue(.bind(binding))))
    case .method(let channel, .queue(.unbind(var binding))):
      if lies(.ignoresUnbind) { binding.routingKey = "unused" }
      try line.tellBroker(.method(channel: channel, .queue(.unbind(binding))))
    case .method, .heartbeat: try line.tellBroker(frame)
    }
  }

  private mutating func hear(
    broker frame: Frame, on connection: Int, _ line: inout LyingLine
  ) throws(WireError) {
    switch frame {
    case .method(let channel, .basic(let method)):
      if method.carriesContent { return try line.delivering.begin(method) }
      try hear(broker: method, channel: channel, on: &line)
    case .header(let channel, let header):
      if let content = try line.delivering.receive(header) {
        try deliver(content, channel: channel, on: connection, &line)
      }
    case .body(let channel, let piece):
      if let content = try line.delivering.receive(piece) {
        try deliver(content, channel: channel, on: connection, &line)
      }
    case .method, .heartbeat: try line.tellClient(frame)
    }
  }
}

import AMQP
import AMQPServer
import Environment

/// A server connection in virtual time with the model broker behind it, fed with bytes or methods.
struct ServerBench {
  /// When the broker's replies arrive.
  enum Timing {
    case atOnce
    /// One by one; those of different channels in random order.
    case late(SeededGenerator)
    case never
  }

  var server: ServerConnection
  var broker = ModelBroker()
  var timing = Timing.atOnce
  /// Whether the client takes the bytes that are sent.
  var isTaking = true
  private(set) var now = Instant.zero
  private(set) var output: [UInt8] = []
  private(set) var requests: [BrokerRequest] = []
  private(set) var isPaused = false
  private(set) var closes = 0
  private var replies: [BrokerReply] = []
  private var decoder = FrameDecoder(frameMax: 1 << 30)

  init(_ configuration: ServerConfiguration = ServerConfiguration()) {
    server = ServerConnection(configuration, at: .zero)
  }

  /// A bench whose client has logged in and opened channel 1.
  static func opened(
    _ configuration: ServerConfiguration = ServerConfiguration(), heartbeat: UInt16 = 0,
    frameMax: UInt32 = 4096
  ) throws -> ServerBench {
    var bench = ServerBench(configuration)
    bench.feed(ProtocolHeader.bytes)
    let greeting = ClientGreeting(
      clientProperties: [
        "capabilities": .table([
          "consumer_cancel_notify": true, "connection.blocked": true,
          "authentication_failure_close": true,
        ])
      ], mechanism: "PLAIN", response: "\0guest\0guest")
    let limits = ConnectionLimits(frameMax: frameMax, heartbeat: heartbeat)
    try bench.send(
      .connection(.startOk(greeting)), .connection(.tuneOk(limits)),
      .connection(.open(virtualHost: "/")), on: 0)
    try bench.send(.channel(.open))
    _ = try bench.frames()
    bench.forgetRequests()
    return bench
  }

  mutating func feed(_ bytes: [UInt8]) {
    run { $0.server.receive(bytes, at: $0.now, into: &$1) }
  }

  mutating func send(_ methods: Method..., on channel: UInt16 = 1) throws {
    feed(try Self.bytes(methods, on: channel))
  }

  static func bytes(_ methods: [Method], on channel: UInt16 = 1) throws -> [UInt8] {
    var writer = WireWriter()
    for method in methods { try writer.method(method, channel: channel, frameMax: 131_072) }
    return writer.take()
  }

  mutating func publish(
    _ body: [UInt8], to key: String = "q", exchange: String = "", mandatory: Bool = false,
    properties: BasicProperties = .persistent, on channel: UInt16 = 1
  ) throws {
    let method = BasicMethod.publish(
      exchange: exchange, routingKey: key, mandatory: mandatory)
    var writer = WireWriter()
    try writer.content(
      .basic(method), properties: properties, body: body, channel: channel, frameMax: 4096)
    feed(writer.take())
  }

  mutating func tell(_ replies: BrokerReply...) { tellAll(replies) }

  mutating func tellAll(_ replies: [BrokerReply]) {
    run { $0.server.receive(replies, at: $0.now, into: &$1) }
  }

  /// Lets time pass, and the client take what was held back from it.
  mutating func wait(_ time: Duration) {
    now = now + time
    run { $0.server.tick(at: $0.now, into: &$1) }
  }

  mutating func take(_ count: Int) {
    run { $0.server.sent(count, at: $0.now, into: &$1) }
  }

  mutating func disconnect() {
    run { $0.server.disconnected(at: $0.now, into: &$1) }
  }

  /// The frames that were sent since the last call.
  mutating func frames() throws -> [Frame] {
    decoder.append(takeOutput())
    var frames: [Frame] = []
    while let frame = try decoder.next() { frames.append(frame) }
    return frames
  }

  /// The methods that were sent since the last call.
  mutating func methods() throws -> [Method] {
    try frames().compactMap {
      if case .method(_, let method) = $0 { return method }
      return nil
    }
  }

  mutating func takeOutput() -> [UInt8] {
    defer { output = [] }
    return output
  }

  mutating func forgetRequests() { requests = [] }

  private mutating func run(_ step: (inout ServerBench, inout [ServerAction]) -> Void) {
    var actions: [ServerAction] = []
    step(&self, &actions)
    perform(actions)
    while let next = nextReplies() {
      actions = []
      server.receive(next, at: now, into: &actions)
      perform(actions)
    }
  }

  private mutating func perform(_ actions: [ServerAction]) {
    var sent = 0
    for action in actions {
      switch action {
      case .send(let bytes):
        output += bytes
        sent += bytes.count
      case .request(let request):
        requests.append(request)
        replies += broker.receive(request)
      case .pauseReading: isPaused = true
      case .resumeReading: isPaused = false
      case .close: closes += 1
      }
    }
    guard isTaking, sent > 0 else { return }
    var more: [ServerAction] = []
    server.sent(sent, at: now, into: &more)
    if !more.isEmpty { perform(more) }
  }

  private mutating func nextReplies() -> [BrokerReply]? {
    if case .never = timing { return nil }
    if replies.isEmpty { replies = broker.goOn() }
    guard !replies.isEmpty else { return nil }
    switch timing {
    case .atOnce:
      defer { replies = [] }
      return replies
    case .late(var generator):
      let channel = replies[generator.index(of: replies.count)].channel
      timing = .late(generator)
      guard let first = replies.firstIndex(where: { $0.channel == channel }) else { return nil }
      return [replies.remove(at: first)]
    case .never: return nil
    }
  }
}

extension BrokerReply {
  /// The channel that the reply is for, or the connection.
  fileprivate var channel: ChannelID {
    switch self {
    case .answered(let id, _, _), .refused(let id, _, _), .settled(let id, _, _),
      .returned(let id, _), .delivered(let id, _, _), .consumerEnded(let id, _):
      id
    case .blocked, .unblocked, .flow, .closed: .connection
    }
  }
}

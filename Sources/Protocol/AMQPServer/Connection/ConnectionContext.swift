internal import AMQP
internal import Environment

/// What the channels of one connection share: the way out, the time, and the counts that bound
/// what a client can make the broker keep.
struct ConnectionContext: Sendable {
  /// The instant of the input that is being handled.
  var now: Instant
  /// What to do, in order.
  var actions: [ServerAction] = []
  /// The agreed size of frames.
  var frameMax = Frame.minimumSize
  /// Bytes of bodies, and of what goes with them, that the broker has not got yet.
  var unfinished = 0
  /// Bytes of frames that the broker has not answered, and of those that wait behind them.
  var waiting = 0
  /// Messages that the client holds.
  var unacknowledged = 0
  /// Consumers of all channels.
  var consumers = 0
  /// Publishes that the broker has not settled.
  var unconfirmed = 0
  /// Whether a message was published since the broker ran short of something.
  var hasPublished = false
  /// Whether something could not be put on the wire: the broker's fault.
  private(set) var hasFailed = false
  /// Bytes that the shell has not reported as sent.
  private(set) var outgoing = 0
  /// Whether the client takes its bytes too slowly for now.
  private(set) var isCongested = false
  private let maximumOutgoing: Int
  /// When the shell last reported any, or had none.
  private(set) var lastProgress: Instant
  private(set) var lastWrite: Instant
  private var writer = WireWriter()
  private var lastNumber: UInt64 = 0

  /// Bodies from this size on are not copied: another piece for the socket is then the cheaper way.
  private static let smallestOwnPiece = 8192

  init(at now: Instant, maximumOutgoing: Int) {
    self.now = now
    self.maximumOutgoing = maximumOutgoing
    lastProgress = now
    lastWrite = now
  }

  /// Sends a method. Frames other than bodies cannot be split, and may be larger than agreed if
  /// another client published such headers, as in RabbitMQ.
  mutating func send(_ method: Method, on channel: UInt16) {
    do throws(WireError) {
      try writer.method(method, channel: channel, frameMax: .max)
    } catch {
      hasFailed = true
    }
  }

  mutating func send(_ octets: [UInt8]) {
    writer.octets(octets)
  }

  mutating func sendHeartbeat() {
    writer.heartbeat()
  }

  /// Sends a method with its message.
  mutating func send(
    _ method: BasicMethod, _ message: BrokerMessage, deliveryCount: Int64? = nil,
    on channel: UInt16
  ) {
    let start = writer.count
    do throws(WireError) {
      try writer.method(.basic(method), channel: channel, frameMax: .max)
      try writer.header(
        bodySize: UInt64(message.body.count),
        properties: deliveryCount.map(message.properties.counting) ?? message.properties,
        channel: channel, frameMax: .max)
    } catch {
      writer.truncate(to: start)
      hasFailed = true
      return
    }
    send(body: message.body, on: channel)
  }

  private mutating func send(body: [UInt8], on channel: UInt16) {
    let largest = frameMax - Frame.overhead
    var rest = body[...]
    while !rest.isEmpty {
      let piece = rest.prefix(largest)
      rest = rest.dropFirst(largest)
      writer.bodyHead(channel: channel, size: piece.count)
      if piece.count < Self.smallestOwnPiece {
        writer.octets(piece)
      } else {
        flush()
        hand(piece)
      }
      writer.octet(Frame.endOctet)
    }
  }

  /// Hands what was written to the shell.
  mutating func flush() {
    if !writer.isEmpty { hand(writer.take()[...]) }
  }

  private mutating func hand(_ bytes: ArraySlice<UInt8>) {
    if outgoing == 0 { lastProgress = now }
    outgoing += bytes.count
    if outgoing > maximumOutgoing { isCongested = true }
    lastWrite = now
    actions.append(.send(bytes))
  }

  /// The shell reports that the transport took bytes.
  mutating func noteSent(_ count: Int) {
    outgoing = max(0, outgoing - count)
    if outgoing <= maximumOutgoing / 2 { isCongested = false }
    lastProgress = now
  }

  /// Forgets what channels had, when all of them end at once.
  mutating func forgetChannels() {
    (unfinished, waiting, unacknowledged, consumers, unconfirmed) = (0, 0, 0, 0, 0)
  }

  /// Asks or tells the broker; gives back the number of the request.
  @discardableResult
  mutating func request(_ command: BrokerCommand, of channel: ChannelID) -> UInt64 {
    lastNumber += 1
    actions.append(
      .request(BrokerRequest(channel: channel, number: lastNumber, command: command)))
    return lastNumber
  }
}

extension BasicProperties {
  /// The same with the header that tells how often a message came back.
  fileprivate func counting(_ deliveryCount: Int64) -> BasicProperties {
    var properties = self
    properties.headers = headers ?? [:]
    properties.headers?["x-delivery-count"] = .int64(deliveryCount)
    return properties
  }
}

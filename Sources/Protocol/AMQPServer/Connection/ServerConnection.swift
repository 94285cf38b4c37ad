internal import AMQP
package import Environment

/// The broker's side of one client connection, as a value: the client's bytes become requests to
/// the broker, the broker's replies become bytes.
///
///     awaitingHeader → awaitingStartOk → loggingIn → awaitingTuneOk → awaitingOpen → opening
///       → open → ending (the client closes)             → closed
///              → closing (we close, for an error)       → closed
///
/// - *loggingIn*, *opening*, *ending* wait for the broker; what the client sends meanwhile waits.
/// - *closing* waits for `connection.close-ok` and ignores everything else.
/// - Every wait has a deadline; any phase may go to *closed* at once.
///
/// Rules for a shell:
/// - Carry out all actions of one call, in order, before the next input; replies of the broker to
///   a request come after the batch. Replies that are there together are best given together: their
///   confirms then share answers, and their bytes one write.
/// - Tell `sent` how many bytes the transport took: what a client does not read bounds what is
///   read from it.
/// - Call `tick` at `nextDeadline`; earlier or twice does no harm. Instants must not go backwards.
/// - Call `disconnected` when the transport ends without `close`.
package struct ServerConnection: Sendable {
  enum Phase: Hashable, Sendable {
    case awaitingHeader
    case awaitingStartOk
    case loggingIn
    case awaitingTuneOk
    case awaitingOpen
    case opening
    case open
    case ending
    case closing
    case closed
  }

  /// By how much frames may be larger than agreed: some clients do not count what is around them,
  /// and RabbitMQ lets them.
  static let frameAllowance = Frame.overhead

  let configuration: ServerConfiguration
  var phase = Phase.awaitingHeader
  var client = ClientIdentity()
  var context: ConnectionContext
  var decoder: FrameDecoder
  /// How the client logged in.
  var mechanism = ""
  /// How much of the protocol header has come.
  var headerCount = 0
  /// The number of the request that the connection itself waits for.
  var question: UInt64?
  /// The open channels and those that are closing, in no order that means anything.
  var channels: [ServerChannel] = []
  /// For each channel number the place in `channels`, from 1; 0 for none.
  var places: [UInt16] = []
  var lastGeneration: UInt32 = 0
  /// The channels that may have confirms to send.
  var confirming: [UInt16] = []
  /// What was agreed; zero for no heartbeats.
  var heartbeat = Duration.zero
  var channelMax: UInt16 = 0
  var deadline: Instant?
  var lastRead: Instant
  var nextAcknowledgementCheck: Instant
  /// The last bytes of a stream that can no longer be decoded.
  var tail: [UInt8]?
  var alarm: String?
  var hasToldBlocked = false
  /// Whether queues take less than the client publishes.
  var isHeldUp = false
  /// Whether the client is not read, so that its silence says nothing.
  private(set) var isPaused = false
  private var isHolding = false
  var isReleased = false
  private var hasLeft = false

  /// A connection whose transport has just been accepted.
  package init(_ configuration: ServerConfiguration, at now: Instant) {
    self.configuration = configuration
    context = ConnectionContext(at: now, maximumOutgoing: configuration.maximumOutgoingBytes)
    // Until there is an agreement, nobody may send more than all must understand.
    decoder = FrameDecoder(frameMax: Frame.minimumSize + Self.frameAllowance)
    deadline = now + configuration.handshakeTimeout
    lastRead = now
    nextAcknowledgementCheck = now + Self.acknowledgementCheckPeriod
  }

  /// Whether it is over; nothing is wanted any more.
  package var isClosed: Bool { phase == .closed }

  /// Takes bytes of the client.
  package mutating func receive(
    _ bytes: [UInt8], at now: Instant, into actions: inout [ServerAction]
  ) {
    run(at: now, &actions) { connection in
      connection.lastRead = now
      connection.read(bytes)
    }
  }

  /// Takes what the broker says.
  package mutating func receive(
    _ reply: BrokerReply, at now: Instant, into actions: inout [ServerAction]
  ) {
    run(at: now, &actions) { $0.take(reply) }
  }

  /// Takes all that the broker says at one time, in order.
  package mutating func receive(
    _ replies: [BrokerReply], at now: Instant, into actions: inout [ServerAction]
  ) {
    run(at: now, &actions) { connection in
      for reply in replies { connection.take(reply) }
    }
  }

  /// The transport took so many bytes of what was to be sent.
  package mutating func sent(_ count: Int, at now: Instant, into actions: inout [ServerAction]) {
    run(at: now, &actions) { connection in
      connection.context.noteSent(count)
      connection.resumeChannels()
    }
  }

  /// Does what is due.
  package mutating func tick(at now: Instant, into actions: inout [ServerAction]) {
    run(at: now, &actions) { $0.tick() }
  }

  /// The transport has ended.
  package mutating func disconnected(at now: Instant, into actions: inout [ServerAction]) {
    run(at: now, &actions) { connection in
      connection.hasLeft = true
      connection.leave()
    }
  }

  /// Handles one input and everything that follows from it.
  private mutating func run(
    at now: Instant, _ actions: inout [ServerAction], _ body: (inout ServerConnection) -> Void
  ) {
    guard phase != .closed else { return }
    context.now = now
    swap(&context.actions, &actions)
    body(&self)
    flushConfirms()
    if context.hasFailed, phase != .closed {
      fail(.internalError("a reply of the broker cannot be put on the wire"), because: nil)
    }
    if phase == .open { tellBlocked() }
    context.flush()
    if phase == .closed {
      if !hasLeft { context.actions.append(.close) }
      hasLeft = true
    } else {
      steer()
    }
    swap(&context.actions, &actions)
  }

  /// Stops and starts reading and deliveries, so that neither the client nor the broker can make
  /// the connection hold more than its bounds. Each starts again at half its bound.
  private mutating func steer() {
    let weight = isPaused ? 2 : 1
    let mustPause =
      context.isCongested || isHeldUp || alarm != nil && context.hasPublished
      || context.waiting * weight > configuration.maximumWaitingBytes
      || decoder.buffered * weight > configuration.maximumWaitingBytes + decoder.frameMax
      || context.unconfirmed * weight > configuration.maximumUnconfirmed
    if mustPause != isPaused {
      isPaused = mustPause
      if !isPaused { lastRead = context.now }
      context.actions.append(isPaused ? .pauseReading : .resumeReading)
    }
    let mustHold =
      context.isCongested
      || context.unacknowledged * (isHolding ? 2 : 1) >= configuration.maximumUnacknowledged
    if mustHold != isHolding, phase == .open {
      isHolding = mustHold
      context.request(.deliveries(isActive: !isHolding), of: .connection)
    }
  }
}

import AMQP

/// One connection through the liar: what came of either side so far, and how the numbers of one
/// side are those of the other, since who lies cannot keep them.
struct LyingLine {
  /// A message that the client holds.
  struct Held {
    /// The tag that the client knows.
    var tag: UInt64
    /// The broker's; nil if the broker knows nothing of it.
    var brokersTag: UInt64?
    /// What was delivered.
    var content: Content
  }

  /// The largest frame that either side may send, in bytes.
  static let frameMax = 1 << 20

  var fromClient = FrameDecoder(frameMax: frameMax)
  var fromBroker = FrameDecoder(frameMax: frameMax)
  var publishing = ContentAssembler()
  var delivering = ContentAssembler()
  /// How much of the client's protocol header is still to come, in bytes.
  var missingOfHeader = ProtocolHeader.bytes.count
  /// Publishes of the client so far, and those that the broker was given.
  var published: UInt64 = 0
  var forwarded: UInt64 = 0
  /// What the broker has not answered: its number, the client's, and the message.
  var unanswered: [(brokers: UInt64, clients: UInt64, content: Content)] = []
  /// The swallowed publishes that are yet to be confirmed, by the client's number.
  var swallowed: [(number: UInt64, id: String)] = []
  /// The last tag that the client was told.
  var lastTag: UInt64 = 0
  var held: [Held] = []
  var isConsuming = false
  /// A pushed message that waits until another one has gone before it.
  var detained: (content: Content, brokersTag: UInt64)?
  /// The answer to the next get.
  var kept: (content: Content, brokersTag: UInt64)?
  /// Whether the broker was asked for a message to go before the one that is kept.
  var isSwapping = false
  /// Whether something was given back, so that the broker flags what it delivers again.
  var hasReturned = false
  private var clientsBytes = WireWriter()
  private var brokersBytes = WireWriter()

  /// The publishes that an answer of the broker is about; they are answered then.
  mutating func answer(_ tag: UInt64, multiple: Bool) -> [(clients: UInt64, content: Content)] {
    let covered = { (number: UInt64) in multiple ? tag == 0 || number <= tag : number == tag }
    defer { unanswered.removeAll { covered($0.brokers) } }
    return unanswered.filter { covered($0.brokers) }.map { ($0.clients, $0.content) }
  }

  /// The deliveries that an answer of the client is about; they are settled then.
  mutating func settle(_ tag: UInt64, multiple: Bool) -> [Held] {
    let covered = { (number: UInt64) in multiple ? tag == 0 || number <= tag : number == tag }
    defer { held.removeAll { covered($0.tag) } }
    return held.filter { covered($0.tag) }
  }

  mutating func tellClient(_ frame: Frame) throws(WireError) {
    try clientsBytes.frame(frame, frameMax: Self.frameMax)
  }

  mutating func tellBroker(_ frame: Frame) throws(WireError) {
    try brokersBytes.frame(frame, frameMax: Self.frameMax)
  }

  mutating func tellClient(_ method: BasicMethod, channel: UInt16) throws(WireError) {
    try tellClient(.method(channel: channel, .basic(method)))
  }

  mutating func tellBroker(_ method: BasicMethod, channel: UInt16) throws(WireError) {
    try tellBroker(.method(channel: channel, .basic(method)))
  }

  mutating func tellClient(_ content: Content, channel: UInt16) throws(WireError) {
    try clientsBytes.content(
      .basic(content.method), properties: content.properties, body: content.body,
      channel: channel, frameMax: Frame.minimumSize)
  }

  mutating func tellBroker(_ content: Content, channel: UInt16) throws(WireError) {
    try brokersBytes.content(
      .basic(content.method), properties: content.properties, body: content.body,
      channel: channel, frameMax: Frame.minimumSize)
  }

  /// Sends a heartbeat that does not end as a frame does.
  mutating func tellClientNonsense() { clientsBytes.octets([8, 0, 0, 0, 0, 0, 0, 0]) }

  mutating func tellBroker(raw bytes: ArraySlice<UInt8>) { brokersBytes.octets(bytes) }

  /// What either side is to be sent.
  mutating func take() -> (toClient: [UInt8], toBroker: [UInt8]) {
    (clientsBytes.take(), brokersBytes.take())
  }
}

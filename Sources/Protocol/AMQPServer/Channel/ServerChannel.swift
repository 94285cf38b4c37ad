internal import AMQP
internal import DequeModule

/// Who is at the other end of a connection.
struct ClientIdentity: Sendable {
  var user = ""
  var virtualHost = ""
  /// Understands `connection.blocked`.
  var hearsBlocked = false
  /// Understands `basic.cancel` from the broker.
  var hearsCancel = false
  /// Wants to hear why a login failed.
  var hearsLoginFailure = false
}

/// The broker's side of one channel: what its client sent, in the broker's terms and back.
struct ServerChannel: Sendable {
  enum Phase: Hashable, Sendable {
    case open
    /// We sent `channel.close`; everything but the answer is ignored.
    case closing
    /// Both sides are done.
    case closed
  }

  /// A question that the broker has not answered.
  struct Question: Sendable {
    var number: UInt64
    var method: Method
    /// The weight of its frame, counted in `ConnectionContext.waiting`.
    var weight: Int
  }

  struct Consumer: Sendable {
    var number: UInt32
    var tag: String
    var noAck: Bool
  }

  /// What `tx.commit` will do, and what `tx.rollback` gives back to the client.
  struct Transaction: Sendable {
    var commands: [BrokerCommand] = []
    var taken: [UnacknowledgedDeliveries.Entry] = []
    var bytes = 0
  }

  /// A frame that came while a question was open, and its weight.
  struct WaitingFrame: Sendable {
    var frame: Frame
    var weight: Int
  }

  let id: ChannelID
  let client: ClientIdentity
  let bounds: ServerConfiguration
  var phase = Phase.open
  var question: Question?
  var waiting: Deque<WaitingFrame> = []
  var assembler = ContentAssembler()
  /// What this channel has in `ConnectionContext.unfinished`, its transaction left out.
  var unfinished = 0
  var confirms: PublisherConfirms?
  var transaction: Transaction?
  var unacknowledged = UnacknowledgedDeliveries()
  var consumers: [Consumer] = []
  /// Consumers whose `basic.cancel` waits for the `queue.delete-ok` of this channel.
  var endedConsumers: [UInt32] = []
  /// The consumer that was cancelled last; set only by the planted bug M18.
  var cancelledConsumer: Consumer?
  var lastConsumer: UInt32 = 0
  var prefetch: UInt16 = 0
  /// The weight of the frame that is being handled.
  var frameWeight = 0
  /// What an empty queue name stands for.
  var lastQueue = ""

  /// What a message costs beside its body, for the bounds.
  static let messageOverhead = 512

  var number: UInt16 { id.number }

  /// Whether the broker was asked to end the channel.
  var hasAskedToClose: Bool {
    if case .channel(.close)? = question?.method { return true }
    return false
  }

  /// Whether the client has sent `channel.close`, heard of or not.
  var isLeaving: Bool {
    hasAskedToClose
      || waiting.contains {
        if case .method(_, .channel(.close)) = $0.frame { return true }
        return false
      }
  }

  func send(_ method: Method, _ context: inout ConnectionContext) {
    context.send(method, on: number)
  }

  mutating func ask(
    _ command: BrokerCommand, for method: Method, _ context: inout ConnectionContext
  ) {
    let number = context.request(command, of: id)
    question = Question(number: number, method: method, weight: frameWeight)
    context.waiting += frameWeight
  }

  /// Takes a frame of the client; throws why the channel or the connection has to end.
  mutating func receive(
    _ frame: Frame, weight: Int, _ context: inout ConnectionContext
  ) throws(Refusal) {
    frameWeight = weight
    let expectation = assembler.expectation
    switch frame {
    case .method(_, let method) where expectation == .method: try receive(method, &context)
    case .header(_, let header) where expectation == .header: try receive(header, &context)
    case .body(_, let piece) where expectation == .body: try receive(piece, &context)
    default: throw Self.unexpectedFrame(expectation.complaint)
    }
  }

  /// A frame out of its turn, in the words of RabbitMQ.
  static func unexpectedFrame(_ words: String) -> Refusal {
    Refusal(ReplyCode.unexpectedFrame, "expected \(words) instead")
  }

  /// Ends the channel on this side: nothing is kept, and the broker gives back what it holds.
  mutating func abandon(_ context: inout ConnectionContext) {
    for frame in waiting { context.waiting -= frame.weight }
    waiting = []
    context.waiting -= question?.weight ?? 0
    context.consumers -= consumers.count
    context.unfinished -= unfinished + (transaction?.bytes ?? 0)
    context.unacknowledged -= transaction?.taken.count ?? 0
    unfinished = 0
    transaction = nil
    assembler = ContentAssembler()
    context.unacknowledged -= unacknowledged.count
    unacknowledged = UnacknowledgedDeliveries()
    context.unconfirmed -= confirms?.openCount ?? 0
    confirms = nil
    consumers = []
    question = nil
  }
}

extension ContentAssembler.Expectation {
  fileprivate var complaint: String {
    switch self {
    case .method: "method frame, got non method frame"
    case .header: "content header for class 60, got non content header frame"
    case .body: "content body, got non content body frame"
    }
  }
}

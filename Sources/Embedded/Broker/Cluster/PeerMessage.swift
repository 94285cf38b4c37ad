import Mirroring
import Raft

/// What nodes tell each other.
enum PeerMessage: Sendable {
  /// The first thing on every connection.
  case hello(PeerHello)
  /// Whether a replica has the disk that it is known for; if not, its node begins anew.
  case verdict(replica: UInt64, isTrusted: Bool)
  /// For a member of a group.
  case raft(group: UInt32, RaftMessage<[UInt8]>)
  /// The sender has applied the catalogue's log up to here.
  case catalogueApplied(UInt64)
  /// A change of the catalogue, for its leader.
  case change([UInt8])
  /// Whether the sender leads a quorum queue, as of a term.
  case leads(queue: UInt32, term: UInt64, Bool)
  /// A `QueueOrder`, for whoever leads the queue or is its home.
  case order(queue: UInt32, [UInt8])
  /// What a queue says to one of its sessions.
  case event(queue: UInt32, SessionEvent)
  /// A session lacks what the queue handed to a consumer from a number on.
  case recall(queue: UInt32, ConsumerID, from: UInt64)
  /// How many messages and consumers does a queue have?
  case count(queue: UInt32, question: UInt64)
  /// The answer to it.
  case counted(question: UInt64, messages: UInt32, consumers: UInt32)
  /// Let another node lead a queue.
  case handOver(queue: UInt32, to: UInt32)
  /// For a mirror group, or for a channel that publishes to it.
  case mirror(queue: UInt32, MirrorMessage)
  /// What the sender is short of, or that it no longer is.
  case short(Shortage?)
  /// Whether the sender is in maintenance mode.
  case drained(Bool)
  /// For the home of a plain queue.
  case delete(ConditionalDelete)
  /// The answer to it, with the number of deleted messages.
  case deleteResult(request: UInt64, ConditionalDelete.Outcome, messages: UInt32)
  /// For the partition monitor.
  case partition(PartitionMessage)
}

/// How a node introduces itself.
struct PeerHello: Hashable, Sendable {
  /// The member that its disk stands for.
  var replica: UInt64
  /// Another number each time that the node starts.
  var life: UInt64
  /// Whether it knows of no cluster.
  var isBlank: Bool
  /// Where its journal ended when it started.
  var end: FilePlace
}

/// What a queue tells a session; the session may live on any node.
enum SessionEvent: Hashable, Sendable {
  /// What the session wanted under these numbers is done.
  case applied(SessionID, ClosedRange<UInt64>)
  /// A publish was not taken, and nothing of it is left.
  case refused(SessionID, UInt64)
  /// Something was not taken: the session has to send all again that is not done.
  case resend(SessionID)
  /// The queue does not know the session, or no longer.
  case unknown(SessionID)
  /// The queue is too long for more publishes, or no longer.
  case accepts(SessionID, Bool)
  /// A consumer is there.
  case consuming(ConsumerID)
  /// A consumer is not there, since it or another one is exclusive.
  case consumeRefused(ConsumerID)
  /// A message for a consumer.
  case deliver(ConsumerID, HandedMessage)
  /// All that a consumer has in hand from a number on.
  case held(ConsumerID, [HandedMessage])
  /// The answer to a get.
  case got(ConsumerID, HandedMessage?, remaining: UInt32)
  /// Nobody can get from the queue, since it has a single active consumer.
  case getRefused(ConsumerID)
  /// The answer to a purge.
  case purged(SessionID, count: UInt32)

  /// Whom it is for.
  var session: SessionID {
    switch self {
    case .applied(let session, _), .refused(let session, _), .resend(let session),
      .unknown(let session),
      .accepts(let session, _), .purged(let session, _):
      session
    case .consuming(let id), .consumeRefused(let id), .deliver(let id, _), .held(let id, _),
      .got(let id, _, _), .getRefused(let id):
      id.session
    }
  }
}

/// A message in a consumer's hands.
struct HandedMessage: Hashable, Sendable {
  /// Counts what the consumer got.
  var number: UInt64
  /// How often it came back to the queue.
  var returns: UInt32
  var payload: [UInt8]
}

extension HandedMessage {
  init(_ delivery: Delivery) {
    self.init(
      number: delivery.number, returns: delivery.message.returns,
      payload: delivery.message.payload)
  }
}

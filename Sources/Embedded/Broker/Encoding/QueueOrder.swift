import AMQP
import AMQPServer
import Environment

/// A command to a queue as it travels to the leader and as it stands in the log:
///
///     time (8) | kind (1) | session (12) | correlation (8) | what belongs to the kind
///
/// The leader puts the time in. `correlation` counts what a session wants of a queue, so that the
/// leader can tell what is done; zero where nobody waits.
struct QueueOrder {
  /// Where the message of a publish begins.
  static let messageOffset = 29 + 17

  var time: Instant
  var correlation: UInt64
  /// Of a publish, the payload is the whole order: log, queue and journal share one array.
  var command: QuorumCommand
  var isPersistent = true
  /// Whether a consumer is to be alone. Quorum queues do not care, as in RabbitMQ 3.10.
  var isExclusive = false

  /// A publish, whose queue keeps all of this as the payload.
  static func publish(
    _ message: BrokerMessage, session: SessionID, correlation: UInt64, sequence: UInt64
  ) -> [UInt8] {
    var writer = head(.enqueue, session, correlation)
    writer.longLong(sequence)
    writer.duration(message.timeToLive)
    writer.flag(message.properties.isPersistent)
    writer.message(message)
    return writer.take()
  }

  /// Puts the leader's time into an order.
  static func stamp(_ bytes: inout [UInt8], _ time: Instant) {
    let word = UInt64(bitPattern: time.nanoseconds)
    for place in 0..<8 { bytes[place] = UInt8(truncatingIfNeeded: word >> (56 - 8 * place)) }
  }

  /// Another command than a publish, as bytes.
  static func bytes(
    _ command: QuorumCommand, correlation: UInt64 = 0, isExclusive: Bool = false
  ) -> [UInt8] {
    var writer = head(Kind(command), command.session ?? .none, correlation)
    switch command {
    case .enqueue(_, _, let payload, _): return payload
    case .consume(let id, let prefetch, let priority):
      writer.long(id.number)
      writer.long(prefetch)
      writer.long(UInt32(bitPattern: priority))
      writer.flag(isExclusive)
    case .setPrefetch(let id, let prefetch):
      writer.long(id.number)
      writer.long(prefetch)
    case .cancel(let id), .get(let id): writer.long(id.number)
    case .settle(let id, let numbers), .giveBack(let id, let numbers),
      .discard(let id, let numbers):
      writer.long(id.number)
      writer.range(numbers)
    case .nodeDown(let node), .nodeUp(let node), .nodeRemoved(let node): writer.long(node)
    case .configure(let limits): writer.limits(limits)
    case .deadLettersConfirmed(let numbers): writer.range(numbers)
    case .open, .purge, .close, .touch, .timeout, .activateByPriority: break
    }
    return writer.take()
  }

  private static func head(
    _ kind: Kind, _ session: SessionID, _ correlation: UInt64
  ) -> WireWriter {
    var writer = WireWriter(capacity: 64)
    writer.longLong(0)
    writer.octet(kind.rawValue)
    writer.session(session)
    writer.longLong(correlation)
    return writer
  }

  enum Kind: UInt8 {
    case open, enqueue, consume, setPrefetch, cancel, get, settle, giveBack, discard, purge, close
    case nodeDown, nodeUp, nodeRemoved, configure, touch, timeout, deadLettersConfirmed
    case activateByPriority

    init(_ command: QuorumCommand) {
      self =
        switch command {
        case .open: .open
        case .enqueue: .enqueue
        case .consume: .consume
        case .setPrefetch: .setPrefetch
        case .cancel: .cancel
        case .get: .get
        case .settle: .settle
        case .giveBack: .giveBack
        case .discard: .discard
        case .purge: .purge
        case .close: .close
        case .nodeDown: .nodeDown
        case .nodeUp: .nodeUp
        case .nodeRemoved: .nodeRemoved
        case .configure: .configure
        case .touch: .touch
        case .timeout: .timeout
        case .deadLettersConfirmed: .deadLettersConfirmed
        case .activateByPriority: .activateByPriority
        }
    }
  }
}

extension QueueOrder {
  /// Reads an order.
  init(_ bytes: [UInt8]) throws(WireError) {
    var reader = WireReader(bytes)
    time = try reader.instant()
    guard let kind = Kind(rawValue: try reader.octet()) else { throw .truncated }
    let session = try reader.session()
    correlation = try reader.longLong()
    func id(_ reader: inout WireReader) throws(WireError) -> ConsumerID {
      ConsumerID(session: session, number: try reader.long())
    }
    switch kind {
    case .open: command = .open(session)
    case .enqueue:
      let sequence = try reader.longLong()
      let timeToLive = try reader.duration()
      isPersistent = try reader.flag()
      command = .enqueue(session, sequence: sequence, payload: bytes, timeToLive: timeToLive)
    case .consume:
      let id = try id(&reader)
      let prefetch = try reader.long()
      let priority = Int32(bitPattern: try reader.long())
      isExclusive = try reader.flag()
      command = .consume(id, prefetch: prefetch, priority: priority)
    case .setPrefetch: command = try .setPrefetch(id(&reader), reader.long())
    case .cancel: command = .cancel(try id(&reader))
    case .get: command = .get(try id(&reader))
    case .settle: command = try .settle(id(&reader), reader.range())
    case .giveBack: command = try .giveBack(id(&reader), reader.range())
    case .discard: command = try .discard(id(&reader), reader.range())
    case .purge: command = .purge(session)
    case .close: command = .close(session)
    case .nodeDown: command = .nodeDown(try reader.long())
    case .nodeUp: command = .nodeUp(try reader.long())
    case .nodeRemoved: command = .nodeRemoved(try reader.long())
    case .configure: command = .configure(try reader.limits())
    case .touch: command = .touch
    case .timeout: command = .timeout
    case .activateByPriority: command = .activateByPriority
    case .deadLettersConfirmed: command = .deadLettersConfirmed(try reader.range())
    }
  }

  /// Whether encoded bytes are a publish.
  static func isPublish(_ bytes: [UInt8]) -> Bool { bytes[8] == Kind.enqueue.rawValue }

  /// Whose order it is.
  static func session(of bytes: [UInt8]) -> SessionID {
    guard bytes.count >= 29 else { return .none }
    var reader = WireReader(bytes, in: 9..<21)
    return (try? reader.session()) ?? .none
  }
}

extension QuorumCommand {
  /// Who wants it; nil for what the queue's own node does.
  var session: SessionID? {
    switch self {
    case .open(let session), .enqueue(let session, _, _, _), .purge(let session),
      .close(let session):
      session
    case .consume(let id, _, _), .setPrefetch(let id, _), .cancel(let id), .get(let id),
      .settle(let id, _), .giveBack(let id, _), .discard(let id, _):
      id.session
    case .nodeDown, .nodeUp, .nodeRemoved, .configure, .touch, .timeout, .deadLettersConfirmed,
      .activateByPriority:
      nil
    }
  }
}

extension SessionID {
  /// No session: the queue's own node.
  static let none = SessionID(node: .max, number: 0)
}

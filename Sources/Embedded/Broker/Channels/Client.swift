import AMQPServer

/// One client connection.
struct Client: Sendable {
  /// How many messages go to a connection before it is asked whether it takes more.
  static let batch = 64
  /// A batch also ends once its bodies have this many bytes.
  static let batchBytes = 4 << 20
  /// How many bytes of its publishes may wait for queues. Then it is not read until half of them
  /// are done with, as RabbitMQ's flow control does.
  static let mostWaiting = 16 << 20
  /// From here on a queue's share is looked at, in bytes.
  static let noticeable = 64 << 10

  let link: ClientLink
  /// What exclusive queues know it by.
  let identity: SessionID
  var connection: ServerConnection
  /// What the broker has to say to it at the end of the turn.
  var replies: [BrokerReply] = []
  /// Whether its consumers may get messages now.
  var isActive = true
  /// Whether it stands in the line of those that are to be talked to.
  var isInLine = false
  /// Its open channels, with the numbers of their sessions.
  var channels: [(id: ChannelID, session: UInt64)] = []
  var ownsQueues = false
  /// Whether queues take less than it publishes, so that it is not read.
  var isHeldUp = false

  /// Adds something to say; confirms of neighbours become one.
  mutating func add(_ reply: BrokerReply) {
    if case .settled(let channel, let range, let isAccepted) = reply,
      case .settled(channel, let last, isAccepted)? = replies.last,
      last.upperBound + 1 == range.lowerBound
    {
      replies[replies.count - 1] = .settled(
        channel, last.lowerBound...range.upperBound, isAccepted: isAccepted)
    } else {
      replies.append(reply)
    }
  }
}

/// Something that a client waits for.
struct Question: Hashable, Sendable {
  var client: ClientLink
  var channel: ChannelID
  var number: UInt64
}

/// A client's question for which a queue has to be counted first.
struct CountQuestion: Sendable {
  enum Purpose: Sendable {
    case declare
    case delete(queue: UInt32)
  }

  var id: UInt64
  var question: Question
  var queue: String
  var purpose: Purpose
  /// Who is asked.
  var node: UInt32
}

/// How an operation ended, by the phase of the protocol that it had reached.
public enum Outcome: Hashable, Sendable {
  /// The broker answered that it happened.
  case ok(Answer)
  /// It certainly did not happen.
  case fail(Failure)
  /// It may have happened, may still happen, or may never.
  case info(Doubt)

  /// Whether it was a publish and the broker confirmed it.
  @inlinable public var isConfirmed: Bool {
    if case .ok(.confirmed) = self { true } else { false }
  }
}

/// A positive answer of the broker.
public enum Answer: Hashable, Sendable {
  /// A publish was confirmed.
  case confirmed
  /// A get brought a message.
  case message(Receipt)
  /// A get found the queue empty.
  case empty
  /// Any other operation was accepted.
  case accepted
}

/// Why an operation certainly did not happen.
public enum Failure: UInt8, Hashable, Sendable, CaseIterable {
  /// Nothing of it was written to the connection.
  case notWritten = 0
  /// The broker returned the message as unroutable.
  case returned = 1
}

/// Why nobody can tell whether an operation happened.
public enum Doubt: Hashable, Sendable {
  /// No answer came before the operation's deadline.
  case timeout
  /// The connection was lost.
  case connectionLost
  /// The broker closed the channel, with this AMQP reply code.
  case channelClosed(code: UInt16)
  /// The broker refused the message with a negative confirm; it may have kept it all the same.
  case nacked
  /// The run ended first.
  case runEnded
}

/// One message as a consumer received it: by get or by push.
public struct Receipt: Hashable, Sendable {
  /// The session that received it and to which the delivery tag belongs.
  public var session: SessionID
  /// `offset` plus one, or zero. It fills the padding before `tag`, so events do not grow.
  @usableFromInline package var position: UInt32
  /// The channel's delivery tag, from 1.
  public var tag: UInt64
  /// The message, `foreign` if the body was not one of this run's.
  public var message: MessageID
  /// Whether the broker flagged it as redelivered.
  public var redelivered: Bool
  /// How it differs from what was published; histories that were recorded before this was looked at
  /// have none.
  public var defects: MessageDefects

  /// The message's offset in its stream; nil for a queue, and above 2^32 - 2.
  public var offset: Int? {
    get { position == 0 ? nil : Int(position) - 1 }
    set { position = newValue.flatMap { UInt32(exactly: $0 &+ 1) } ?? 0 }
  }

  /// A received message.
  @inlinable public init(
    session: SessionID, tag: UInt64, message: MessageID, redelivered: Bool,
    defects: MessageDefects = []
  ) {
    self.session = session
    position = 0
    self.tag = tag
    self.message = message
    self.redelivered = redelivered
    self.defects = defects
  }
}

/// How a delivered message differs from what was published, as its body and properties tell.
///
/// A `foreign` message with defects carries the mark of the run, and is too damaged to say which
/// one it was.
public struct MessageDefects: OptionSet, Hashable, Sendable {
  /// One bit a defect.
  public var rawValue: UInt8

  /// Those of these bits.
  @inlinable public init(rawValue: UInt8) { self.rawValue = rawValue }

  /// The body is shorter or longer than it says that it was.
  public static let length = MessageDefects(rawValue: 1)
  /// The body's bytes do not give its checksum.
  public static let content = MessageDefects(rawValue: 2)
  /// A property that brokers have to hand on (delivery mode, type, message id, header) is missing
  /// or differs.
  public static let properties = MessageDefects(rawValue: 4)

  /// All of them, in the order of their bits, with their names in files.
  public static let named: [(name: String, defect: MessageDefects)] = [
    ("length", .length), ("content", .content), ("properties", .properties),
  ]

  /// The names of those that are there, in order.
  public var names: [String] {
    Self.named.filter { contains($0.defect) }.map(\.name)
  }
}

extension Doubt {
  /// Ends a publish without confirms when the broker answers the close of its channel or
  /// connection. The code is AMQP's REPLY_SUCCESS.
  package static let closedInOrder = Doubt.channelClosed(code: 200)
}

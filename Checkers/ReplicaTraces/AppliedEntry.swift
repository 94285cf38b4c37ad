import Environment
import Operations

/// One application of a Raft entry by one replica: a line of a trace.
struct AppliedEntry: Sendable {
  /// What the command does with a message.
  enum Action: String, Sendable, CaseIterable {
    case enqueue, requeue, other
    /// An enqueue whose sequence number is not its publisher's next.
    case ignored
  }

  let index: Int
  let term: Int
  /// When the leader appended it, by the leader's clock.
  let unixMilliseconds: Int
  /// A trace has millions of entries, so the fields that few readers need stay in its text.
  private let file: [UInt8]
  private let removalsStart: UInt32
  let node: NodeID
  let commandDigest: UInt32
  /// Of the state before the command; 0 if it is unknown.
  let stateDigest: UInt32
  /// The client that stands for the message's publisher in a bound queue.
  var copy: ClientID?
  let action: Action
  /// Whether the replica applied it while it led the entry's term.
  var isCommittedByItsLeader = false

  /// Reads the fields of a line after its queue. Nil if they are malformed.
  init?(_ action: Action, _ fields: inout TraceFields, on node: NodeID) {
    guard let index = fields.number(), let term = fields.number(), let time = fields.number(),
      let command = fields.number(), let state = fields.number(), let removals = fields.next(),
      fields.next() != nil, fields.isAtEnd, let start = UInt32(exactly: removals.lowerBound)
    else { return nil }
    self.node = node
    self.action = action
    self.index = index
    self.term = term
    unixMilliseconds = time
    commandDigest = UInt32(truncatingIfNeeded: command)
    stateDigest = UInt32(truncatingIfNeeded: state)
    file = fields.file
    removalsStart = start
  }

  private var removals: ArraySlice<UInt8> {
    file[Int(removalsStart)...].prefix { $0 != UInt8(ascii: "\t") }
  }

  /// The indexes of the delivered messages that the previous entry removed.
  var removed: [Int] { removals.split(separator: UInt8(ascii: ",")).compactMap(\.number) }

  /// How many messages the previous entry removed from the head of the backlog.
  var droppedCount: Int {
    removals.split(separator: UInt8(ascii: ",")).last { $0.first == UInt8(ascii: "+") }?
      .dropFirst().number ?? 0
  }

  /// Whether a state around the previous entry was too large to copy, so that its removals are
  /// unknown.
  var isSampled: Bool { file[Int(removalsStart)] == UInt8(ascii: "?") }

  /// The ID of the message, or the text of another command.
  var subject: ArraySlice<UInt8> {
    file[(removals.endIndex + 1)...].prefix { $0 != UInt8(ascii: "\n") }
  }

  /// Nil for another command, and for a message that Stoat's clients did not publish.
  var message: MessageID? {
    guard action != .other, let sent = UInt64(subject.text).map(MessageID.init(rawValue:)) else {
      return nil
    }
    return MessageID(client: copy ?? sent.client, sequence: sent.sequence)
  }

  /// The nodes that a command such as `{nodeup,r2@n2}` names; nil for a command of another name.
  func nodes(of name: String) -> [String]? {
    guard action == .other, subject.dropFirst().starts(with: name.utf8) else { return nil }
    return subject.split(separator: UInt8(ascii: "@")).dropFirst().map { host in
      host.prefix { !",]}'".utf8.contains($0) }.text
    }.sorted()
  }

  func hasSameCommand(as other: AppliedEntry) -> Bool {
    term == other.term && commandDigest == other.commandDigest
  }

  /// The command, for a witness.
  var command: String {
    if action == .other { return subject.text }
    let name = message.map { "message \($0)" } ?? "a message"
    return "the \(action == .requeue ? "requeue" : "enqueue") of \(name)"
  }
}

extension ArraySlice<UInt8> {
  var text: String { String(decoding: self, as: UTF8.self) }

  /// The value of up to 18 decimal digits.
  var number: Int? {
    guard (1...18).contains(count) else { return nil }
    var value = 0
    for byte in self {
      guard byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { return nil }
      value = value * 10 + Int(byte - UInt8(ascii: "0"))
    }
    return value
  }
}

extension Instant {
  /// `origin` is the start of the history in Unix nanoseconds.
  init(unixMilliseconds: Int, origin: Int64) {
    let milliseconds = Int64(unixMilliseconds) - origin / 1_000_000
    self.init(nanoseconds: min(max(0, milliseconds), 1 << 40) * 1_000_000)
  }
}

/// Why a session ended.
///
/// One of which only words are known can be written as a text: `reason: "reset"`.
public struct SessionLoss: Hashable, Sendable {
  /// For people; nothing is decided by it.
  public var words: String
  /// How the broker broke the protocol, if that is what ended the session; nil if it did not, or if
  /// nobody wrote it down.
  public var breach: ProtocolBreach?

  /// The end of a session.
  public init(_ words: String, breach: ProtocolBreach? = nil) {
    self.words = words
    self.breach = breach
  }
}

extension SessionLoss: ExpressibleByStringLiteral {
  /// An end of which only words are known.
  public init(stringLiteral words: String) { self.init(words) }
}

/// How a broker broke the protocol, so that its client had to give the session up.
///
/// A byte stream that is cut off is none: what came of it is right as far as it goes.
public enum ProtocolBreach: UInt8, Hashable, Sendable, CaseIterable {
  /// Bytes that are no frame: a wrong end or type, or more bytes than were agreed.
  case frame = 1
  /// A frame whose fields are not what the protocol says.
  case fields = 2
  /// A frame where another one was due: a body that is shorter or longer than was announced.
  case content = 3
  /// A method that there is not, or that is not valid then.
  case method = 4
  /// A frame on a channel that is not open.
  case channel = 5
  /// A message for a consumer that nobody had asked for.
  case consumer = 6
}

extension ProtocolBreach: NamedCase {
  /// The word in files.
  package var name: String {
    switch self {
    case .frame: "frame"
    case .fields: "fields"
    case .content: "content"
    case .method: "method"
    case .channel: "channel"
    case .consumer: "consumer"
    }
  }
}

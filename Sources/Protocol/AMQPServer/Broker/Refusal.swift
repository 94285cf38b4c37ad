internal import AMQP

/// Why a broker does not do what a client asked: a reply code and the words behind its name.
///
/// Whether the channel or the whole connection ends follows from the code alone (AMQP 0-9-1,
/// section 1.2), so that nobody has to decide it a second time.
package struct Refusal: Error, Hashable, Sendable {
  /// A code of `ReplyCode`.
  package var replyCode: UInt16
  /// What is wrong, without the name of the code.
  package var words: String

  /// A refusal.
  package init(_ replyCode: UInt16, _ words: String) {
    self.replyCode = replyCode
    self.words = words
  }

  /// Whether the whole connection ends, not only the channel.
  package var endsConnection: Bool {
    switch replyCode {
    case ReplyCode.contentTooLarge, ReplyCode.noRoute, ReplyCode.noConsumers,
      ReplyCode.accessRefused, ReplyCode.notFound, ReplyCode.resourceLocked,
      ReplyCode.preconditionFailed:
      false
    default: true
    }
  }

  /// The text as it travels: `NOT_FOUND - no queue 'a' in vhost '/'`.
  package var text: String { "\(name) - \(words)" }

  private var name: String {
    switch replyCode {
    case ReplyCode.contentTooLarge: "CONTENT_TOO_LARGE"
    case ReplyCode.noRoute: "NO_ROUTE"
    case ReplyCode.noConsumers: "NO_CONSUMERS"
    case ReplyCode.connectionForced: "CONNECTION_FORCED"
    case ReplyCode.invalidPath: "INVALID_PATH"
    case ReplyCode.accessRefused: "ACCESS_REFUSED"
    case ReplyCode.notFound: "NOT_FOUND"
    case ReplyCode.resourceLocked: "RESOURCE_LOCKED"
    case ReplyCode.preconditionFailed: "PRECONDITION_FAILED"
    case ReplyCode.frameError: "FRAME_ERROR"
    case ReplyCode.syntaxError: "SYNTAX_ERROR"
    case ReplyCode.commandInvalid: "COMMAND_INVALID"
    case ReplyCode.channelError: "CHANNEL_ERROR"
    case ReplyCode.unexpectedFrame: "UNEXPECTED_FRAME"
    case ReplyCode.resourceError: "RESOURCE_ERROR"
    case ReplyCode.notAllowed: "NOT_ALLOWED"
    case ReplyCode.notImplemented: "NOT_IMPLEMENTED"
    default: "INTERNAL_ERROR"
    }
  }

  init(_ error: WireError) {
    self.init(error.replyCode, error.description)
  }
}

package import AMQP
package import Operations

extension SessionLoss {
  /// The end of a session in terms of the history.
  package init(_ reason: LossReason) {
    var breach: ProtocolBreach?
    if case .protocolViolation(let error) = reason { breach = ProtocolBreach(error) }
    self.init(reason.description, breach: breach)
  }
}

extension ProtocolBreach {
  /// What a broker did wrong; nil where the limits of this client are to blame, or where both could
  /// not agree.
  init?(_ error: WireError) {
    switch error {
    case .frameTooLarge, .badFrameEnd, .unknownFrameType, .badHeartbeat, .protocolHeader, .notAMQP:
      self = .frame
    case .truncated, .trailingBytes, .textNotUTF8, .badPropertyFlags, .wrongContentClass:
      self = .fields
    case .unexpectedFrame: self = .content
    case .unknownMethod, .unexpectedMethod: self = .method
    case .channelNotOpen: self = .channel
    case .unknownConsumer: self = .consumer
    case .unknownFieldType, .nestedTooDeeply, .shortStringTooLong, .contentTooLarge,
      .negotiationFailed:
      return nil
    }
  }
}

import AMQP
import Environment

/// Orderly closes after which the session opens again.
extension RabbitMQMachine {
  /// Closes the channel; a new one opens after the close-ok.
  mutating func closeChannel(at now: Instant) {
    guard phase == .open else { return }
    endIncarnation(.stopped)
    phase = .openingChannel
    isClosingChannel = true
    deadline = now + configuration.handshakeTimeout
    actions.append(.send(.closeChannel))
  }

  /// After a channel.close, AMQP has the client ignore everything but close and close-ok.
  mutating func receiveWhileClosing(_ answer: LineAnswer, at now: Instant) {
    switch answer {
    case .channelClosed: actions.append(.send(.acceptClose))
    case .closeAccepted: openChannel(at: now)
    default: break
    }
  }

  /// Closes the connection; the session reconnects after its backoff.
  mutating func closeConnection() {
    guard phase == .open else { return }
    endIncarnation(.stopped)
    phase = .closing
    actions.append(.close(ReplyCode.success))
  }
}

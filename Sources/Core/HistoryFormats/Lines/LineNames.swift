import Operations

/// The words for the cases of `Event`.
enum EventName: String, NamedCase {
  case invoked
  case written
  case completed
  case delivered
  case settled
  case answered
  case returned
  case sessionOpened = "session-opened"
  case sessionLost = "session-lost"
  case fault
  case broker
  case watched
  case phase
}

/// The words for the cases of `Action`.
enum ActionName: String, NamedCase {
  case publish
  case get
  case consume
  case take
  case drain
  case cancel
}

/// The words for the cases of `Outcome`.
enum OutcomeName: String, NamedCase {
  case ok
  case fail
  case info
}

/// The words for the cases of `Answer`.
enum AnswerName: String, NamedCase {
  case confirmed
  case message
  case empty
  case accepted
}

/// The words for the cases of `Doubt`.
enum DoubtName: String, NamedCase {
  case timeout
  case connectionLost = "connection-lost"
  case channelClosed = "channel-closed"
  case nacked
  case runEnded = "run-ended"
}

extension NamedCase where Self: RawRepresentable<String> {
  var name: String { rawValue }
}

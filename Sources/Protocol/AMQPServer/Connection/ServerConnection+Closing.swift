internal import AMQP
package import Environment

extension ServerConnection {
  /// How often the age of unacknowledged messages is looked at.
  static let acknowledgementCheckPeriod = Duration.seconds(60)

  /// The instant at which the connection wants `tick`, nil if never.
  package var nextDeadline: Instant? {
    guard phase != .closed else { return nil }
    var next = deadline
    if context.outgoing > 0 {
      next = Self.earlier(next, context.lastProgress + configuration.sendTimeout)
    }
    guard phase == .open else { return next }
    if heartbeat > .zero {
      next = Self.earlier(next, context.lastWrite + .nanoseconds(heartbeat.nanoseconds / 2))
      if !isPaused { next = Self.earlier(next, lastRead + heartbeat + heartbeat) }
    }
    if context.unacknowledged > 0, configuration.acknowledgementTimeout > .zero {
      next = Self.earlier(next, nextAcknowledgementCheck)
    }
    return next
  }

  private static func earlier(_ a: Instant?, _ b: Instant) -> Instant {
    a.map { min($0, b) } ?? b
  }

  /// Does what is due at the instant of the context.
  mutating func tick() {
    let now = context.now
    if let deadline, now >= deadline {
      if phase == .ending { send(.closeOk) }
      return leave()
    }
    if context.outgoing > 0, now >= context.lastProgress + configuration.sendTimeout {
      return leave()
    }
    guard phase == .open else { return }
    if heartbeat > .zero {
      if !isPaused, now >= lastRead + heartbeat + heartbeat { return leave() }
      if now >= context.lastWrite + .nanoseconds(heartbeat.nanoseconds / 2) {
        context.sendHeartbeat()
      }
    }
    if now >= nextAcknowledgementCheck {
      nextAcknowledgementCheck = now + Self.acknowledgementCheckPeriod
      checkAcknowledgements()
    }
  }

  private mutating func checkAcknowledgements() {
    let timeout = configuration.acknowledgementTimeout
    guard timeout > .zero else { return }
    for place in channels.indices {
      guard let oldest = channels[place].unacknowledged.oldest, context.now >= oldest + timeout
      else { continue }
      let refusal = Refusal(
        ReplyCode.preconditionFailed,
        "delivery acknowledgement on channel \(channels[place].number) timed out. Timeout value "
          + "used: \(timeout.nanoseconds / 1_000_000) ms. This timeout value can be configured, "
          + "see consumers doc guide to learn more")
      refuse(refusal, because: nil, at: place)
    }
  }

  /// Ends a channel, or the connection if the code says so.
  mutating func refuse(_ refusal: Refusal, because cause: Method?, at place: Int) {
    guard !refusal.endsConnection else { return fail(refusal, because: cause) }
    let id = channels[place].id
    let (isLeaving, hasAsked) = (channels[place].isLeaving, channels[place].hasAskedToClose)
    channels[place].flushConfirms(&context)
    context.send(.channel(.close(CloseNotice(refusal, because: cause))), on: id.number)
    channels[place].abandon(&context)
    channels[place].phase = .closing
    if !hasAsked { context.request(.closeChannel, of: id) }
    // The client closed the channel before it heard of this, and waits for the answer.
    if isLeaving { context.send(.channel(.closeOk), on: id.number) }
  }

  /// Ends the connection with a word to the client.
  mutating func fail(_ refusal: Refusal, because cause: Method?) {
    switch phase {
    case .ending, .closing, .closed: return
    case .awaitingHeader: return leave()
    default: break
    }
    flushConfirms()
    send(.close(CloseNotice(refusal, because: cause)))
    endChannels()
    release()
    phase = .closing
    deadline = context.now + configuration.closeTimeout
  }

  /// Ends the connection without waiting for anything.
  mutating func leave() {
    endChannels()
    release()
    phase = .closed
    deadline = nil
  }

  /// Forgets all channels; the broker ends them with the connection.
  mutating func endChannels() {
    channels = []
    places = []
    confirming = []
    context.forgetChannels()
  }

  private mutating func release() {
    guard !isReleased else { return }
    isReleased = true
    context.request(.closeConnection, of: .connection)
  }
}

extension CloseNotice {
  fileprivate init(_ refusal: Refusal, because cause: Method?) {
    self.init(
      replyCode: refusal.replyCode, replyText: refusal.text, classID: cause?.classID ?? 0,
      methodID: cause?.methodID ?? 0)
  }
}

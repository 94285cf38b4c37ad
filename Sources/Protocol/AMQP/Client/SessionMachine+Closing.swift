internal import Environment

/// Orderly closes after which the session opens again.
extension SessionMachine {
  /// Closes a lane's channel; a new one opens after the close-ok.
  ///
  /// The loss is reported at once, because deliveries are ignored from now on.
  mutating func closeChannel(of lane: Int, at now: Instant) {
    guard phase == .open, lanes[lane].isOpen else { return }
    lanes[lane].isOpen = false
    lanes[lane].isReopening = true
    lanes[lane].deadline = now + configuration.handshakeTimeout
    tell(.lost(incarnation: lanes[lane].incarnation, reason: .stopped), lane)
    run(.close, on: lane, at: now)
  }

  /// Closes the connection; the session reconnects after its backoff.
  mutating func closeConnection(at now: Instant) {
    guard phase == .open else { return }
    endIncarnations(.stopped, at: now)
    phase = .closing
    run(connection.receive(.close, at: now), at: now)
  }
}

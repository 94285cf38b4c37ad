internal import Environment

extension SessionMachine {
  mutating func connect(at now: Instant) {
    phase = .connecting
    deadline = now + configuration.connectTimeout
    actions.append(.connect)
  }

  mutating func connected(at now: Instant) {
    guard phase == .connecting else { return }
    phase = .handshaking
    deadline = nil
    connection = ConnectionMachine(configuration)
    run(connection.receive(.connected, at: now), at: now)
  }

  mutating func transportClosed(_ why: String, at now: Instant) {
    switch phase {
    case .connecting: lose(.connectFailed(why), at: now, disconnecting: false)
    case .handshaking, .open, .closing, .stopping:
      lose(.transportClosed(why), at: now, disconnecting: false)
    case .idle, .waiting, .stopped: break
    }
  }

  /// The state's own deadline has come.
  mutating func expire(at now: Instant) {
    switch phase {
    case .connecting: lose(.connectTimeout, at: now, disconnecting: true)
    case .waiting: connect(at: now)
    case .idle, .handshaking, .open, .closing, .stopping, .stopped: break
    }
  }

  /// Ends the transport after what was written; without one there is nothing to drop.
  mutating func drop(at now: Instant) {
    if hasTransport {
      lose(.transportClosed("the client dropped it"), at: now, disconnecting: true)
    }
  }

  mutating func stop(at now: Instant) {
    switch phase {
    case .stopping, .stopped: break
    case .idle, .waiting: finish()
    case .connecting:
      actions.append(.disconnect)
      finish()
    case .handshaking, .open, .closing:
      endIncarnations(.stopped, at: now)
      phase = .stopping
      deadline = nil
      run(connection.receive(.close, at: now), at: now)
    }
  }

  /// Carries out what the connection wants, as long as there is a connection.
  mutating func run(_ wanted: [ConnectionAction], at now: Instant) {
    for action in wanted where hasTransport {
      switch action {
      case .write(let bytes): output.writer.octets(bytes)
      case .opened:
        phase = .open
        for lane in lanes.indices { openChannel(of: lane, at: now) }
      case .frame(let frame):
        guard phase == .open else { continue }
        // The last lane objects to a frame that is for none.
        run(.frame(frame), on: min(Int(frame.channel), lanes.count) - 1, at: now)
      case .blocked(let reason): tellAll(.blocked(reason: reason))
      case .unblocked: tellAll(.unblocked)
      case .closed(let reason):
        if reason == .stopped, connection.isCloseAnswered, !configuration.confirms {
          tellAll(.closeAnswered)
        }
        lose(reason, at: now, disconnecting: true)
      }
    }
  }

  /// Gives the channel of a lane an input, and carries out what it wants.
  mutating func run(_ input: ChannelInput, on lane: Int, at now: Instant) {
    lanes[lane].channel?.receive(input, at: now, into: &output)
    var index = 0
    while index < output.actions.count {
      let action = output.actions[index]
      index += 1
      switch action {
      case .opened:
        lanes[lane].isOpen = true
        lanes[lane].deadline = nil
        lanes[lane].incarnation += 1
        lanes[lane].opened = now
        if isOpen { failures = 0 }
        tell(.opened(incarnation: lanes[lane].incarnation), lane)
      case .event(let event): tell(event, lane)
      case .closed(let reason): channelClosed(reason, on: lane, at: now)
      case .outOfStep: lose(.commandTimeout, at: now, disconnecting: true)
      case .violation(let error): close(because: error, at: now)
      }
    }
    output.actions.removeAll(keepingCapacity: true)
  }

  private mutating func openChannel(of lane: Int, at now: Instant) {
    var fresh = ChannelMachine(
      number: UInt16(lane + 1), incarnation: lanes[lane].incarnation + 1,
      frameMax: connection.frameMax, configuration: configuration)
    fresh.receive(.open, at: now, into: &output)
    lanes[lane].channel = fresh
    lanes[lane].isReopening = false
    lanes[lane].deadline = now + configuration.handshakeTimeout
  }

  /// The broker closed a channel: a fresh one on the same connection, unless this one never
  /// opened or one after another is closed at once; then the connection is given up as well, so
  /// that the pause grows and nobody is asked without end.
  private mutating func channelClosed(_ reason: LossReason, on lane: Int, at now: Instant) {
    if lanes[lane].isReopening {
      if !configuration.confirms { tell(.closeAnswered, lane) }
      return openChannel(of: lane, at: now)
    }
    let wasOpen = lanes[lane].isOpen
    // It has said what became of its commands.
    lanes[lane].channel = nil
    endIncarnation(of: lane, reason, at: now)
    if wasOpen {
      let isShort = now - lanes[lane].opened < configuration.reconnectMinimum
      lanes[lane].shortLives = isShort ? lanes[lane].shortLives + 1 : 0
      if lanes[lane].shortLives < 2 { return openChannel(of: lane, at: now) }
      failures = lanes[lane].shortLives - 2
    }
    for other in lanes.indices where other != lane {
      endIncarnation(of: other, .transportClosed("given up for another of its channels"), at: now)
    }
    phase = .closing
    run(connection.receive(.close, at: now), at: now)
  }

  private mutating func close(because error: WireError, at now: Instant) {
    endIncarnations(.protocolViolation(error), at: now)
    phase = .closing
    deadline = nil
    run(connection.receive(.fail(error), at: now), at: now)
  }

  /// The connection is gone, or given up: settles everything and pauses before the next attempt.
  mutating func lose(_ reason: LossReason, at now: Instant, disconnecting: Bool) {
    endIncarnations(reason, at: now)
    let isLast = phase == .stopping
    if disconnecting {
      flush(at: now)
      actions.append(.disconnect)
    } else {
      _ = output.writer.take()
    }
    if isLast { return finish() }
    phase = .waiting
    deadline = now + configuration.backoff(failures: failures)
    failures += 1
  }

  /// Tells each owner once that the incarnation, or the attempt at one, is over.
  mutating func endIncarnations(_ reason: LossReason, at now: Instant) {
    switch phase {
    case .connecting, .handshaking, .open:
      for lane in lanes.indices { endIncarnation(of: lane, reason, at: now) }
    case .idle, .closing, .waiting, .stopping, .stopped: break
    }
  }

  /// Tells the owner of a lane so, and settles its commands.
  private mutating func endIncarnation(of lane: Int, _ reason: LossReason, at now: Instant) {
    if lanes[lane].isOpen {
      tell(.lost(incarnation: lanes[lane].incarnation, reason: reason), lane)
    } else if reason != .stopped {
      tell(.attemptFailed(reason: reason), lane)
    }
    var last = ChannelOutput()
    lanes[lane].channel?.receive(.abandon(reason), at: now, into: &last)
    lanes[lane].channel = nil
    lanes[lane].isOpen = false
    lanes[lane].deadline = nil
    for case .event(let event) in last.actions { tell(event, lane) }
  }

  private mutating func finish() {
    phase = .stopped
    deadline = nil
    tellAll(.stopped)
  }
}

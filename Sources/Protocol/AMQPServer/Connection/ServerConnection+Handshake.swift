internal import AMQP
internal import Environment

extension ServerConnection {
  /// Takes the next bytes of the protocol header; gives back what follows it, nil if it has not
  /// ended or was refused.
  mutating func readHeader(_ bytes: [UInt8]) -> [UInt8]? {
    let expected = ProtocolHeader.bytes[headerCount...]
    for (octet, wanted) in zip(bytes, expected) where octet != wanted {
      // The answer tells which version there is; whoever it was may try again with that.
      context.send(ProtocolHeader.bytes)
      leave()
      return nil
    }
    headerCount += min(bytes.count, expected.count)
    guard headerCount == ProtocolHeader.bytes.count else { return nil }
    let greeting = ServerGreeting(
      serverProperties: configuration.properties, mechanisms: Credentials.mechanisms)
    send(.start(greeting))
    phase = .awaitingStartOk
    return Array(bytes.dropFirst(expected.count))
  }

  mutating func send(_ method: ConnectionMethod) {
    context.send(.connection(method), on: 0)
  }

  mutating func ask(_ command: BrokerCommand, in phase: Phase) {
    question = context.request(command, of: .connection)
    self.phase = phase
  }

  /// Takes a method of channel 0.
  mutating func receive(_ method: ConnectionMethod) throws(Refusal) {
    switch (phase, method) {
    case (.awaitingStartOk, .startOk(let greeting)):
      let credentials = try Credentials(
        mechanism: greeting.mechanism, response: greeting.response)
      client = ClientIdentity(greeting, user: credentials.user)
      mechanism = greeting.mechanism
      ask(.logIn(user: credentials.user, password: credentials.password), in: .loggingIn)
    case (.awaitingTuneOk, .tuneOk(let limits)):
      try agree(to: limits)
      phase = .awaitingOpen
    case (.awaitingOpen, .open(let virtualHost)):
      client.virtualHost = virtualHost
      ask(.openVirtualHost(virtualHost, user: client.user), in: .opening)
    case (.open, .updateSecret): send(.updateSecretOk)
    case (_, .close):
      endChannels()
      isReleased = true
      deadline = context.now + configuration.closeTimeout
      ask(.closeConnection, in: .ending)
    default:
      throw Refusal(ReplyCode.channelError, "unexpected method in connection state \(phase.name)")
    }
  }

  /// Holds the client to what it was offered; zero would mean no limit.
  private mutating func agree(to limits: ConnectionLimits) throws(Refusal) {
    let offer = configuration.limits
    if limits.frameMax != 0, limits.frameMax < Frame.minimumSize {
      throw Self.disagreement(
        "frame_max", Int(limits.frameMax), "lower than the minimum", Frame.minimumSize)
    }
    if limits.frameMax == 0 || limits.frameMax > offer.frameMax {
      throw Self.disagreement(
        "frame_max", Int(limits.frameMax), "higher than the maximum", Int(offer.frameMax))
    }
    if limits.channelMax == 0 || limits.channelMax > offer.channelMax {
      throw Self.disagreement(
        "channel_max", Int(limits.channelMax), "higher than the maximum", Int(offer.channelMax))
    }
    context.frameMax = Int(limits.frameMax)
    decoder.frameMax = Int(limits.frameMax) + Self.frameAllowance
    channelMax = limits.channelMax
    heartbeat = .seconds(Int64(limits.heartbeat))
  }

  private static func disagreement(
    _ name: String, _ value: Int, _ relation: String, _ bound: Int
  ) -> Refusal {
    let detail = name == "channel_max" && value == 0 ? " (no limit)" : ""
    return Refusal(
      ReplyCode.notAllowed,
      "negotiated \(name) = \(value)\(detail) is \(relation) allowed value (\(bound))")
  }

  /// Takes the broker's yes to what the connection itself asked.
  mutating func takeAnswer() {
    question = nil
    switch phase {
    case .loggingIn:
      send(.tune(configuration.limits))
      phase = .awaitingTuneOk
    case .opening:
      send(.openOk)
      phase = .open
      deadline = nil
    case .ending:
      send(.closeOk)
      leave()
    default: break
    }
    read([])
  }

  /// Takes the broker's no.
  mutating func takeRefusal(_ refusal: Refusal) {
    question = nil
    switch phase {
    case .loggingIn:
      guard client.hearsLoginFailure else { return leave() }
      let words =
        "Login was refused using authentication mechanism \(mechanism). For details see the "
        + "broker logfile."
      fail(Refusal(ReplyCode.accessRefused, words), because: nil)
    case .opening: fail(refusal, because: .connection(.open(virtualHost: client.virtualHost)))
    default: takeAnswer()
    }
  }
}

extension ServerConnection.Phase {
  /// What RabbitMQ calls it.
  fileprivate var name: String {
    switch self {
    case .awaitingHeader, .awaitingStartOk: "starting"
    case .loggingIn: "securing"
    case .awaitingTuneOk: "tuning"
    case .awaitingOpen, .opening: "opening"
    case .open: "running"
    case .ending, .closing: "closing"
    case .closed: "closed"
    }
  }
}

extension ClientIdentity {
  /// What a client tells about itself.
  fileprivate init(_ greeting: ClientGreeting, user: String) {
    self.user = user
    guard case .table(let capabilities)? = greeting.clientProperties["capabilities"] else { return }
    hearsBlocked = capabilities["connection.blocked"] == true
    hearsCancel = capabilities["consumer_cancel_notify"] == true
    hearsLoginFailure = capabilities["authentication_failure_close"] == true
  }
}

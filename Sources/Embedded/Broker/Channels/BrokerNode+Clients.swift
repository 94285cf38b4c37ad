import AMQP
import AMQPServer
import DequeModule
import Environment

/// Client connections: bytes to requests, replies to bytes.
extension BrokerNode {
  var acceptsClients: Bool { !shutdown.hasBegun && !isPaused && !isDrained }

  mutating func connect(_ link: ClientLink) {
    guard acceptsClients else { return output.append(.closeClient(link)) }
    let identity = SessionID(node: number, number: newNumber())
    var settings = ServerConfiguration()
    settings.planted = configuration.planted.ofChannels
    let connection = ServerConnection(settings, at: now)
    if let due = connection.nextDeadline { wake(at: due) }
    clients.add(Client(link: link, identity: identity, connection: connection))
    if let alarm = alarms.blocking { say(.blocked(reason: alarm.words), to: link) }
  }

  /// Lets a connection do something, and does what it wants.
  mutating func run(
    _ link: ClientLink, _ body: (inout Client, Instant, inout [ServerAction]) -> Void
  ) {
    guard let place = clients.place(of: link) else { return }
    var actions: [ServerAction] = []
    body(&clients[place], now, &actions)
    for action in actions {
      switch action {
      case .send(let bytes): output.append(.sendToClient(link, bytes))
      case .request(let request): take(request, of: link)
      case .pauseReading: output.append(.pauseClient(link))
      case .resumeReading: output.append(.resumeClient(link))
      case .close: output.append(.closeClient(link))
      }
    }
    // What was requested may have changed the places.
    guard let left = clients.place(of: link) else { return }
    if clients[left].connection.isClosed {
      clients.remove(at: left)
    } else if let due = clients[left].connection.nextDeadline {
      wake(at: due)
    }
  }

  /// Says something to a connection at the end of the turn.
  mutating func say(_ reply: BrokerReply, to link: ClientLink) {
    guard let place = clients.place(of: link) else { return }
    clients[place].add(reply)
    clients.markDirty(place)
  }

  mutating func tellClients(_ reply: BrokerReply) {
    for client in clients { say(reply, to: client.link) }
  }

  mutating func answer(_ question: Question, _ answer: BrokerAnswer) {
    // A channel that was told no waits for nothing more.
    if let place = clients.place(of: question.client),
      let session = session(question.channel, of: place),
      sessions[session].isRefused
    {
      return
    }
    say(.answered(question.channel, number: question.number, answer), to: question.client)
  }

  mutating func refuse(_ question: Question, _ refusal: Refusal) {
    if let place = clients.place(of: question.client),
      let session = session(question.channel, of: place)
    {
      sessions[session].isRefused = true
    }
    say(.refused(question.channel, number: question.number, refusal), to: question.client)
  }

  mutating func wake(_ link: ClientLink) {
    if let place = clients.place(of: link) { clients.markDirty(place) }
  }

  /// Says all that is to be said to a client, and hands it some messages.
  mutating func talk(to link: ClientLink) {
    guard let place = clients.place(of: link) else { return }
    clients[place].isInLine = false
    var replies = clients[place].replies
    clients[place].replies = []
    if clients[place].isActive { hand(Client.batch, to: place, &replies) }
    review(place, &replies)
    if !replies.isEmpty { run(link) { $0.connection.receive(replies, at: $1, into: &$2) } }
  }

  /// Has a client wait that publishes more than queues take, or lets it go on.
  private mutating func review(_ place: Int, _ replies: inout [BrokerReply]) {
    let waiting = clients[place].channels.reduce(0) { sum, channel in
      guard let session = sessions.place(of: channel.session) else { return sum }
      return sessions[session].links.reduce(sum) { $0 + $1.bytes }
    }
    let wasHeldUp = clients[place].isHeldUp
    let isHeldUp = waiting > (wasHeldUp ? Client.mostWaiting / 2 : Client.mostWaiting)
    guard isHeldUp != wasHeldUp else { return }
    clients[place].isHeldUp = isHeldUp
    replies.append(.flow(isActive: !isHeldUp))
  }

  /// Takes messages out of the backlogs of a client's channels; more follow when these are heard.
  private mutating func hand(_ limit: Int, to place: Int, _ replies: inout [BrokerReply]) {
    var (left, bytes) = (limit, 0)
    for (channel, number) in clients[place].channels {
      guard let session = sessions.place(of: number) else { continue }
      var done: [DeliveryHandle] = []
      while left > 0, bytes < Client.batchBytes, let waiting = sessions[session].takeNext() {
        left -= 1
        guard let delivery = BrokerDelivery(waiting) else { continue }
        bytes += delivery.message.body.count
        if waiting.noAck { done.append(delivery.handle) }
        replies.append(.delivered(channel, consumer: waiting.consumer, delivery))
      }
      if !done.isEmpty { settle(done, .accept, of: session) }
      if sessions[session].nextPlace != nil { clients.markDirty(place) }
    }
  }
}

extension BrokerDelivery {
  /// A message from a backlog; nil if it cannot be read.
  fileprivate init?(_ waiting: ChannelSession.Waiting) {
    self.init(
      waiting.message, queue: waiting.queue, consumer: waiting.number,
      count: waiting.queueType == .quorum && waiting.message.returns > 0
        ? waiting.message.returns : nil)
  }

  /// A message as connections know it; nil if it cannot be read.
  init?(_ handed: HandedMessage, queue: UInt32, consumer: UInt32, count: UInt32?) {
    guard let message = BrokerMessage(payload: handed.payload)?.withoutBCC else { return nil }
    self.init(
      handle: DeliveryHandle(queue: queue, consumer: consumer, number: handed.number),
      message: message, isRedelivered: handed.returns > 0, deliveryCount: count.map { Int64($0) })
  }
}

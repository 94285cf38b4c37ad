import AMQP
import AMQPServer
import Environment
import Raft

/// What connections ask for.
extension BrokerNode {
  /// The session of a client's open channel.
  func session(_ channel: ChannelID, of client: Int) -> Int? {
    clients[client].channels.first { $0.id == channel }.flatMap { sessions.place(of: $0.session) }
  }

  mutating func take(_ request: BrokerRequest, of link: ClientLink) {
    guard let client = clients.place(of: link) else { return }
    let question = Question(client: link, channel: request.channel, number: request.number)
    switch request.command {
    case .logIn(let user, let password):
      guard metadata.isReady else { return clients.deferRequest(request, of: link) }
      let isKnown = metadata.catalogue.users.contains { $0.name == user && $0.password == password }
      if isKnown { return answer(question, .done) }
      refuse(question, Refusal(ReplyCode.accessRefused, "no such user or password"))
    case .openVirtualHost(let name, _):
      if name == "/" { return answer(question, .done) }
      refuse(question, .missingVirtualHost(name))
    case .closeConnection:
      for channel in clients[client].channels { closeSession(channel.session) }
      clients[client].channels = []
      guard clients[client].ownsQueues else { return answer(question, .done) }
      // After close-ok the names of its exclusive queues must be free.
      change(.leave(clients[client].identity), then: .done(question))
    case .deliveries(let isActive):
      clients[client].isActive = isActive
      if isActive { wake(link) }
    case .openChannel:
      let id = SessionID(node: number, number: newNumber())
      sessions.append(ChannelSession(id: id, client: link, channel: request.channel))
      clients[client].channels.append((request.channel, id.number))
    case .closeChannel:
      if let open = clients[client].channels.firstIndex(where: { $0.id == request.channel }) {
        closeSession(clients[client].channels.remove(at: open).session)
      }
      answer(question, .done)
    default:
      guard let session = session(request.channel, of: client), !sessions[session].isRefused else {
        return
      }
      do throws(Refusal) {
        try perform(request.command, question, of: session)
      } catch {
        refuse(question, error)
      }
    }
  }

  private mutating func perform(
    _ command: BrokerCommand, _ question: Question, of session: Int
  ) throws(Refusal) {
    switch command {
    case .publish(let publish):
      try self.publish(publish.message, publish.sequence, publish.isMandatory, from: session)
    case .settle(let handles, let settlement): release(handles, settlement, of: session)
    case .commit(let commands): try commit(commands, question, of: session)
    case .declareQueue(let declaration): try declare(declaration, question)
    case .deleteQueue(let name, let ifUnused, let ifEmpty):
      try deleteQueue(name, ifUnused: ifUnused, ifEmpty: ifEmpty, question)
    case .purgeQueue(let name):
      let link = try self.link(to: name, question, of: session)
      order(.purge(sessions[session].id), .purge(question), session, link)
    case .get(let name, let noAck):
      let link = try self.link(to: name, question, of: session)
      // M19: without a leader, the local replica is taken to be current.
      if configuration.planted.contains(.staleGet),
        isEmptyWithoutLeader(sessions[session].links[link].queue)
      {
        return answer(question, .empty)
      }
      orderGet(question, noAck: noAck, session, link)
    case .consume(let subscription): try consume(subscription, question, of: session)
    case .cancel(let consumer): cancel(consumer, question, of: session)
    case .limitChannel(let prefetch):
      sessions[session].prefetch = prefetch
      wake(question.client)
      answer(question, .done)
    default: try performChange(command, question)
    }
  }

  private func isEmptyWithoutLeader(_ queue: UInt32) -> Bool {
    guard leader(of: queue) == nil, let place = hosted.replicas.place(of: queue) else {
      return false
    }
    return hosted.replicas[place].readyCount == 0
  }

  func identity(of question: Question) -> SessionID {
    clients.place(of: question.client).map { clients[$0].identity } ?? .none
  }

  /// What only the council can do.
  private mutating func performChange(
    _ command: BrokerCommand, _ question: Question
  ) throws(Refusal) {
    switch command {
    case .declareExchange(let declaration):
      let name = declaration.exchange
      if let exchange = metadata.catalogue.exchange(name) {
        if !declaration.passive { try exchange.check(declaration) }
        return answer(question, .done)
      }
      if declaration.passive { throw .missing(.exchange(name, in: "/")) }
      if name.hasBytePrefix("amq.") { throw .reservedName(name, kind: "exchange") }
      try declaration.checkArguments()
      change(.declareExchange(declaration.versioned), then: .done(question))
    case .deleteExchange(let name, let ifUnused):
      change(.deleteExchange(name, ifUnused: ifUnused), then: .done(question))
    case .bindExchange(let binding):
      try metadata.catalogue.exchange(binding.source)?.checkBinding(arguments: binding.arguments)
      change(.bindExchange(binding), then: .done(question))
    case .unbindExchange(let binding): change(.unbindExchange(binding), then: .done(question))
    case .bindQueue(let binding):
      try metadata.catalogue.queue(named: binding.queue)?.checkAccess(of: identity(of: question))
      try metadata.catalogue.exchange(binding.exchange)?.checkBinding(arguments: binding.arguments)
      change(.bindQueue(binding), then: .done(question))
    case .unbindQueue(let binding): change(.unbindQueue(binding), then: .done(question))
    default: break
    }
  }

  // MARK: - Declarations

  private mutating func declare(
    _ declaration: QueueDeclaration, _ question: Question
  ) throws(Refusal) {
    let name = declaration.queue
    if let queue = metadata.catalogue.queue(named: name) {
      let connection = identity(of: question)
      if declaration.passive {
        try queue.checkAccess(of: connection)
      } else {
        try queue.check(declaration, by: connection)
        for warning in unsupportedArguments.warnings(for: declaration) { log(.warning, warning) }
        if queue.maker != 0, metadata.council?.leader != nil {
          // Who made it may have given up, and take it back: that is for the log to decide.
          return change(
            .declareQueue(declaration, nodes: queue.nodes, owner: queue.owner),
            then: .declaredAgain(question))
        }
      }
      return count(queue, .declare, question)
    }
    if declaration.passive { throw .missing(.queue(name, in: "/")) }
    if name.hasBytePrefix("amq.") { throw .reservedName(name, kind: "queue") }
    var declaration = declaration
    if name.isEmpty {
      declaration.queue = "amq.gen-\(String(generator.next(), radix: 36))"
    }
    try declaration.checkArguments()
    for warning in unsupportedArguments.warnings(for: declaration) { log(.warning, warning) }
    var owner: SessionID?
    if declaration.exclusive, let client = clients.place(of: question.client) {
      owner = clients[client].identity
      clients[client].ownsQueues = true
    }
    let members = nodes(for: declaration)
    change(.declareQueue(declaration, nodes: members, owner: owner), then: .declared(question))
  }

  // MARK: - Counts

  /// Asks how much a queue holds. Without a majority it is zero, as far as anybody knows.
  mutating func count(
    _ queue: Catalogue.Queue, _ purpose: CountQuestion.Purpose, _ question: Question
  ) {
    let node = leader(of: queue.id)
    if node == nil, queue.type == .classic {
      if deferCount(of: queue.id, purpose, question) { return }
      return refuse(question, homeIsDown(queue.name, on: queue.nodes[0]))
    }
    let id = newNumber()
    sessions.pendingCounts.append(
      CountQuestion(
        id: id, question: question, queue: queue.name, purpose: purpose, node: node ?? number))
    if let node {
      post(.count(queue: queue.id, question: id), to: node)
    } else {
      hearCount(id, messages: 0, consumers: 0)
    }
  }

  mutating func count(_ queue: UInt32, _ question: UInt64, for node: UInt32) {
    // Every declaration of an existing queue, passive or not, asks for its counts.
    renewLease(of: queue)
    let messages = hosted.queue(queue)?.readyCount ?? 0
    let consumers = hosted.queue(queue)?.consumerCount ?? 0
    post(
      .counted(
        question: question, messages: UInt32(clamping: messages),
        consumers: UInt32(clamping: consumers)), to: node)
  }

  mutating func hearCount(_ id: UInt64, messages: UInt32, consumers: UInt32) {
    guard let place = sessions.pendingCounts.firstIndex(where: { $0.id == id }) else { return }
    let count = sessions.pendingCounts.remove(at: place)
    switch count.purpose {
    case .declare:
      answer(
        count.question, .queue(name: count.queue, messages: messages, consumers: consumers))
    case .delete(let queue):
      change(.removeQueues([queue]), then: .deleted(count.question, count: messages))
    }
  }
}

import AMQP
import AMQPServer
import Mirroring

/// Publishes, from channels to queues and back to confirms.
extension BrokerNode {
  mutating func publish(
    _ message: BrokerMessage, _ sequence: UInt64?, _ isMandatory: Bool, from session: Int
  ) throws(Refusal) {
    let name = message.exchange
    guard let all = metadata.catalogue.route(message, through: name) else {
      throw .missing(.exchange(name, in: "/"))
    }
    let isLetter = sessions[session].client == nil
    if !isLetter, !name.isEmpty, metadata.catalogue.exchange(name)?.declaration.isInternal == true {
      throw .internalExchange(.exchange(name, in: "/"))
    }
    if !isLetter { try message.checkRoutingHeaders() }
    let targets = isLetter ? all.filter { !goesInCircles(message, to: $0) } : all
    // A plain queue whose home is down takes nothing, and nobody is told, as in RabbitMQ.
    let queues = targets.filter { link(to: $0, of: session) != nil }
    if isLetter, let sequence, queues.count < targets.count {
      // An at-least-once letter stays in its queue. Sending it to the other targets now would
      // give them a duplicate with every retry.
      return settle(sequence, isAccepted: false, of: session)
    }
    if queues.isEmpty {
      if isMandatory, let client = sessions[session].client {
        say(.returned(sessions[session].channel, message.withoutBCC), to: client)
      }
      if let sequence { settle(sequence, isAccepted: true, of: session) }
      return
    }
    if queues.count > 1 { transitions.record(.multiQueueRouting) }
    if queues.count > 1, let sequence {
      sessions[session].spread[sequence] = ChannelSession.Spread(left: queues.count)
    }
    for queue in queues { publish(message, sequence, to: queue, from: session) }
  }

  private mutating func publish(
    _ message: BrokerMessage, _ sequence: UInt64?, to queue: UInt32, from session: Int
  ) {
    guard let link = sessions[session].link(to: queue) else { return }
    observeRoute(of: message.body, to: queue)
    // A queue that never heard of the channel, and has no leader, will not take anything. Dead
    // letters wait for a leader: no publisher would send them again.
    let isLost =
      !sessions[session].links[link].isOpen && sessions[session].links[link].queueType == .quorum
      && sessions[session].client != nil && leader(of: queue) == nil
    let isDown = sessions[session].links[link].confirms?.route.isDown == true
    if isLost || isDown || sessions[session].links[link].isRefusing {
      if let sequence { settle(sequence, isAccepted: false, of: session) }
      return
    }
    let id = sessions[session].id
    let place = sessions[session].links[link].nextPublish()
    sessions[session].links[link].append(.publish(sequence), at: now) {
      QueueOrder.publish(message, session: id, correlation: $0, sequence: place)
    }
    send(session, link)
    if sessions[session].links[link].bytes > Client.noticeable,
      let client = sessions[session].client
    {
      wake(client)
    }
  }

  /// One queue has said what became of a publish.
  mutating func settle(_ sequence: UInt64, isAccepted: Bool, of session: Int) {
    var isAccepted = isAccepted
    if var spread = sessions[session].spread[sequence] {
      spread.left -= 1
      spread.isAccepted = spread.isAccepted && isAccepted
      sessions[session].spread[sequence] = spread.left == 0 ? nil : spread
      guard spread.left == 0 else { return }
      isAccepted = spread.isAccepted
    }
    guard let client = sessions[session].client else {
      return settleLetter(sequence, isAccepted: isAccepted)
    }
    if sequence & ChannelSession.commitBit != 0 {
      return settleCommit(session, isAccepted: isAccepted)
    }
    guard !sessions[session].isClosed else { return }
    say(
      .settled(sessions[session].channel, sequence...sequence, isAccepted: isAccepted),
      to: client)
  }

  // MARK: - Transactions

  /// Does all of a transaction; the answer comes when the queues have its messages.
  mutating func commit(
    _ commands: [BrokerCommand], _ question: Question, of session: Int
  ) throws(Refusal) {
    transitions.record(.transaction)
    // One more, so that the answer waits until all are on their way.
    sessions[session].commit = ChannelSession.Commit(question: question, left: 1)
    for command in commands {
      switch command {
      case .publish(let publish):
        sessions[session].lastCommitted += 1
        sessions[session].commit?.left += 1
        let sequence = ChannelSession.commitBit | sessions[session].lastCommitted
        try self.publish(publish.message, sequence, publish.isMandatory, from: session)
      case .settle(let handles, let settlement): release(handles, settlement, of: session)
      default: break
      }
    }
    settleCommit(session, isAccepted: true)
  }

  private mutating func settleCommit(_ session: Int, isAccepted: Bool) {
    guard var commit = sessions[session].commit else { return }
    commit.left -= 1
    commit.isAccepted = commit.isAccepted && isAccepted
    sessions[session].commit = commit.left == 0 ? nil : commit
    guard commit.left == 0 else { return }
    guard commit.isAccepted else { return refuse(commit.question, .partialTransaction) }
    answer(commit.question, .done)
  }
}

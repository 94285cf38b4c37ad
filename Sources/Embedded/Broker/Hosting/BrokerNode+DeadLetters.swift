import Environment
import AMQP
import AMQPServer

/// Messages that queues dropped, on their way to the exchange that the queue names.
extension BrokerNode {
  /// Publishes a dropped message, and forgets it.
  mutating func bury(_ message: QueuedMessage, from queue: UInt32) {
    deadLetters.addUnrouted(message, from: queue)
    if metadata.isReady { routeWaitingLetters() }
  }

  mutating func routeWaitingLetters() {
    for (message, queue) in deadLetters.takeUnrouted() {
      guard let letter = letter(message, from: queue) else { continue }
      let clerk = clerk()
      try? publish(letter, nil, false, from: clerk)
      logDeadLetter(of: queue)
    }
  }

  /// Sends the letters that waited for another node to apply the catalogue.
  mutating func sendWaitingLetters() {
    guard let clerk = sessions.firstIndex(where: { $0.client == nil }) else { return }
    for link in sessions[clerk].links.indices { send(clerk, link) }
  }

  /// The bytes of the dead letters that their target queues have not confirmed.
  var letterBytes: Int {
    let links = sessions.first { $0.client == nil }?.links ?? []
    return links.reduce(deadLetters.unroutedBytes) { $0 + $1.bytes }
  }

  /// Publishes a dropped message that its queue keeps until all queues that it goes to have it. One
  /// that goes nowhere stays.
  mutating func forward(_ delivery: Delivery, from queue: UInt32) {
    guard metadata.isReady,
      !deadLetters.isPending(delivery.number, of: queue),
      let letter = letter(delivery.message, from: queue),
      let queues = metadata.catalogue.route(letter, through: letter.exchange),
      !queues.allSatisfy({ goesInCircles(letter, to: $0) })
    else { return }
    let clerk = clerk()
    let sequence = newNumber()
    deadLetters.add(PendingLetter(sequence: sequence, queue: queue, number: delivery.number))
    try? publish(letter, sequence, false, from: clerk)
    logDeadLetter(of: queue)
    if configuration.planted.contains(.letterForgotten) { settleLetter(sequence, isAccepted: true) }
  }

  /// At most once a second.
  private mutating func logDeadLetter(of queue: UInt32) {
    guard now >= deadLetters.nextLogLine else { return }
    deadLetters.nextLogLine = now + .seconds(1)
    log(.info, "\(configuration.name) sends dead letters of queue \(name(of: queue))")
  }

  /// Whether a dead letter comes back to a queue without anybody having rejected it on the way: it
  /// would go round for ever, as fast as the node can.
  func goesInCircles(_ letter: BrokerMessage, to queue: UInt32) -> Bool {
    let name = name(of: queue)
    guard case .array(let deaths)? = letter.properties.headers?["x-death"] else { return false }
    for case .table(let death) in deaths {
      if death["reason"]?.text == DropReason.rejected.text { return false }
      if death["queue"]?.text == name { return true }
    }
    return false
  }

  mutating func settleLetter(_ sequence: UInt64, isAccepted: Bool) {
    if let letter = deadLetters.settle(sequence, isAccepted: isAccepted) { forget(letter) }
  }

  /// Asks the queue of a letter that has arrived to forget it.
  private mutating func forget(_ letter: PendingLetter) {
    propose(.deadLettersConfirmed(letter.number...letter.number), to: letter.queue)
  }

  /// Tries those again that did not arrive, and has those forgotten that did.
  mutating func tendLetters() {
    let led = led
    deadLetters.removeArrived { !led.contains($0.queue) }
    for id in led {
      let kept =
        hosted.replicas.place(of: id).map { hosted.replicas[$0].queue.forwardedDeadLetters } ?? []
      let numbers = Set(kept.map(\.number))
      deadLetters.removeArrived { $0.queue == id && !numbers.contains($0.number) }
      for letter in deadLetters.pending where letter.queue == id && letter.hasArrived {
        forget(letter)
      }
      for letter in kept { forward(letter, from: id) }
    }
  }

  /// The session that publishes for the node itself.
  private mutating func clerk() -> Int {
    if let place = sessions.firstIndex(where: { $0.client == nil }) { return place }
    let id = SessionID(node: number, number: newNumber())
    sessions.append(ChannelSession(id: id, client: nil, channel: .connection))
    return sessions.count - 1
  }

  private func letter(_ message: QueuedMessage, from id: UInt32) -> BrokerMessage? {
    guard let queue = metadata.catalogue.queue(id), let reason = message.dropReason,
      let exchange = queue.effectiveArguments["x-dead-letter-exchange"]?.text,
      let dropped = BrokerMessage(payload: message.payload)
    else { return nil }
    let key = queue.effectiveArguments["x-dead-letter-routing-key"]?.text
    return dropped.deadLetter(from: queue.name, reason: reason, to: exchange, key: key, at: now)
  }
}

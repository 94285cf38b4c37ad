import Environment
package import Operations

/// A short history of one queue, with times in milliseconds. Message i is that of publish i.
package struct SmallHistory: Sendable {
  struct Publish: Sendable {
    var invoked: Int
    var confirmed: Int?
    /// Its publishing channel, 0 or 1.
    var channel = 0
  }

  /// A node is isolated. The leader is on node 1.
  struct Partition: Sendable {
    var node: Int
    var from: Int
    var healed: Int?
  }

  /// A delivery, or the answer to a get.
  struct Answer: Sendable {
    /// Nil for an empty answer.
    var message: Int?
    var isFlagged = false
    /// When its get was invoked.
    var asked = 0
    var received = 0
    var settled: Int?
    var isRequeued = false
  }

  struct Session: Sendable {
    /// Nil if it polls, and 0 if it has no limit.
    var prefetch: Int?
    var opened: Int
    var node = 1
    var answers: [Answer] = []
    /// When it invoked a get that has no answer.
    var asking: Int?
    var lost: Int?
  }

  private typealias Call = (from: Int, client: Int, action: Action, to: Int, outcome: Outcome)

  var kind = QueueKind.quorum
  var publishes: [Publish] = []
  var sessions: [Session] = []
  var partitions: [Partition] = []
  /// Whether the queue was confirmed empty at the end.
  var isDrained = false
  var end = 0

  package var hasLostSession: Bool { sessions.contains { $0.lost != nil } }

  private let queue = QueueID(0)
  package var hasPartition: Bool { !partitions.isEmpty }

  /// Whether a partition lets the queue release a session: it separates the session from the
  /// leader, or is so short that RabbitMQ may take it for a partial one.
  func reaches(_ partition: Partition, _ session: Int) -> Bool {
    let node = sessions[session].node
    if kind == .plain, node == 1 { return false }
    return kind == .mirrored || partition.node == 1 || partition.node == node
      || partition.healed != nil
  }

  /// Clients 0 and 1 publish. Each client has the session of its number.
  private func node(ofClient client: Int) -> NodeID {
    NodeID(UInt32(client < 2 ? client + 1 : sessions[client - 2].node))
  }

  private var header: HistoryHeader {
    HistoryHeader(
      name: "small", seed: 0, system: "simulated 1", originUnixNanoseconds: 0,
      nodes: (1...3).map { NodeID($0) },
      queues: [QueueDescription(id: queue, name: "q", kind: kind)],
      clients: (0..<sessions.count + 2).map {
        ClientDescription(
          id: ClientID(UInt32($0)), role: $0 < 2 ? .publisher : .consumer, node: node(ofClient: $0),
          queue: queue)
      })
  }

  private var clusterEvents: [(at: Int, event: Event)] {
    var events: [(at: Int, event: Event)] = []
    func fault(_ id: Int, _ name: String, on nodes: [NodeID], at: Int) {
      let event = FaultEvent(
        fault: FaultID(UInt32(id)), name: name, stage: .proved, nodes: nodes, detail: "")
      events.append((at, .fault(event)))
    }
    for (number, partition) in partitions.enumerated() {
      fault(2 * number, "isolate", on: [NodeID(UInt32(partition.node))], at: partition.from)
      if let healed = partition.healed { fault(2 * number + 1, "heal", on: [], at: healed) }
    }
    if isDrained {
      events.append(
        (end + 1, .broker(BrokerEvent(kind: .drained, node: nil, queue: queue, detail: ""))))
    }
    events.append((end + 2, .phase(.done)))
    return events
  }

  private func id(_ message: Int) -> MessageID {
    MessageID(client: ClientID(UInt32(publishes[message].channel)), sequence: UInt32(message))
  }

  package var history: History {
    var events: [(at: Int, event: Event)] = [
      (0, .phase(.load)), (0, .broker(BrokerEvent(kind: .leader, node: NodeID(1), queue: queue))),
    ]
    for client in header.clients {
      let session = SessionID(client.id.rawValue)
      events.append(
        (0, .sessionOpened(.init(session: session, client: client.id, node: client.node))))
    }
    var calls: [Call] = []
    for (message, publish) in publishes.enumerated() {
      let outcome: Outcome = publish.confirmed == nil ? .info(.nacked) : .ok(.confirmed)
      calls.append(
        (publish.invoked, publish.channel, .publish(id(message)), publish.confirmed ?? end, outcome)
      )
    }
    for (client, session) in zip(2..., sessions) {
      let own = SessionID(UInt32(client))
      if let prefetch = session.prefetch {
        calls.append(
          (
            session.opened, client, .consume(prefetch: UInt16(prefetch)), session.opened,
            .ok(.accepted)
          ))
      }
      for (tag, answer) in zip((1 as UInt64)..., session.answers) {
        let receipt = answer.message.map {
          Receipt(session: own, tag: tag, message: id($0), redelivered: answer.isFlagged)
        }
        if let receipt, session.prefetch != nil {
          events.append((answer.received, .delivered(Delivery(queue: queue, receipt: receipt))))
        } else {
          calls.append(
            (
              answer.asked, client, .get, answer.received,
              .ok(receipt.map { .message($0) } ?? .empty)
            ))
        }
        guard let settled = answer.settled else { continue }
        events.append(
          (
            settled,
            .settled(
              .init(
                session: own, tag: tag, multiple: false, kind: answer.isRequeued ? .requeue : .ack))
          ))
      }
      if let asked = session.asking {
        calls.append((asked, client, .get, session.lost ?? end, .info(.connectionLost)))
      }
      if let lost = session.lost { events.append((lost, .sessionLost(own, reason: "reset"))) }
    }
    events += Self.events(of: calls, in: queue)
    events += clusterEvents
    return History(
      header: header,
      events: events.sorted { $0.at < $1.at }.map {
        TimedEvent(at: .zero + .milliseconds($0.at), $0.event)
      })
  }

  private static func events(of calls: [Call], in queue: QueueID) -> [(at: Int, event: Event)] {
    var events: [(at: Int, event: Event)] = []
    var sequences: [UInt64] = [0, 0]
    for (number, call) in calls.sorted(by: { $0.from < $1.from }).enumerated() {
      let (operation, client) = (OperationID(UInt32(number)), UInt32(call.client))
      let invocation = Invocation(
        operation: operation, client: ClientID(client), queue: queue, action: call.action)
      events.append((call.from, .invoked(invocation)))
      let (session, sequence) = (SessionID(client), client < 2 ? sequences[Int(client)] + 1 : 0)
      events.append(
        (call.from, .written(.init(operation: operation, session: session, sequence: sequence))))
      if client < 2 {
        sequences[Int(client)] = sequence
        let answer = ConfirmAnswer(
          session: session, sequence: sequence, multiple: false, positive: call.outcome.isConfirmed)
        events.append((call.to, .answered(answer)))
      }
      events.append((call.to, .completed(operation, call.outcome)))
    }
    return events
  }

  /// Makes one random change, which may or may not be legal.
  package mutating func mutate(using random: inout some RandomNumberGenerator) {
    let places = sessions.indices.flatMap { session in
      sessions[session].answers.indices.filter { sessions[session].answers[$0].message != nil }.map
      { (session, $0) }
    }
    guard let (session, place) = places.randomElement(using: &random),
      let (otherSession, otherPlace) = places.randomElement(using: &random),
      let message = publishes.indices.randomElement(using: &random)
    else { return }
    let (answer, other) = (
      sessions[session].answers[place], sessions[otherSession].answers[otherPlace]
    )
    switch Int.random(in: 0..<11, using: &random) {
    case 0: sessions[session].answers[place].isFlagged.toggle()
    case 1: sessions[session].answers[place].isRequeued.toggle()
    case 2: sessions[session].answers[place].message = message
    case 3, 4:
      sessions[session].answers[place].message = other.message
      sessions[session].answers[place].isFlagged = other.isFlagged
      sessions[otherSession].answers[otherPlace].message = answer.message
      sessions[otherSession].answers[otherPlace].isFlagged = answer.isFlagged
    case 5 where sessions[session].prefetch == nil:
      sessions[session].answers[place] = Answer(asked: answer.asked, received: answer.received)
    case 5: sessions[session].answers.remove(at: place)
    case 6 where sessions[session].prefetch != nil: sessions[session].prefetch = 1
    case 7: publishes.swapAt(message, answer.message ?? message)
    case 8:
      // The same session gets a message again, just after it has received another.
      guard sessions[session].prefetch != nil,
        let earlier = sessions[session].answers.prefix(place + 1).randomElement(using: &random)
      else { return }
      let again = Answer(
        message: earlier.message, isFlagged: true, received: answer.received,
        settled: answer.settled)
      sessions[session].answers.insert(again, at: place + 1)
    case 9 where !partitions.isEmpty: partitions[0].node = 1 + partitions[0].node % 3
    default:
      let again = Answer(message: message, isFlagged: true, received: end + 2, settled: end + 3)
      sessions.append(Session(prefetch: 1, opened: end + 1, answers: [again]))
      end += 4
    }
  }
}

import Environment
package import Operations

/// A short history of one queue, with times in milliseconds. Message i is that of publish i.
package struct SmallHistory: Sendable {
  struct Publish: Sendable {
    var invoked: Int
    var confirmed: Int?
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
    var answers: [Answer] = []
    /// When it invoked a get that has no answer.
    var asking: Int?
    var lost: Int?
  }

  var kind = QueueKind.quorum
  var publishes: [Publish] = []
  var sessions: [Session] = []
  /// When the nodes lost each other.
  var partitions: [Int] = []
  /// Whether the queue was confirmed empty at the end.
  var isDrained = false
  var end = 0

  package var hasLostSession: Bool { sessions.contains { $0.lost != nil } }

  private let queue = QueueID(0)
  private let node = NodeID(1)

  private var header: HistoryHeader {
    HistoryHeader(
      name: "small", seed: 0, system: "simulated 1", originUnixNanoseconds: 0, nodes: [node],
      queues: [QueueDescription(id: queue, name: "q", kind: kind)],
      clients: (0...sessions.count).map {
        ClientDescription(
          id: ClientID(UInt32($0)), role: $0 == 0 ? .publisher : .consumer, node: node, queue: queue
        )
      })
  }

  private var clusterEvents: [(at: Int, event: Event)] {
    var events: [(at: Int, event: Event)] = []
    for (number, at) in partitions.enumerated() {
      events.append(
        (
          at,
          .fault(
            FaultEvent(
              fault: FaultID(UInt32(number)), name: "isolate", stage: .proved, nodes: [node],
              detail: ""))
        ))
    }
    if isDrained {
      events.append(
        (end + 1, .broker(BrokerEvent(kind: .drained, node: nil, queue: queue, detail: ""))))
    }
    events.append((end + 2, .phase(.done)))
    return events
  }

  private func id(_ message: Int) -> MessageID {
    MessageID(client: ClientID(0), sequence: UInt32(message))
  }

  package var history: History {
    var events: [(at: Int, event: Event)] = [(0, .phase(.load))]
    var calls: [(from: Int, client: Int, action: Action, to: Int, outcome: Outcome)] = []
    for (message, publish) in publishes.enumerated() {
      let outcome: Outcome = publish.confirmed == nil ? .info(.timeout) : .ok(.confirmed)
      calls.append((publish.invoked, 0, .publish(id(message)), publish.confirmed ?? end, outcome))
    }
    for (client, session) in zip(1..., sessions) {
      let own = SessionID(UInt32(client))
      events.append(
        (0, .sessionOpened(.init(session: own, client: ClientID(own.rawValue), node: node))))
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
    for (number, call) in calls.sorted(by: { $0.from < $1.from }).enumerated() {
      let (operation, client) = (OperationID(UInt32(number)), UInt32(call.client))
      events.append(
        (
          call.from,
          .invoked(
            .init(operation: operation, client: ClientID(client), queue: queue, action: call.action)
          )
        ))
      if client > 0 {
        events.append(
          (
            call.from,
            .written(.init(operation: operation, session: SessionID(client), sequence: 0))
          ))
      }
      events.append((call.to, .completed(operation, call.outcome)))
    }
    events += clusterEvents
    return History(
      header: header,
      events: events.sorted { $0.at < $1.at }.map {
        TimedEvent(at: .zero + .milliseconds($0.at), $0.event)
      })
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
    switch Int.random(in: 0..<9, using: &random) {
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
    default:
      let again = Answer(message: message, isFlagged: true, received: end + 2, settled: end + 3)
      sessions.append(Session(prefetch: 1, opened: end + 1, answers: [again]))
      end += 4
    }
  }
}

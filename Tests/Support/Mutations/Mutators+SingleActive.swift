import Environment
import Harness
import Operations

/// Mutators for queues that the criteria declare single-active. They are not in `all`, whose
/// histories have competing consumers.
extension HistoryMutator {
  /// Enough for a violation of `single-active` during faults too.
  private static let alternatingDeliveries = 13

  /// Starts two more consumers and delivers new messages to them in turns.
  package static let activateTwo = HistoryMutator(
    "activate-two",
    where: "the queue has a publisher and a consumer, and no consume is unanswered when the load "
      + "ends",
    violates: [.singleActive], surely: .singleActive
  ) { facts, draws in
    let clients = facts.history.header.clients
    guard let consumer = draws.element(of: clients.filter { $0.role == .consumer }),
      let publisher = clients.first(where: { $0.role == .publisher && $0.queue == consumer.queue })
    else { return nil }
    var editor = HistoryEditor(facts)
    var place = facts.load.upperBound
    var sessions: [SessionID] = []
    for _ in 0..<2 {
      let started = editor.consume(by: consumer, prefetch: 0, at: place)
      sessions.append(started.session)
      place += started.events
    }
    let used = facts.publishes.filter { $0.message.client == publisher.id }.map(\.message.sequence)
    let next = used.max().map { $0 + 1 } ?? 0
    var first: Instant?
    for turn in 0..<alternatingDeliveries {
      let message = MessageID(client: publisher.id, sequence: next + UInt32(turn))
      let session = sessions[turn % 2]
      place = editor.publish(message, by: publisher, at: place)
      let tag = editor.push(
        message, from: consumer.queue, to: session, at: place, redelivered: false)
      first = first ?? editor.events[place].at
      let ack = Settlement(session: session, tag: tag, multiple: false, kind: .ack)
      editor.insert([.settled(ack)], at: place + 1)
      place += 2
    }
    guard let first else { return nil }
    return HistoryChange(
      editor, .instant(first), "two consumers of queue \(consumer.queue) got messages in turns")
  }
}

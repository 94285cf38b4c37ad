import AMQP
import Broker
import Environment
import Testing

/// Steps that many tests of a cluster share.
extension NodeCluster {
  /// Declares a durable queue.
  mutating func declare(
    _ name: String, isQuorum: Bool = false, arguments: FieldTable = [:], by guest: Int,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    var arguments = arguments
    if isQuorum { arguments["x-queue-type"] = "quorum" }
    declare(
      QueueDeclaration(queue: name, durable: true, arguments: arguments), by: guest,
      sourceLocation: sourceLocation)
  }

  /// Publishes persistent messages; one that is not confirmed fails the test.
  mutating func publish(
    _ count: Int, to queue: String, size: Int = 1, by guest: Int,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    let body = [UInt8](repeating: 7, count: size)
    for _ in 0..<count {
      let outcome = perform(guest, .publish(Publication(routingKey: queue, body: body)))
      #expect(outcome == .ok(.confirmed), sourceLocation: sourceLocation)
    }
  }

  /// The code with which the broker refuses an operation; nil if it does not.
  mutating func replyCode(of operation: ChannelOperation, by guest: Int) -> UInt16? {
    guard case .indefinite(let reason)? = perform(guest, operation) else { return nil }
    return reason.notice?.replyCode
  }

  /// The ready messages of a queue on one node; nil if the node does not hold the queue.
  func depth(of queue: String, on seat: Int) -> Int? {
    report(queue, seat)?.replica?.ready
  }

  /// Kills a node's process, starts it again and lets it recover for five seconds.
  mutating func restart(_ seat: Int) throws {
    kill(seat, losesPower: false)
    try start(seat)
    run(for: .seconds(5))
  }

  /// Appends a record to the journal of a node that is down.
  mutating func append(_ record: JournalRecord, toJournalOf seat: Int) throws {
    var journal = Journal(try seats[seat].disk.recover(), identity: 1)
    var actions: [JournalAction] = []
    journal.open(into: &actions)
    _ = journal.append(record)
    journal.write(into: &actions)
    while !actions.isEmpty {
      let action = actions.removeFirst()
      guard let event = seats[seat].disk.perform(action) else { continue }
      if case .synced(let file) = event { seats[seat].disk.sync(file) }
      journal.receive(event, into: &actions)
    }
  }

  var hasBlockedPublisher: Bool {
    guests.contains { $0.events.contains(.blocked(reason: "low on memory")) }
  }
}

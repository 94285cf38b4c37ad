import AMQP
import Broker
import Environment
import Testing

/// Steps for tests of the queue "q". The body of each message is one byte, its number.
extension NodeCluster {
  static let haAll = #"{"ha-mode":"all"}"#
  static let haAllAutomatic = #"{"ha-mode":"all","ha-sync-mode":"automatic"}"#

  /// Three nodes, each with a client whose index is the node's.
  static func withClients() throws -> NodeCluster {
    var cluster = try NodeCluster()
    for seat in 0..<3 { _ = cluster.addGuest(at: seat) }
    return cluster
  }

  /// A cluster in which "q" is mirrored from its declaration on n1.
  static func mirrored(_ definition: String = haAll, messages: UInt8 = 3) throws -> NodeCluster {
    var cluster = try withClients()
    cluster.setPolicy(definition)
    cluster.declare("q", by: 0)
    cluster.publishNumbers(0..<messages, by: 0)
    return cluster
  }

  /// A cluster in which "q" had the messages 0, 1 and 2 on n1 before it was mirrored.
  static func mirroredLate(_ definition: String = haAll) throws -> NodeCluster {
    var cluster = try withClients()
    cluster.declare("q", by: 0)
    cluster.publishNumbers(0..<3, by: 0)
    cluster.setPolicy(definition)
    return cluster
  }

  /// Sends a request to n1, expects it to succeed, and lets a second pass.
  mutating func administer(
    _ request: ControlRequest, sourceLocation: SourceLocation = #_sourceLocation
  ) {
    seats[0].answers = [:]
    give(0, .control(ControlNumber(1), request))
    run(for: .seconds(20)) { $0.seats[0].answers[1] != nil }
    let answer = seats[0].answers[1]
    #expect(answer == ControlAnswer.done, sourceLocation: sourceLocation)
    run(for: .seconds(1))
  }

  mutating func setPolicy(
    _ definition: String, name: String = "ha", pattern: String = "^q$", priority: Int32 = 0
  ) {
    let policy = Policy(name: name, pattern: pattern, priority: priority, definition: definition)
    administer(.setPolicy(policy))
  }

  /// Stops n1 as an operator would.
  mutating func stopFirstNode() {
    give(0, .control(ControlNumber(9), .shutDown))
    let hasStopped = run(for: .seconds(10)) { $0.seats[0].answers[9] == .done }
    #expect(hasStopped)
    kill(0, losesPower: false)
    run(for: .seconds(1))
  }

  /// Kills a node, and gives the others a second to react.
  mutating func crash(_ seat: Int) {
    kill(seat)
    run(for: .seconds(1))
  }

  /// Publishes one message at a time; one that is not confirmed fails the test.
  mutating func publishNumbers(
    _ numbers: Range<UInt8>, by guest: Int, sourceLocation: SourceLocation = #_sourceLocation
  ) {
    for number in numbers {
      let outcome = perform(guest, .publishNumber(number))
      #expect(outcome == .ok(.confirmed), sourceLocation: sourceLocation)
    }
  }

  /// Submits an operation, and lets 50 ms pass whether or not it completes.
  @discardableResult
  mutating func begin(_ operation: ChannelOperation, by guest: Int) -> UInt64 {
    let token = submit(guest, operation)
    run(for: .milliseconds(50))
    return token
  }

  /// Starts the consumer "c", which acknowledges nothing by itself.
  mutating func subscribe(_ guest: Int, arguments: FieldTable = [:]) {
    let request = ConsumeRequest(queue: "q", consumerTag: "c", arguments: arguments)
    let outcome = perform(guest, .consume(request))
    #expect(outcome == .ok(.consuming(consumerTag: "c")))
    run(for: .milliseconds(50))
  }

  /// Acknowledges the first delivery of a message to a client.
  mutating func acknowledge(_ number: UInt8, by guest: Int, multiple: Bool = false) throws {
    let found = deliveries(guest).first { $0.body == [number] }
    let delivery = try #require(found)
    begin(.ack(delivery.reference, multiple: multiple), by: guest)
  }

  /// Gets messages with auto-ack until there are none.
  mutating func drainMessages(by guest: Int) -> [FetchedMessage] {
    var messages: [FetchedMessage] = []
    while case .ok(.message(let message))? = perform(guest, .get(queue: "q", noAck: true)) {
      messages.append(message)
    }
    return messages
  }

  mutating func drainNumbers(by guest: Int) -> [UInt8] {
    drainMessages(by: guest).flatMap { $0.body }
  }

  func deliveredNumbers(_ guest: Int) -> [UInt8] { deliveries(guest).flatMap { $0.body } }

  /// The ready and unacknowledged messages of each node's master or mirror.
  var replicaContents: [[UInt8]] {
    seats.map { seat -> [UInt8] in
      let bodies: [[UInt8]] = seat.node?.mirroredBodies(of: "q") ?? []
      return bodies.flatMap { $0 }
    }
  }

  /// The master and then the mirrors, oldest first, as a node sees them.
  func replicaNodes(of queue: String = "q", on seat: Int) -> [String] {
    report(queue, seat)?.members ?? []
  }

  func synchronisedMirrors(of queue: String = "q", on seat: Int) -> [String] {
    report(queue, seat)?.mirroring?.synchronised ?? []
  }
}

extension ChannelOperation {
  /// A persistent, mandatory publish to "q".
  static func publishNumber(_ number: UInt8) -> ChannelOperation {
    .publish(Publication(routingKey: "q", body: [number]))
  }

  static var declarePassively: ChannelOperation {
    .declare(QueueDeclaration(queue: "q", passive: true))
  }
}

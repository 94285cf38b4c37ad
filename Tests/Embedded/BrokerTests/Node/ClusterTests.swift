import AMQP
import Broker
import Environment
import TestNeeds
import Testing

/// What the cluster promises, sentence by sentence.
@Suite struct ClusterTests {
  private static let quorum = FirstDayTests.quorum
  private static let plain = QueueDeclaration(queue: "p", durable: true)

  private func publish(_ byte: UInt8, to key: String, mandatory: Bool = false) -> ChannelOperation {
    .publish(Publication(routingKey: key, mandatory: mandatory, body: [byte]))
  }

  private func get(_ cluster: inout NodeCluster, _ guest: Int, _ queue: String) -> FetchedMessage? {
    guard case .ok(.message(let message))? = cluster.perform(guest, .get(queue: queue, noAck: true))
    else { return nil }
    return message
  }

  private func code(_ outcome: CommandOutcome?) -> UInt16? {
    guard case .indefinite(let reason)? = outcome else { return nil }
    return reason.notice?.replyCode
  }

  @Test func `exchanges, bindings and queues are known to all nodes`() throws {
    var cluster = try NodeCluster()
    let first = cluster.addGuest(at: 0)
    let third = cluster.addGuest(at: 2)
    let exchange = ExchangeDeclaration(exchange: "x", durable: true)
    #expect(cluster.perform(first, .declareExchange(exchange)) == .ok(.done))
    cluster.declare(Self.quorum, by: first)
    let binding = QueueBinding(queue: "q", exchange: "x", routingKey: "k")
    #expect(cluster.perform(first, .bind(binding)) == .ok(.done))
    let publication = Publication(exchange: "x", routingKey: "k", body: [7])
    #expect(cluster.perform(third, .publish(publication)) == .ok(.confirmed))
    cluster.kill(0)
    let second = cluster.addGuest(at: 1)
    cluster.run(for: .seconds(5))
    cluster.declare(Self.quorum, by: second)
    #expect(get(&cluster, second, "q")?.body == [7])
    #expect(cluster.perform(second, .deleteExchange(exchange: "x")) == .ok(.done))
    #expect(code(cluster.perform(third, .publish(publication))) == 404)
  }

  @Test func `a plain queue lives on one node and is served by all`() throws {
    var cluster = try NodeCluster()
    let first = cluster.addGuest(at: 0)
    let others = [cluster.addGuest(at: 1), cluster.addGuest(at: 2)]
    cluster.declare(Self.plain, by: first)
    #expect(cluster.perform(others[0], publish(1, to: "p")) == .ok(.confirmed))
    #expect(cluster.perform(others[1], publish(2, to: "p")) == .ok(.confirmed))
    #expect(get(&cluster, others[1], "p")?.body == [1])
    #expect(cluster.report("p", 0)?.replica?.ready == 1)
    #expect(cluster.report("p", 1)?.replica == nil)
    #expect(cluster.report("p", 1)?.leader == "n1")
  }

  @Test func `when the home of plain queues fails, they are away, and transient ones gone`() throws
  {
    var cluster = try NodeCluster()
    let first = cluster.addGuest(at: 0)
    let transient = QueueDeclaration(queue: "t")
    cluster.declare(Self.plain, by: first)
    cluster.declare(transient, by: first)
    #expect(cluster.perform(first, publish(1, to: "p")) == .ok(.confirmed))
    cluster.kill(0)
    let second = cluster.addGuest(at: 1)
    cluster.run(for: .seconds(5))
    // RabbitMQ 3.10 does so: whoever wants to know must ask for it.
    #expect(cluster.perform(second, publish(2, to: "p")) == .ok(.confirmed))
    let returned = cluster.perform(second, publish(2, to: "p", mandatory: true))
    #expect(returned == .failed(.returned(replyCode: 312, replyText: "NO_ROUTE")))
    #expect(code(cluster.perform(second, .declare(Self.plain))) == 404)
    cluster.run(for: .seconds(1))
    let anew = cluster.perform(second, .declare(transient))
    #expect(anew == .ok(.declared(queue: "t", messageCount: 0, consumerCount: 0)))
    try cluster.start(0)
    cluster.run(for: .seconds(5))
    let message = get(&cluster, second, "p")
    #expect(message?.body == [1])
    #expect(message?.arguments.redelivered == true)
    #expect(get(&cluster, second, "p") == nil)
  }

  @Test func `a publish is confirmed when a majority has it, and not before`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    #expect(cluster.perform(guest, publish(1, to: "q")) == .ok(.confirmed))
    cluster.kill(2)
    #expect(cluster.perform(guest, publish(2, to: "q")) == .ok(.confirmed))
    cluster.kill(1)
    let outcome = cluster.perform(guest, publish(3, to: "q"))
    #expect(outcome == .indefinite(.timeout))
    // Without a majority a queue can be asked for, and holds nothing that anybody could vouch for.
    let passive = QueueDeclaration(queue: "q", passive: true)
    let declared = cluster.perform(guest, .declare(passive))
    #expect(declared == .ok(.declared(queue: "q", messageCount: 0, consumerCount: 0)))
    try cluster.start(1)
    cluster.run(for: .seconds(10))
    let bodies = (0..<4).map { _ in get(&cluster, guest, "q")?.body }
    #expect(bodies == [[1], [2], [3], nil])
  }

  @Test func `clients go on without an error when the leader fails`() throws {
    var cluster = try NodeCluster()
    let founder = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: founder)
    let publisher = cluster.addGuest(at: 1)
    let consumer = cluster.addGuest(at: 2)
    cluster.run(for: .seconds(1))
    _ = cluster.perform(consumer, .consume(ConsumeRequest(queue: "q", consumerTag: "c")))
    var acknowledged = 0
    for number in 0..<100 as Range<UInt8> {
      _ = cluster.submit(publisher, publish(number, to: "q"))
      if number == 50 { cluster.kill(0) }
      cluster.run(for: .milliseconds(5))
      for delivery in cluster.deliveries(consumer).dropFirst(acknowledged) {
        acknowledged += 1
        _ = cluster.submit(consumer, .ack(delivery.reference, multiple: false))
      }
    }
    cluster.run(for: .seconds(5))
    #expect(cluster.deliveries(consumer).map(\.body) == (0..<100).map { [$0] })
    #expect(cluster.guests[publisher].outcomes.count { $0.value == .ok(.confirmed) } == 100)
    for guest in [publisher, consumer] {
      let losses = cluster.guests[guest].events.filter {
        if case .lost = $0 { true } else { false }
      }
      #expect(losses.isEmpty)
    }
  }

  @Test func `a queue can be declared again only as it is`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 1)
    cluster.declare(Self.quorum, by: guest)
    let again = cluster.perform(guest, .declare(Self.quorum))
    #expect(again == .ok(.declared(queue: "q", messageCount: 0, consumerCount: 0)))
    let other = QueueDeclaration(queue: "q", durable: true)
    #expect(code(cluster.perform(guest, .declare(other))) == 406)
  }

  @Test func `replicas hold the same`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    for number in 0..<20 as Range<UInt8> { _ = cluster.perform(guest, publish(number, to: "q")) }
    cluster.run(for: .seconds(1))
    let reports = cluster.seats.indices.map { cluster.report("q", $0)?.replica }
    #expect(reports[0]?.ready == 20)
    #expect(reports[1] == reports[0] && reports[2] == reports[0])
    var other = try #require(reports[0])
    #expect(!other.contradicts(reports[1]))
    other.digest = other.digest.map { $0 ^ 1 }
    #expect(other.contradicts(reports[1]))
    other.applied += 1
    #expect(!other.contradicts(reports[1]))
  }

  @Test func `a node that lost its disk comes back as a new member`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    #expect(cluster.perform(guest, publish(1, to: "q")) == .ok(.confirmed))
    cluster.kill(2)
    cluster.wipe(2)
    try cluster.start(2)
    cluster.run(for: .seconds(15))
    #expect(cluster.report("q", 2)?.replica?.ready == 1)
    // It counts again: with it, one other node is enough.
    cluster.kill(1)
    #expect(cluster.perform(guest, publish(2, to: "q")) == .ok(.confirmed))
  }

  @Test func `a node that lost its disk helps nobody to lead who lacks what it had`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    for other in [0, 2] { cluster.cut(1, other) }
    #expect(cluster.perform(guest, publish(1, to: "q")) == .ok(.confirmed))
    for seat in [0, 2] { cluster.kill(seat) }
    cluster.wipe(2)
    try cluster.start(2)
    cluster.heal()
    let isLed = cluster.run(for: .seconds(30)) { $0.leader(of: "q") != nil }
    #expect(!isLed)
    try cluster.start(0)
    cluster.run(for: .seconds(15))
    let reader = cluster.addGuest(at: 2)
    #expect(get(&cluster, reader, "q")?.body == [1])
  }

  @Test func `a plain queue whose home lost its disk is there again, and empty`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 2)
    cluster.declare(Self.plain, by: guest)
    #expect(cluster.perform(guest, publish(1, to: "p")) == .ok(.confirmed))
    cluster.kill(2)
    cluster.wipe(2)
    try cluster.start(2)
    cluster.run(for: .seconds(15))
    #expect(cluster.report("p", 2)?.replica?.ready == 0)
  }

  @Test func `in a minority a new channel is nacked, and who asks for messages hears 541`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    #expect(cluster.perform(guest, publish(1, to: "q")) == .ok(.confirmed))
    for seat in [1, 2] { cluster.kill(seat) }
    cluster.run(for: .seconds(10))
    var patient = SessionConfiguration()
    patient.operationTimeout = .seconds(25)
    let late = (0..<3).map { _ in cluster.addGuest(at: 0, patient) }
    #expect(cluster.perform(late[0], publish(2, to: "q")) == .indefinite(.nacked))
    #expect(code(cluster.perform(late[1], .get(queue: "q", noAck: false))) == 541)
    let request = ConsumeRequest(queue: "q", consumerTag: "c")
    #expect(code(cluster.perform(late[2], .consume(request))) == 541)
    try cluster.start(1)
    cluster.run(for: .seconds(10))
    // What they had asked for is done now, and what they got is given back.
    let message = get(&cluster, guest, "q")
    #expect(message?.body == [1])
    #expect(message?.arguments.redelivered == true)
    #expect(get(&cluster, guest, "q") == nil)
  }

  @Test func `a group of three in a cluster of five is served by the others, too`() throws {
    var cluster = try NodeCluster(5)
    let guests = [0, 3, 4].map { cluster.addGuest(at: $0) }
    var queue = Self.quorum
    queue.arguments["x-quorum-initial-group-size"] = .int32(3)
    cluster.declare(queue, by: guests[0])
    #expect(cluster.report("q", 4)?.members == ["n1", "n2", "n3"])
    #expect(cluster.report("q", 4)?.replica == nil)
    #expect(cluster.perform(guests[1], publish(1, to: "q")) == .ok(.confirmed))
    cluster.kill(0)
    #expect(get(&cluster, guests[2], "q")?.body == [1])
  }

  @Test func `queues that ask for balance are led by the node that leads the fewest`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    var queue = Self.quorum
    queue.arguments["x-queue-leader-locator"] = "balanced"
    for (name, leader) in [("a", 0), ("b", 1), ("c", 2), ("d", 0)] {
      queue.queue = name
      cluster.declare(queue, by: guest)
      #expect(cluster.leader(of: name) == leader)
    }
  }

  /// After a thousand changes the catalogue is in a snapshot.
  @Test(.needs(.time, gate: .extended), arguments: [1, 1_100] as [Int32])
  func `policies are known to all nodes and outlive them`(changes: Int32) throws {
    var cluster = try NodeCluster()
    _ = cluster.addGuest(at: 1)
    func ask(_ request: ControlRequest) -> ControlAnswer? {
      cluster.seats[1].answers = [:]
      cluster.give(1, .control(ControlNumber(1), request))
      cluster.run(for: .seconds(20)) { $0.seats[1].answers[1] != nil }
      return cluster.seats[1].answers[1]
    }
    let limit = #"{"max-length":9}"#
    let kept = Policy(name: "kept", pattern: "^a", priority: -1, definition: limit)
    #expect(ask(.setPolicy(kept)) == .done)
    for priority in 1...changes {
      _ = ask(.setPolicy(Policy(name: "gone", pattern: "", priority: priority, definition: limit)))
    }
    #expect(ask(.clearPolicy("gone")) == .done)
    for seat in 0..<3 { cluster.kill(seat) }
    for seat in 0..<3 { try cluster.start(seat) }
    cluster.run(for: .seconds(10))
    for seat in 0..<3 { #expect(cluster.control(seat, .policies) == .policies([kept])) }
    for seat in [0, 2] { cluster.kill(seat) }
    #expect(
      ask(.clearPolicy("kept")) == .refused("no majority of nodes answered; it may yet be done"))
  }

  @Test func `a node whose disk went back in time comes back as a new member`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    cluster.run(for: .seconds(1))
    let old = cluster.seats[2].disk
    for number in 0..<9 as Range<UInt8> { _ = cluster.perform(guest, publish(number, to: "q")) }
    cluster.run(for: .seconds(1))
    cluster.kill(2)
    cluster.seats[2].disk = old
    try cluster.start(2)
    cluster.run(for: .seconds(15))
    #expect(cluster.logs.count { $0.contains("this node rejoins") } == 1)
    #expect(cluster.report("q", 2)?.replica?.ready == 9)
  }

  @Test func `a rollback is noticed again if the new identity was never synced`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    cluster.run(for: .seconds(1))
    let old = cluster.seats[2].disk
    for number in 0..<9 as Range<UInt8> { _ = cluster.perform(guest, publish(number, to: "q")) }
    cluster.run(for: .seconds(1))
    for (syncTime, life) in [(1_000, 200), (1, 15_000)] {
      cluster.kill(2)
      cluster.seats[2].disk = old
      cluster.syncTime = .milliseconds(syncTime)
      try cluster.start(2)
      cluster.run(for: .milliseconds(life))
    }
    #expect(cluster.logs.count { $0.contains("this node rejoins") } == 2)
    #expect(cluster.report("q", 2)?.replica?.ready == 9)
  }

  @Test func `a node ends in order and hands over what it leads`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    cluster.give(0, .control(ControlNumber(9), .shutDown))
    #expect(cluster.run(for: .seconds(3)) { $0.seats[0].answers[9] == .done })
    #expect(cluster.run(for: .milliseconds(100)) { $0.leader(of: "q") ?? 0 > 0 })
  }

  @Test func `somebody else can be made the leader`() throws {
    var cluster = try NodeCluster()
    let guest = cluster.addGuest(at: 0)
    cluster.declare(Self.quorum, by: guest)
    #expect(cluster.control(1, .transferLeader(queue: "none", to: "n2")) != .done)
    cluster.give(1, .control(ControlNumber(1), .transferLeader(queue: "q", to: "n2")))
    #expect(cluster.seats[1].answers[1] == .done)
    #expect(cluster.run(for: .seconds(2)) { $0.leader(of: "q") == 1 })
    #expect(cluster.perform(guest, publish(1, to: "q")) == .ok(.confirmed))
  }
}

import AMQP
import Environment
import Sockets
import TestSupport
import Testing

/// A publisher and a consumer of one queue that go on whatever happens to their nodes, and what
/// they know of its messages.
final class QueueLoad {
  private let queue: QueueDeclaration
  private let publisher: WireClient
  private let consumer: WireClient
  private let seed = UInt64.random(in: 0 ... .max)
  /// Publishes whose outcome is not known yet.
  private var open: [UInt64: Int] = [:]
  private var published = 0
  private(set) var confirmed: [Int] = []
  /// Messages in the order in which each of them came first.
  private var delivered: [Int] = []
  private var seen: Set<Int> = []
  /// How many deliveries were not, byte for byte, something that was published.
  private var invented = 0
  /// What the consumer had gone through when it asked last; nil if it has to ask again.
  private var consumingSince: Int?
  private var consumeToken: UInt64 = 0

  private static let window = 50
  /// Nothing more is published while so many confirmed messages have not come: a consumer whose
  /// node keeps being killed is slower than a publisher.
  private static let mostWaiting = 2_000

  /// Declares the queue, whose name is its type, at the publisher's node.
  init(_ type: String, from publishing: TCPEndpoint, to consuming: TCPEndpoint) async throws {
    var configuration = SessionConfiguration()
    configuration.reconnectMinimum = .milliseconds(5)
    configuration.reconnectMaximum = .milliseconds(50)
    configuration.prefetch = 20
    queue = QueueDeclaration(
      queue: type, durable: true, arguments: ["x-queue-type": .longString(LongString(type))])
    publisher = WireClient(publishing, configuration)
    consumer = WireClient(consuming, configuration)
    let outcome = try await publisher.perform(.declare(queue))
    try #require(outcome == .ok(.declared(queue: type, messageCount: 0, consumerCount: 0)))
  }

  /// Its number, and up to 1,500 bytes that follow from it.
  private func body(of number: Int) -> [UInt8] {
    var draws = SeededGenerator(seed: seed, stream: UInt64(number))
    let first = draws.index(of: 256)
    let rest = (0..<draws.index(of: 1_500)).map { UInt8(truncatingIfNeeded: first + $0) }
    return Array("\(number) ".utf8) + rest
  }

  /// Does what can be done without waiting.
  func turn(isPublishing: Bool = true) {
    publisher.turn()
    for (token, outcome) in publisher.takeOutcomes() {
      if let number = open.removeValue(forKey: token), outcome == .ok(.confirmed) {
        confirmed.append(number)
      }
    }
    while isPublishing, publisher.isOpen, open.count < Self.window,
      confirmed.count < seen.count + Self.mostWaiting
    {
      published += 1
      let publication = Publication(routingKey: queue.queue, body: body(of: published))
      open[publisher.submit(.publish(publication))] = published
    }
    consumer.turn()
    for (token, outcome) in consumer.takeOutcomes() where token == consumeToken {
      // The home of a plain queue may be down.
      if case .ok = outcome { continue }
      consumingSince = nil
    }
    for delivery in consumer.takeDeliveries() {
      let number = delivery.body.prefix { $0 != UInt8(ascii: " ") }
      if let number = Int(String(decoding: number, as: UTF8.self)), number > 0, number <= published,
        delivery.body == body(of: number)
      {
        if seen.insert(number).inserted { delivered.append(number) }
      } else {
        invented += 1
      }
      _ = consumer.submit(.ack(delivery.reference, multiple: false))
    }
    // A broker ends consumers whose queue it cannot reach, and says so.
    let changes = consumer.openings + consumer.endedConsumers
    if consumer.isOpen, consumingSince != changes {
      consumingSince = changes
      consumeToken = consumer.submit(.consume(ConsumeRequest(queue: queue.queue, consumerTag: "c")))
    }
  }

  /// Whether each publish has an outcome.
  var isSettled: Bool { open.isEmpty }

  /// What was confirmed came, what came was published, and all of it in that order.
  func judge() {
    let lost = confirmed.filter { !seen.contains($0) }
    #expect(
      lost.isEmpty, "\(queue.queue): \(lost.count) of \(confirmed.count) lost: \(lost.prefix(9))")
    #expect(invented == 0, "\(queue.queue)")
    let early = delivered.indices.dropFirst().filter { delivered[$0 - 1] > delivered[$0] }
    #expect(early.isEmpty, "\(queue.queue): out of order at \(early.map { delivered[$0] })")
    #expect(!confirmed.isEmpty)
  }
}

extension [QueueLoad] {
  /// Lets all go on until each has had something confirmed.
  func awaitConfirms() async throws {
    let before = map(\.confirmed.count)
    func hasGoneOn() -> Bool { zip(self, before).allSatisfy { $0.confirmed.count > $1 } }
    try await run(for: .seconds(120)) { hasGoneOn() }
    let isUnderLoad = hasGoneOn()
    try #require(isUnderLoad, "nothing more is confirmed after \(before)")
  }

  /// Lets all go on for a while, or until something holds.
  func run(
    for time: Duration, isPublishing: Bool = true, until isDone: () async -> Bool = { false }
  ) async throws {
    let end = ContinuousClock.now + time
    while ContinuousClock.now < end {
      for load in self { load.turn(isPublishing: isPublishing) }
      if await isDone() { return }
      try await Task.sleep(for: .milliseconds(1))
    }
  }
}

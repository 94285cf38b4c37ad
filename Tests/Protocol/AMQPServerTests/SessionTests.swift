import AMQP
import AMQPServer
import Environment
import TestNeeds
import Testing

/// The client's machine and the broker's machine talk over arrays of bytes.
@Suite(.needs(.time, gate: .extended)) struct SessionTests {
  /// How the bytes are cut on their way, in both directions.
  enum Cut: Hashable {
    case nowhere
    case everywhere
    case atRandom
    /// Once, after so many bytes of the client.
    case outgoing(Int)
    /// Once, after so many bytes of the broker.
    case incoming(Int)
  }

  private struct Conversation {
    var session: SessionMachine
    var bench: ServerBench
    var cut: Cut
    var generator: SeededGenerator
    var events: [ChannelEvent] = []
    var tokens: UInt64 = 0
    var sent = 0
    var received = 0

    init(_ cut: Cut, seed: UInt64) {
      var configuration = SessionConfiguration()
      configuration.prefetch = 3
      configuration.frameMax = 4096
      session = SessionMachine(configuration)
      bench = ServerBench()
      generator = SeededGenerator(seed: seed)
      self.cut = cut
      if cut == .everywhere || cut == .atRandom {
        bench.timing = .late(SeededGenerator(seed: seed, stream: 1))
      }
      feed(.start)
    }

    mutating func feed(_ input: SessionInput) {
      var inputs = [input]
      while !inputs.isEmpty {
        for action in session.receive(inputs.removeFirst(), at: bench.now) {
          switch action {
          case .connect: inputs.append(.connected)
          case .write(let bytes):
            var place: Int?
            if case .outgoing(let count) = cut { place = count - sent }
            sent += bytes.count
            for piece in pieces(bytes, cutAt: place) {
              bench.feed(piece)
              inputs += take().map { .bytes($0) }
            }
          case .disconnect: bench.disconnect()
          case .setTimer: break
          case .event(let event, _): events.append(event)
          }
        }
      }
    }

    private mutating func take() -> [[UInt8]] {
      let bytes = bench.takeOutput()
      var place: Int?
      if case .incoming(let count) = cut { place = count - received }
      received += bytes.count
      return pieces(bytes, cutAt: place)
    }

    private mutating func pieces(_ bytes: [UInt8], cutAt place: Int?) -> [[UInt8]] {
      var rest = bytes[...]
      var pieces: [[UInt8]] = []
      while !rest.isEmpty {
        let size =
          switch cut {
          case .everywhere: 1
          case .atRandom: 1 + generator.index(of: 40)
          default: place.map { $0 > 0 && pieces.isEmpty ? $0 : rest.count } ?? rest.count
          }
        pieces.append(Array(rest.prefix(size)))
        rest = rest.dropFirst(size)
      }
      return pieces
    }

    /// Does one thing and gives back its outcome.
    mutating func perform(_ operation: ChannelOperation) throws -> CommandOutcome {
      tokens += 1
      feed(.submit(ChannelCommand(token: tokens, operation)))
      let outcomes = events.compactMap { event -> CommandOutcome? in
        if case .completed(tokens, let outcome) = event { return outcome }
        return nil
      }
      #expect(outcomes.count == 1)
      return try #require(outcomes.first)
    }

    var deliveries: [ChannelDelivery] {
      events.compactMap {
        if case .delivered(let delivery) = $0 { return delivery }
        return nil
      }
    }
  }

  /// All that a workload does, and what has to come out, whatever the cuts.
  private func talk(_ conversation: inout Conversation) throws {
    let big = Self.bigBody
    #expect(conversation.session.isOpen)
    let declared = try conversation.perform(.declare(QueueDeclaration(queue: "q", durable: true)))
    #expect(declared == .ok(.declared(queue: "q", messageCount: 0, consumerCount: 0)))
    #expect(
      try conversation.perform(.declareExchange(ExchangeDeclaration(exchange: "x"))) == .ok(.done))
    for body in [[1], big, [], [4], [5]] {
      let publication = Publication(routingKey: "q", body: body)
      #expect(try conversation.perform(.publish(publication)) == .ok(.confirmed))
    }
    let lost = try conversation.perform(.publish(Publication(routingKey: "none", body: [9])))
    #expect(lost == .failed(.returned(replyCode: 312, replyText: "NO_ROUTE")))
    let got = try conversation.perform(.get(queue: "q", noAck: false))
    guard case .ok(.message(let first)) = got else {
      Issue.record("\(got)")
      return
    }
    #expect(first.body == [1] && first.arguments.messageCount == 4)
    #expect(
      try conversation.perform(.nack(first.reference, multiple: false, requeue: true)) == .sent)
    let consumed = try conversation.perform(
      .consume(ConsumeRequest(queue: "q", consumerTag: "")))
    guard case .ok(.consuming(let tag)) = consumed else {
      Issue.record("\(consumed)")
      return
    }
    // Three at a time are allowed.
    #expect(conversation.deliveries.map(\.body) == [[1], big, []])
    #expect(conversation.deliveries.map(\.arguments.redelivered) == [true, false, false])
    #expect(conversation.deliveries[0].properties.headers?["x-delivery-count"] == .int64(1))
    let second = conversation.deliveries[1].reference
    #expect(try conversation.perform(.ack(second, multiple: true)) == .sent)
    #expect(conversation.deliveries.map(\.body) == [[1], big, [], [4], [5]])
    #expect(
      try conversation.perform(.cancel(consumerTag: tag)) == .ok(.cancelled(consumerTag: tag)))
    #expect(conversation.bench.broker.heldCount == 3)
  }

  private func part(_ conversation: inout Conversation) throws {
    let missing = try conversation.perform(.purge(queue: "none"))
    guard case .indefinite(let reason) = missing else {
      Issue.record("\(missing)")
      return
    }
    #expect(
      reason.notice
        == CloseNotice(
          replyCode: 404, replyText: "NOT_FOUND - no queue 'none' in vhost '/'", classID: 50,
          methodID: 30))
    // The channel is opened anew on the same connection, and what the first one held is back.
    #expect(conversation.session.isOpen)
    #expect(conversation.bench.broker.bodies(in: "q") == [[], [4], [5]])
    #expect(try conversation.perform(.purge(queue: "q")) == .ok(.purged(messageCount: 3)))
    #expect(try conversation.perform(.delete(queue: "q")) == .ok(.deleted(messageCount: 0)))
    conversation.feed(.stop)
    #expect(conversation.session.isStopped)
    #expect(conversation.bench.closes == 1)
    #expect(conversation.bench.broker.closings == 1)
  }

  @Test(arguments: [Cut.nowhere, .everywhere, .atRandom]) func everyOperation(cut: Cut) throws {
    for seed in 0..<(cut == .atRandom ? 100 : 1 as UInt64) {
      var conversation = Conversation(cut, seed: seed)
      try talk(&conversation)
      try part(&conversation)
      #expect(conversation.bench.server.isClosed)
    }
  }

  /// Every place but most of those in the middle, where only the large body is.
  private static func places(_ count: Int) -> [Int] {
    (1..<count).filter { $0 < 1500 || $0 > count - 1500 || $0 % 16 == 0 }
  }

  private static let bigBody = (0..<4200).map { UInt8(truncatingIfNeeded: $0) }

  @Test func everySingleCut() throws {
    var whole = Conversation(.nowhere, seed: 0)
    try talk(&whole)
    #expect(whole.sent > 4200 && whole.received > 4200)
    for place in Self.places(whole.sent) {
      var conversation = Conversation(.outgoing(place), seed: 0)
      try talk(&conversation)
    }
    for place in Self.places(whole.received) {
      var conversation = Conversation(.incoming(place), seed: 0)
      try talk(&conversation)
    }
  }
}

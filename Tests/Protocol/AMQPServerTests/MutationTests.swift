import AMQP
@testable import AMQPServer
import Environment
import Glibc
import TestNeeds
import Testing

/// Clients that send rubbish: an answer by the protocol or an end, never a trap, never a heap.
@Suite(.needs(.time, gate: .extended)) struct MutationTests {
  /// How many damaged frames are sent, and how many handshakes tried; `STOAT_MUTATIONS` makes it a
  /// soak.
  private static let rounds =
    getenv("STOAT_MUTATIONS").flatMap { Int(String(cString: $0)) } ?? 20_000

  /// What clients send on a channel.
  private static let methods: [Method] = [
    .channel(.flow(active: true)), .access(.request(realm: "/")), .confirm(.select()), .tx(.select),
    .tx(.commit), .tx(.rollback),
    .exchange(.declare(ExchangeDeclaration(exchange: "x", arguments: ["a": 1, "b": "c"]))),
    .exchange(.delete(exchange: "x")),
    .exchange(.bind(ExchangeBinding(destination: "x", source: "y", routingKey: "k"))),
    .queue(.declare(QueueDeclaration(queue: "q", arguments: ["x-queue-type": "quorum"]))),
    .queue(.declare(QueueDeclaration(queue: "q"))), .queue(.delete(queue: "q")),
    .queue(.bind(QueueBinding(queue: "q", exchange: "x", routingKey: "k"))),
    .queue(.purge(queue: "q")), .basic(.qos(prefetchCount: 10)),
    .basic(.qos(prefetchCount: 10, global: true)), .basic(.get(queue: "q", noAck: false)),
    .basic(.get(queue: "q", noAck: true)), .basic(.ack(deliveryTag: 1, multiple: true)),
    .basic(.ack(deliveryTag: 0, multiple: true)), .basic(.recover(requeue: true)),
    .basic(.nack(deliveryTag: 2, multiple: false, requeue: true)),
    .basic(.reject(deliveryTag: 3, requeue: false)), .basic(.cancel(consumerTag: "c")),
    .basic(.consume(ConsumeRequest(queue: "q", consumerTag: "c"))),
    .basic(.consume(ConsumeRequest(queue: "q", consumerTag: "", noAck: true))),
  ]

  /// What ends a connection or a channel, so that it comes only now and then.
  private static let deadly: [Method] = [
    .channel(.open), .channel(.closeOk), .basic(.getEmpty), .basic(.recover(requeue: false)),
    .channel(.close(CloseNotice(replyCode: 200, replyText: "bye"))),
    .exchange(.delete(exchange: "amq.topic")), .queue(.purge(queue: "none")),
    .connection(.close(CloseNotice(replyCode: 200, replyText: "bye"))),
  ]

  private static func frames() throws -> [[UInt8]] {
    var frames = [[8, 0, 0, 0, 0, 0, 0, 0xCE] as [UInt8]]
    for channel in 1...2 as ClosedRange<UInt16> {
      for method in methods { frames.append(try ServerBench.bytes([method], on: channel)) }
      for count in [0, 1, 100, 5000] {
        var writer = WireWriter()
        var properties = BasicProperties.persistent
        properties.headers = ["a": .array([1, true, .table(["b": .void])])]
        properties.messageID = "id"
        let publish = BasicMethod.publish(exchange: "", routingKey: "q", mandatory: true)
        try writer.content(
          .basic(publish), properties: properties, body: Array(repeating: 0, count: count),
          channel: channel, frameMax: 4096)
        frames += Array(repeating: writer.take(), count: 3)
      }
    }
    return frames
  }

  private static func configuration() -> ServerConfiguration {
    var configuration = ServerConfiguration()
    configuration.maximumWaitingBytes = 100_000
    configuration.maximumUnfinishedBytes = 200_000
    configuration.maximumOutgoingBytes = 100_000
    configuration.maximumConsumers = 20
    configuration.maximumUnacknowledged = 30
    return configuration
  }

  /// One client: which frames it sends, how many of them are damaged, and when the broker answers.
  private struct Client {
    var bench: ServerBench
    var frames: [[UInt8]]
    var damageOdds: Int
    var rest: Int

    init(_ fresh: ServerBench, _ frames: [[UInt8]], _ generator: inout SeededGenerator) {
      bench = fresh
      if generator.index(of: 2) == 0 {
        bench.timing = .late(SeededGenerator(seed: generator.next()))
      }
      bench.isTaking = generator.index(of: 8) > 0
      self.frames = (0...generator.index(of: 30)).map { _ in
        frames[generator.index(of: frames.count)]
      }
      damageOdds = [2, 8, 50][generator.index(of: 3)]
      rest = 200
    }
  }

  @Test func damagedFramesOnOpenChannels() throws {
    let frames = try Self.frames()
    let deadly = try Self.deadly.map { try ServerBench.bytes([$0], on: $0.classID == 10 ? 0 : 1) }
    var fresh = try ServerBench.opened(Self.configuration())
    try fresh.send(.channel(.open), .queue(.declare(QueueDeclaration(queue: "q"))), on: 2)
    _ = try fresh.frames()
    var generator = SeededGenerator(seed: 0xBAD)
    var codes: [UInt16: Int] = [:]
    var damaged = 0
    while damaged < Self.rounds {
      var client = Client(fresh, frames, &generator)
      while client.rest > 0, !client.bench.server.isClosed {
        client.rest -= 1
        let source = generator.index(of: 60) == 0 ? deadly : client.frames
        var frame = source[generator.index(of: source.count)]
        if generator.index(of: client.damageOdds) == 0 {
          Self.damage(&frame, &generator)
          damaged += 1
        }
        client.bench.feed(frame)
        client.bench.server.expectRightCounts()
        // What follows the end of a connection is ignored; a few frames show it.
        if try count(&client.bench, &codes) { client.rest = min(client.rest, 3) }
      }
      client.bench.disconnect()
      #expect(client.bench.broker.closings == 1)
      #expect(client.bench.broker.heldCount == 0)
    }
    for code in [403, 404, 406, 501, 502, 503, 504, 505, 506, 530, 540] as [UInt16] {
      #expect(codes[code, default: 0] > 0, "\(code) never came")
    }
    #expect(codes[541] == nil)
  }

  /// Counts the codes of all closes; gives back whether the broker has closed the connection.
  private func count(_ bench: inout ServerBench, _ codes: inout [UInt16: Int]) throws -> Bool {
    var isEnded = false
    for method in try bench.methods() {
      switch method {
      case .connection(.close(let notice)):
        codes[notice.replyCode, default: 0] += 1
        #expect(Refusal(notice.replyCode, "").endsConnection)
        isEnded = true
      case .channel(.close(let notice)):
        codes[notice.replyCode, default: 0] += 1
        #expect(!Refusal(notice.replyCode, "").endsConnection)
      default: break
      }
    }
    return isEnded
  }

  @Test func damagedHandshakes() throws {
    let greeting = ClientGreeting(
      clientProperties: ["capabilities": .table(["authentication_failure_close": true])],
      mechanism: "PLAIN", response: "\0guest\0guest")
    let handshake =
      [ProtocolHeader.bytes]
      + [
        try ServerBench.bytes([.connection(.startOk(greeting))], on: 0),
        try ServerBench.bytes([.connection(.tuneOk(ConnectionLimits()))], on: 0),
        try ServerBench.bytes([.connection(.open(virtualHost: "/"))], on: 0),
        try ServerBench.bytes([.channel(.open)]),
      ]
    var generator = SeededGenerator(seed: 0xBAD2)
    var opened = 0
    for _ in 0..<Self.rounds {
      var bench = ServerBench()
      for piece in handshake {
        var piece = piece
        if generator.index(of: 6) == 0 { Self.damage(&piece, &generator) }
        bench.feed(piece)
      }
      if bench.requests.contains(where: { $0.channel.number == 1 }) { opened += 1 }
      bench.wait(.seconds(10))
      bench.wait(.seconds(10))
      bench.disconnect()
      #expect(bench.closes <= 1)
      #expect(bench.broker.closings == 1)
    }
    #expect(opened > Self.rounds / 4 && opened < Self.rounds * 17 / 20)
  }

  /// Flips, overwrites, inserts, removes, doubles or cuts.
  private static func damage(_ bytes: inout [UInt8], _ generator: inout SeededGenerator) {
    for _ in 0...generator.index(of: 2) where !bytes.isEmpty {
      let place = generator.index(of: bytes.count)
      let octet = UInt8(truncatingIfNeeded: generator.next())
      switch generator.index(of: 7) {
      case 0: bytes[place] ^= 1 << (octet & 7)
      case 1: bytes[place] = octet
      case 2: bytes.insert(octet, at: place)
      case 3: bytes.remove(at: place)
      case 4: bytes += bytes.prefix(4096)
      case 5: bytes = Array(bytes.prefix(place))
      default: if bytes.count > 12 { bytes[3 + generator.index(of: 8)] = octet & 3 }
      }
    }
  }
}

extension ServerConnection {
  /// The counts that bound what a client can make the broker keep are those of its channels.
  fileprivate func expectRightCounts() {
    var (waiting, unfinished, unacknowledged, consumers, unconfirmed) = (0, 0, 0, 0, 0)
    for channel in channels {
      waiting += channel.waiting.reduce(channel.question?.weight ?? 0) { $0 + $1.weight }
      unfinished += channel.unfinished + (channel.transaction?.bytes ?? 0)
      unacknowledged += channel.unacknowledged.count + (channel.transaction?.taken.count ?? 0)
      consumers += channel.consumers.count
      unconfirmed += channel.confirms?.openCount ?? 0
    }
    #expect(context.waiting == waiting)
    #expect(context.unfinished == unfinished)
    #expect(context.unacknowledged == unacknowledged)
    #expect(context.consumers == consumers)
    #expect(context.unconfirmed == unconfirmed)
    #expect(unfinished <= configuration.maximumUnfinishedBytes)
    #expect(consumers <= configuration.maximumConsumers)
  }
}

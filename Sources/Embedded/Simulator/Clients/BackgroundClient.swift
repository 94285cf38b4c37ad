import AMQP
import Environment
import Operations

/// A client that is not in the history. During the load it sends `ScratchOperations` to random
/// nodes; the invariants judge what the nodes make of them.
///
/// It writes frames itself, because the session machine has no transactions.
final class BackgroundClient {
  private static let stream: UInt64 = 0x7363_7261
  private static let frameMax = 131_072
  private static let replyTimeout = Duration.seconds(5)

  private let cluster: SimulatedCluster
  private let interval: Duration
  private var operations: ScratchOperations
  private var connection: SimulatedConnection?
  private var decoder = FrameDecoder(frameMax: BackgroundClient.frameMax)
  /// When the request that awaits its reply was sent; nil if none does.
  private var waitingSince: Instant?
  private var published = 0

  init(of cluster: SimulatedCluster, interval: Duration) {
    self.cluster = cluster
    self.interval = interval
    operations = ScratchOperations(
      generator: SeededGenerator(seed: cluster.settings.seed, stream: Self.stream))
  }

  /// Acts now and after every interval, until the load ends.
  func run() {
    guard cluster.isUnderLoad else { return disconnect() }
    let now = cluster.executor.now
    if connection == nil {
      connect()
    } else if let waitingSince {
      if now - waitingSince > Self.replyTimeout { disconnect() }
    } else if operations.generator.draw(below: 32) == 0 {
      disconnect()
    } else {
      send(operations.next(), on: 1)
    }
    cluster.executor.schedule(at: now + interval) { [self] in run() }
  }

  private func connect() {
    let node = cluster.ids[operations.generator.index(of: cluster.ids.count)]
    let opened = SimulatedConnection(node: node) { [weak self] news in self?.receive(news) }
    connection = opened
    decoder = FrameDecoder(frameMax: Self.frameMax)
    waitingSince = cluster.executor.now
    cluster.connect(opened)
  }

  private func disconnect() {
    guard let current = connection else { return }
    connection = nil
    current.forgetClient()
    cluster.disconnect(current)
  }

  private func receive(_ news: SimulatedConnection.ClientNews) {
    switch news {
    case .connected: if let connection { cluster.send(ProtocolHeader.bytes, from: connection) }
    case .refused, .ended: disconnect()
    case .bytes(let bytes):
      decoder.append(bytes)
      do throws(WireError) {
        while connection != nil, let frame = try decoder.next() {
          if case .method(_, let method) = frame { receive(method) }
        }
      } catch {
        cluster.violate("the background client received an invalid frame: \(error)")
        disconnect()
      }
    }
  }

  private func receive(_ method: Method) {
    switch method {
    case .connection(.start):
      let login = LongString("\0guest\0guest")
      let greeting = ClientGreeting(clientProperties: [:], mechanism: "PLAIN", response: login)
      send([.connection(.startOk(greeting))], on: 0)
    case .connection(.tune(let offered)):
      let limits = ConnectionLimits(
        channelMax: 1, frameMax: min(offered.frameMax, UInt32(Self.frameMax)), heartbeat: 0)
      send([.connection(.tuneOk(limits)), .connection(.open(virtualHost: "/"))], on: 0)
    case .connection(.openOk): send([.channel(.open)], on: 1)
    case .connection(.close): disconnect()
    case .channel(.close): send([.channel(.closeOk), .channel(.open)], on: 1)
    case .channel(.openOk): send(operations.beginChannel(), on: 1)
    case .basic(.deliver(let delivery)): operations.noteDelivery(delivery.deliveryTag)
    case .basic(.getOk(let fetched)):
      operations.noteDelivery(fetched.deliveryTag)
      waitingSince = nil
    case .basic(.ack), .basic(.nack), .basic(.cancel), .connection: break
    default: waitingSince = nil
    }
  }

  private func send(_ methods: [Method], on channel: UInt16) {
    guard let connection else { return }
    var writer = WireWriter()
    do throws(WireError) {
      for method in methods {
        guard case .basic(.publish) = method else {
          try writer.method(method, channel: channel, frameMax: Self.frameMax)
          continue
        }
        published += 1
        try writer.content(
          method, properties: .persistent, body: Array("scratch message \(published)".utf8),
          channel: channel, frameMax: Self.frameMax)
      }
    } catch {
      preconditionFailure("the background client cannot encode its request: \(error)")
    }
    waitingSince = cluster.executor.now
    cluster.send(writer.take(), from: connection)
  }
}

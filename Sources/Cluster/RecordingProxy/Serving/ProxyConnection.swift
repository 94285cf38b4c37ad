import Environment
import Harness
import Locks
import NIOCore
import NIOPosix
import Operations
import SystemControl

/// Joins a program's connection to a node. It is the handler of both sockets, on one event loop,
/// and reads from each only while the other can take more.
final class ProxyConnection: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  /// How long a node may take to greet before the next one is tried. A relay accepts connections
  /// even for a node that is down.
  private static let greetingTimeout = TimeAmount.seconds(2)

  private let proxy: ProxyServer
  private let program: Int
  private let client: any Channel
  private var broker: (any Channel)?
  /// The node that is being tried, and then the others.
  private var candidates: ArraySlice<NodeID>
  private var tap: ConnectionTap
  /// What the client has sent before any node has answered; nil afterwards.
  private var opening: [UInt8]? = []

  init(_ client: any Channel, of program: Int, to nodes: [NodeID], in proxy: ProxyServer) {
    (self.client, self.program, self.proxy, candidates) = (client, program, proxy, nodes[...])
    tap = ConnectionTap(program: program, node: nodes[0])
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data).withUnsafeReadableBytes { [UInt8]($0) }
    let isFromClient = context.channel === client
    if isFromClient, let earlier = opening {
      opening = earlier + bytes
      setReading(client, earlier.count + bytes.count < 8)
      if earlier.isEmpty {
        let isRefused = proxy.record { $0.points.refusesAttempt(of: program, at: $0.now) }
        return isRefused ? client.close(promise: nil) : connect()
      }
      if broker == nil { return }
    }
    if !isFromClient, opening.take() != nil { setReading(client, true) }
    forward(bytes, isFromClient: isFromClient)
  }

  private func forward(_ bytes: [UInt8], isFromClient: Bool) {
    guard let peer = isFromClient ? broker : client, peer.isActive else { return }
    let output = proxy.recordWithoutFlush { tap.pass(bytes, isFromClient: isFromClient, &$0) }
    if tap.isRefused { return client.close(promise: nil) }
    let point = tap.filter.fired.take()
    if point == .killAfterAck { proxy.freeze.withLock { $0 }?(program) }
    // The peer need not wait for the history.
    peer.writeAndFlush(peer.allocator.buffer(bytes: output), promise: nil)
    if tap.filter.hasPendingNack {
      let nack = proxy.recordWithoutFlush { tap.takeNack(&$0) }
      client.writeAndFlush(client.allocator.buffer(bytes: nack), promise: nil)
    }
    if let point { follow(point) }
    proxy.flush()
  }

  /// What a protocol point does after its frame.
  private func follow(_ point: ProtocolPoint) {
    let (proxy, program, broker) = (proxy, program, broker)
    switch point {
    case .nackPublish: break
    case .killAfterDelivery:
      let handling = proxy.recordWithoutFlush { $0.programs[program].handling.lastWait }
      client.eventLoop.scheduleTask(in: TimeAmount(min(handling / 3, PointDriver.silence / 2))) {
        proxy.freeze.withLock { $0 }?(program)
      }
    default:
      // A kill closes the connection sooner.
      let silence = point.kills ? .seconds(5) : PointDriver.silence
      client.eventLoop.scheduleTask(in: TimeAmount(silence)) { broker?.close(promise: nil) }
    }
  }

  private func connect() {
    guard let node = candidates.first, client.isActive else { return client.close(promise: nil) }
    let bound = NIOLoopBound(self, eventLoop: client.eventLoop)
    let endpoint = proxy.endpoint(node)
    proxy.recordWithoutFlush { $0.reach.connect(program, to: node) }
    ClientBootstrap(group: client.eventLoop).channelOption(.tcpOption(.tcp_nodelay), value: 1)
      .connect(host: endpoint.host, port: endpoint.port).whenComplete {
        bound.value.adopt(try? $0.get(), at: node)
      }
  }

  private func adopt(_ channel: (any Channel)?, at node: NodeID) {
    candidates.removeFirst()
    guard let channel, channel.isActive, client.isActive,
      (try? channel.pipeline.syncOperations.addHandler(self)) != nil
    else {
      channel?.close(promise: nil)
      return connect()
    }
    proxy.track(channel)
    (broker, tap) = (channel, ConnectionTap(program: program, node: node))
    forward(opening ?? [], isFromClient: true)
    guard !candidates.isEmpty else { return }
    let bound = NIOLoopBound(self, eventLoop: client.eventLoop)
    client.eventLoop.scheduleTask(in: Self.greetingTimeout) {
      if bound.value.opening != nil { channel.close(promise: nil) }
    }
  }

  func channelWritabilityChanged(context: ChannelHandlerContext) {
    if let peer = context.channel === client ? broker : client {
      setReading(peer, context.channel.isWritable)
    }
  }

  private func setReading(_ channel: any Channel, _ isReading: Bool) {
    try? channel.syncOptions?.setOption(.autoRead, value: isReading)
  }

  func channelInactive(context: ChannelHandlerContext) {
    let isClient = context.channel === client
    if !isClient, opening != nil {
      broker = nil
      return connect()
    }
    proxy.record { tap.close(byClient: isClient, &$0) }
    guard let peer = isClient ? broker : client else { return }
    // What is still buffered has been recorded as sent.
    setReading(peer, true)
    peer.writeAndFlush(ByteBuffer()).whenComplete { _ in peer.close(promise: nil) }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }
}

import AMQP
import Harness
import NIOCore
import SystemControl

/// Consumes and acks all that the programs left in their queues, with a channel per queue. It keeps
/// no body, and closes its connection on any error so that the pool starts another.
final class DrainClient: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  private let queues: [QueueDeclaration]
  private let credentials: Credentials
  private var splitter = FrameSplitter()
  private var output = WireWriter()
  private var deliveries: [UInt16: (tag: UInt64, remaining: UInt64)] = [:]
  private var hasFailed = false

  /// Each queue is declared first, so that one that went with its node can be confirmed empty.
  init(_ queues: [QueueDeclaration], credentials: Credentials) {
    (self.queues, self.credentials) = (queues, credentials)
  }

  func channelActive(context: ChannelHandlerContext) {
    context.channel.writeAndFlush(ByteBuffer(bytes: ProtocolHeader.bytes), promise: nil)
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let (bytes, hadFailed) = (
      unwrapInboundIn(data).withUnsafeReadableBytes { [UInt8]($0) }, hasFailed
    )
    if (try? splitter.split(bytes, each: take)) == nil { return context.close(promise: nil) }
    let channel = context.channel
    channel.writeAndFlush(ByteBuffer(bytes: output.take()), promise: nil)
    // The other queues keep draining meanwhile.
    if hasFailed, !hadFailed {
      channel.eventLoop.scheduleTask(in: .seconds(2)) { channel.close(promise: nil) }
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  private func send(_ method: Method, on channel: UInt16 = 0) {
    if (try? output.method(method, channel: channel, frameMax: 131_072)) == nil { hasFailed = true }
  }

  private func take(_ bytes: [UInt8], _ frame: FrameSplitter.Slice) {
    let channel = frame.channel
    var reader = WireReader(bytes, in: frame.payload)
    if frame.type == FrameType.method { return take(try? Method(from: &reader), on: channel) }
    guard var delivery = deliveries.removeValue(forKey: channel) else { return }
    let size = frame.type == FrameType.header ? try? RawContentHeader(bytes, frame).bodySize : nil
    delivery.remaining =
      size ?? delivery.remaining - min(delivery.remaining, UInt64(frame.payload.count))
    if delivery.remaining > 0 {
      deliveries[channel] = delivery
    } else {
      send(.basic(.ack(deliveryTag: delivery.tag, multiple: false)), on: channel)
    }
  }

  private func take(_ method: Method?, on channel: UInt16) {
    let queue = queues.dropFirst(max(0, Int(channel) - 1)).first
    switch (method, queue) {
    case (.connection(.start), _), (.connection(.tune), _):
      for answer in credentials.answers(to: method) { send(answer) }
    case (.connection(.openOk), _):
      for index in queues.indices { send(.channel(.open), on: UInt16(index + 1)) }
    case (.channel(.openOk), var queue?):
      queue.noWait = false
      send(.queue(.declare(queue)), on: channel)
    case (.queue(.declareOk), _): send(.basic(.qos(prefetchCount: 500)), on: channel)
    case (.basic(.qosOk), let queue?):
      send(
        .basic(.consume(ConsumeRequest(queue: queue.queue, consumerTag: "stoat.drain"))),
        on: channel)
    case (.basic(.deliver(let delivery)), _): deliveries[channel] = (delivery.deliveryTag, .max)
    case (.channel(.close), _), (.connection(.close), _), (.basic(.cancel), _): hasFailed = true
    default: break
    }
  }
}

extension Credentials {
  /// What Stoat's own clients send in the handshake, up to `connection.open`.
  func answers(to method: Method?) -> [Method] {
    switch method {
    case .connection(.start):
      let greeting = ClientGreeting(
        clientProperties: ["capabilities": .table(["consumer_cancel_notify": true])],
        mechanism: "PLAIN", response: LongString("\0\(user)\0\(password)"))
      return [.connection(.startOk(greeting))]
    case .connection(.tune(var limits)):
      limits.heartbeat = 0
      limits.frameMax = limits.frameMax == 0 ? 131_072 : min(limits.frameMax, 131_072)
      return [.connection(.tuneOk(limits)), .connection(.open(virtualHost: virtualHost))]
    default: return []
    }
  }
}

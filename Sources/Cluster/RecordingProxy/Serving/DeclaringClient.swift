package import AMQP
package import CanonicalJSON
import Environment
import Harness
import NIOCore
import SystemControl

/// Declares the exchanges, queues and bindings of one virtual host. It does so through the proxy,
/// which thereby learns them and gives the queues the tested type.
final class DeclaringClient: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer

  /// How long the broker may take for one declaration.
  private static let timeout = TimeAmount.seconds(60)

  private let credentials: Credentials
  private let done: EventLoopPromise<Void>
  /// The first has been sent, once the channel is open.
  private var requests: ArraySlice<(subject: String, method: Method)>
  private var splitter = FrameSplitter()
  private var output = WireWriter()
  private var timer: Scheduled<Void>?

  init(
    _ host: ApplicationDefinitions.VirtualHost, credentials: Credentials,
    done: EventLoopPromise<Void>
  ) {
    self.credentials = credentials
    self.done = done
    requests = ([("a channel", .channel(.open))] + host.declarations)[...]
  }

  func channelActive(context: ChannelHandlerContext) {
    context.channel.writeAndFlush(ByteBuffer(bytes: ProtocolHeader.bytes), promise: nil)
    restartTimer(of: context.channel)
  }

  private func restartTimer(of channel: any Channel) {
    timer?.cancel()
    timer = channel.eventLoop.scheduleTask(in: Self.timeout) { channel.close(promise: nil) }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let bytes = unwrapInboundIn(data).withUnsafeReadableBytes { [UInt8]($0) }
    restartTimer(of: context.channel)
    let isValid = (try? splitter.split(bytes, each: take)) != nil
    context.channel.writeAndFlush(ByteBuffer(bytes: output.take()), promise: nil)
    if !isValid || requests.isEmpty { context.close(promise: nil) }
  }

  func channelInactive(context: ChannelHandlerContext) {
    timer?.cancel()
    fail(.failed, "the broker did not answer")
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { context.close(promise: nil) }

  private func fail(_ kind: SystemFailure.Kind, _ reason: String) {
    guard let subject = requests.first?.subject else { return }
    requests = []
    done.fail(SystemFailure(kind, "cannot create \(subject) of the definitions: \(reason)"))
  }

  private func send(_ method: Method, on channel: UInt16) {
    if (try? output.method(method, channel: channel, frameMax: 131_072)) == nil {
      fail(.rejected, "a name or argument is too long")
    }
  }

  private func take(_ bytes: [UInt8], _ frame: FrameSplitter.Slice) {
    guard frame.type == FrameType.method, !requests.isEmpty else { return }
    var reader = WireReader(bytes, in: frame.payload)
    switch try? Method(from: &reader) {
    case .channel(.close(let notice)), .connection(.close(let notice)):
      fail(.rejected, "\(notice.replyCode) \(notice.replyText)")
    case .connection(.openOk): send(.channel(.open), on: 1)
    case .channel, .queue, .exchange:
      requests.removeFirst()
      if let next = requests.first { send(next.method, on: 1) } else { done.succeed() }
    case let method: for answer in credentials.answers(to: method) { send(answer, on: 0) }
    }
  }
}

extension ApplicationDefinitions.VirtualHost {
  var declarations: [(subject: String, method: Method)] {
    var all: [(subject: String, method: Method)] = []
    for exchange in exchanges {
      let declaration = ExchangeDeclaration(
        exchange: exchange.name, type: exchange.type, durable: exchange.isDurable,
        autoDelete: exchange.autoDeletes, isInternal: exchange.isInternal,
        arguments: FieldTable(exchange.arguments))
      all.append(("the exchange \(exchange.name)", .exchange(.declare(declaration))))
    }
    for queue in queues {
      let declaration = QueueDeclaration(
        queue: queue.name, durable: true, arguments: FieldTable(queue.arguments.json))
      all.append(("the queue \(queue.name)", .queue(.declare(declaration))))
    }
    for binding in bindings {
      let (source, target) = (binding.source, binding.destination)
      let arguments = FieldTable(binding.arguments)
      let toExchange = ExchangeBinding(
        destination: target, source: source, routingKey: binding.key, arguments: arguments)
      let toQueue = QueueBinding(
        queue: target, exchange: source, routingKey: binding.key, arguments: arguments)
      all.append(
        (
          "the binding from \(source) to \(target)",
          binding.leadsToExchange ? .exchange(.bind(toExchange)) : .queue(.bind(toQueue))
        ))
    }
    return all
  }
}

extension FieldTable {
  /// The members of a JSON object.
  package init(_ json: JSONValue) {
    func value(_ json: JSONValue) -> FieldValue {
      switch json {
      case .null: .void
      case .bool(let flag): .boolean(flag)
      case .integer(let number): .int64(number)
      case .string(let text): .longString(LongString(text))
      case .array(let elements): .array(elements.map(value))
      case .object(let members): .table(FieldTable(members.map { Entry($0.name, value($0.value)) }))
      }
    }
    if case .table(let table) = value(json) { self = table } else { self = [:] }
  }
}

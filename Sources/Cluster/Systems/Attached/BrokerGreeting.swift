import AMQP
package import Environment
import Features
import Hosts
import Operations
import Relays
import Sockets
package import Harness

/// What a running broker says about itself before anybody has logged in.
package struct BrokerGreeting: Hashable, Sendable {
  /// E.g. `RabbitMQ`.
  package var product: String
  /// E.g. `3.13.7`.
  package var version: String

  private static let timeout = Duration.seconds(10)
  private static let mostBytes = 1 << 16

  /// Connects from `host` to a broker and reads its first frame.
  static func ask(
    _ broker: TCPEndpoint, from host: any Host
  ) async throws(SystemFailure) -> BrokerGreeting {
    let why: String
    do throws(SystemFailure) {
      // Beside its content a frame has its type, its channel, the length and an octet at the end.
      let frame = try await host.exchange(
        ProtocolHeader.bytes, with: .tcp(broker.host, port: Int(broker.port)),
        until: .length(at: 3, more: 8), timeout: timeout)
      if let greeting = read(frame) { return greeting }
      why = "the response is not an AMQP handshake"
    } catch {
      why = error.description
    }
    throw SystemFailure(
      .unavailable, "no broker that speaks AMQP 0-9-1 answers at \(broker): \(why)")
  }

  /// The product name under which results record the embedded broker.
  package static let embeddedProduct = "stoat-node"

  /// The greeting in the first bytes of a connection; nil if they do not hold a whole one.
  static func read(_ bytes: [UInt8]) -> BrokerGreeting? {
    var decoder = FrameDecoder(frameMax: mostBytes)
    decoder.append(bytes)
    guard let frame = try? decoder.next(),
      case .method(_, .connection(.start(let greeting))) = frame
    else { return nil }
    let properties = greeting.serverProperties
    // Ours behaves like RabbitMQ for its clients, and does not hide who it is.
    if properties["platform"]?.text == "Stoat" {
      return BrokerGreeting(product: embeddedProduct, version: "")
    }
    return BrokerGreeting(
      product: properties["product"]?.text ?? "unknown",
      version: properties["version"]?.text ?? "unknown")
  }

  /// Whether classic queues can be mirrored: RabbitMQ up to 3.13.
  package var hasMirroredQueues: Bool {
    product == "RabbitMQ" && BrokerRelease(version)?.has(.mirroredQueues) == true
  }

  /// Whether a plan can be run on this broker; throws the reason why not.
  package func check(_ queues: [QueuePlan]) throws(SystemFailure) {
    guard !hasMirroredQueues, queues.contains(where: { $0.kind == .mirrored }) else { return }
    throw SystemFailure(
      .unavailable,
      "\(product) \(version) has no mirrored queues; leave them out: --queue-types classic,quorum")
  }
}

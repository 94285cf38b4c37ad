/// Names the protocol of a connection that does not begin with the header of AMQP 0-9-1.
enum ForeignProtocol {
  private static let openings: [(name: String, bytes: [UInt8])] = [
    ("TLS", [0x16]), ("MQTT", [0x10]), ("the stream protocol", [0, 0]),
    ("AMQP 1.0", Array("AMQP".utf8) + [0, 1]), ("AMQP 1.0", Array("AMQP".utf8) + [2]),
    ("AMQP 1.0", Array("AMQP".utf8) + [3]), ("an earlier version of AMQP", Array("AMQP".utf8)),
    ("STOMP", Array("CONNECT".utf8)), ("STOMP", Array("STOMP".utf8)),
    ("HTTP", Array("GET ".utf8)), ("HTTP", Array("POST ".utf8)), ("HTTP", Array("PUT ".utf8)),
  ]

  static func name(ofOpening bytes: [UInt8]) -> String {
    openings.first { bytes.starts(with: $0.bytes) }?.name ?? "an unknown protocol"
  }
}

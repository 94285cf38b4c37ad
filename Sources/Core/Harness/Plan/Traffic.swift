package import CanonicalJSON

/// How the clients of any workload differ from its own choices. What is nil or false is unchanged.
package struct Traffic: Hashable, Sendable {
  /// The publishers per queue, spread over the nodes in turn.
  package var producers: Int?
  /// The consumers per queue, spread over the nodes in turn.
  package var consumers: Int?
  /// Whether a publisher sends a message again when its publish ends without a confirm.
  package var resendsUnconfirmed = false
  /// Whether the broker acknowledges each message as it sends it (`no-ack`).
  package var acknowledgesAutomatically = false
  /// Whether messages are published with delivery mode 1.
  package var isTransient = false

  /// The most publishers, and the most consumers, of a queue.
  package static let maximumClients = 288
  /// The sizes of message bodies. The largest is RabbitMQ 4's default `max_message_size`.
  package static let messageSizes: ClosedRange<Int64> = 24...16_777_216
  /// The prefetch counts; 0 is unlimited.
  package static let prefetches: ClosedRange<Int64> = 0...10_000

  package init() {}

  package var json: JSONValue {
    [
      "producers": producers.map { .integer(Int64($0)) } ?? .null,
      "consumers": consumers.map { .integer(Int64($0)) } ?? .null,
      "resend": .bool(resendsUnconfirmed), "auto_ack": .bool(acknowledgesAutomatically),
      "transient": .bool(isTransient),
    ]
  }

  package init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "producers", "consumers", "resend", "auto_ack", "transient",
    ])
    producers = try reader.optional("producers")?.integer(in: 0...Self.maximumClients)
    consumers = try reader.optional("consumers")?.integer(in: 0...Self.maximumClients)
    resendsUnconfirmed = try reader.bool("resend")
    acknowledgesAutomatically = try reader.bool("auto_ack")
    isTransient = try reader.bool("transient")
  }
}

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
    producers = try reader.optional("producers")?.integer(in: 0...288)
    consumers = try reader.optional("consumers")?.integer(in: 0...288)
    resendsUnconfirmed = try reader.bool("resend")
    acknowledgesAutomatically = try reader.bool("auto_ack")
    isTransient = try reader.bool("transient")
  }
}

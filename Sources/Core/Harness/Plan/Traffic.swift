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
  /// When publishers exceed their own pace; nil for never.
  package var bursts: Bursts?

  /// The most publishers, and the most consumers, of a queue.
  package static let maximumClients = 288
  /// The sizes of message bodies. The largest is RabbitMQ 4's default `max_message_size`.
  package static let messageSizes: ClosedRange<Int64> = 24...16_777_216
  /// The prefetch counts; 0 is unlimited.
  package static let prefetches: ClosedRange<Int64> = 0...10_000

  package init() {}

  package var json: JSONValue {
    var members: [JSONMember] = [
      JSONMember("producers", producers.map { JSONValue.integer(Int64($0)) } ?? .null),
      JSONMember("consumers", consumers.map { JSONValue.integer(Int64($0)) } ?? .null),
      JSONMember("resend", .bool(resendsUnconfirmed)),
      JSONMember("auto_ack", .bool(acknowledgesAutomatically)),
      JSONMember("transient", .bool(isTransient)),
    ]
    if let bursts { members.append(JSONMember("bursts", bursts.json)) }
    return .object(members)
  }

  package init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "producers", "consumers", "resend", "auto_ack", "transient", "bursts",
    ])
    producers = try reader.optional("producers")?.integer(in: 0...Self.maximumClients)
    consumers = try reader.optional("consumers")?.integer(in: 0...Self.maximumClients)
    resendsUnconfirmed = try reader.bool("resend")
    acknowledgesAutomatically = try reader.bool("auto_ack")
    isTransient = try reader.bool("transient")
    if let given = try reader.optional("bursts") { bursts = try Bursts(given) }
  }
}

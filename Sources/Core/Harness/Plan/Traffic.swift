package import CanonicalJSON

/// How the clients of any workload differ from its own choices. What is nil or false is unchanged.
package struct Traffic: Hashable, Sendable, JSONRecord {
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
  /// Whether a client reconnects to the next node instead of its own.
  package var failsOver = false
  /// Whether a consumer that the broker cancels keeps its channel and idles until the drain.
  package var staysCancelled = false
  /// When publishers exceed their own pace; nil for never.
  package var bursts: Bursts?

  /// The most publishers, and the most consumers, of a queue.
  package static let maximumClients = 288
  /// The sizes of message bodies. The largest is RabbitMQ 4's default `max_message_size`.
  package static let messageSizes: ClosedRange<Int64> = 24...16_777_216
  /// The prefetch counts; 0 is unlimited.
  package static let prefetches: ClosedRange<Int64> = 0...10_000

  package init() {}

  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    let clients = JSONCodec<Int?>.optional(.integer(in: 0...maximumClients))
    var traffic = Traffic()
    traffic.producers = try field("producers", \.producers, clients)
    traffic.consumers = try field("consumers", \.consumers, clients)
    traffic.resendsUnconfirmed = try field("resend", \.resendsUnconfirmed, .bool)
    traffic.acknowledgesAutomatically = try field("auto_ack", \.acknowledgesAutomatically, .bool)
    traffic.isTransient = try field("transient", \.isTransient, .bool)
    traffic.bursts = try field("bursts", \.bursts, .optional(Bursts.codec), omitting: nil)
    traffic.failsOver = try field("failover", \.failsOver, .bool, omitting: false)
    traffic.staysCancelled = try field("stay_connected", \.staysCancelled, .bool, omitting: false)
    return traffic
  }
}

package import Environment
package import Operations

/// How one message was published: an entry of apps/publishes.bin, whose version is the record's.
///
/// An entry consists of little-endian words. Version 1 has three: the ID, the body's digest, and
/// the TTL above eight bits of flags. Version 2 adds five: the other three digests, the route above
/// eight bits for the program, and the time. A byte with a length and the label follow.
package struct PublishFacts: Hashable, Sendable {
  /// Why a message reached no queue, and so has no ID.
  package enum Unrouted: UInt8, Sendable {
    /// The broker dropped it silently.
    case dropped = 1
    /// It was mandatory, so the broker returned it.
    case returned = 2
    /// Its exchange does not exist, so the broker closed the channel.
    case refused = 3
  }

  package static let path = "apps/publishes.bin"
  /// The `route` of a message whose queue has no dead-letter exchange.
  package static let noRoute = UInt32.max
  /// The `route` of a message whose dead letters Stoat cannot route.
  package static let unknownRoute = UInt32.max - 1

  package var message = MessageID.foreign
  /// The digests have a key that is not stored, so that nothing can be guessed from them. That of a
  /// missing property is 0.
  package var bodyDigest: UInt64 = 0
  package var messageIDDigest: UInt64 = 0
  package var correlationDigest: UInt64 = 0
  /// Of the exchange, all properties and the body.
  package var contentDigest: UInt64 = 0
  /// Where the label is in the file; 0 if the message has none.
  private(set) var labelOffset = 0
  /// The message's own TTL in milliseconds.
  package var expiration = UInt32.max
  /// An index of `ApplicationRecord.routes`.
  package var route = Self.noRoute
  package var program: UInt8 = 0
  /// Whether the channel used confirms or transactions.
  package var awaitsConfirm = false
  /// Whether the message or its queue does not survive a restart.
  package var isTransient = false
  package var passedTransientExchange = false
  package var isMandatory = false
  /// Whether it went through the default exchange. Only version 4 has this.
  package var isByName = false
  package var unrouted: Unrouted?

  package init() {}

  /// Calls `take` for each complete entry, and returns how many bytes those have. `offset` is the
  /// position of `bytes` in the file.
  static func read(
    _ bytes: [UInt8], at offset: Int, version: Int64, _ take: (PublishFacts, Instant) -> Void
  ) -> Int {
    var start = 0
    func word(_ index: Int) -> UInt64 {
      bytes.withUnsafeBytes {
        UInt64(littleEndian: $0.loadUnaligned(fromByteOffset: start + 8 * index, as: UInt64.self))
      }
    }
    let fixed = version == 1 ? 24 : 65
    while start + fixed <= bytes.count {
      let labelLength = version == 1 ? 0 : Int(bytes[start + fixed - 1])
      guard start + fixed + labelLength <= bytes.count else { break }
      var facts = PublishFacts()
      let flags = word(2)
      facts.message = MessageID(rawValue: word(0))
      facts.bodyDigest = word(1)
      facts.expiration = UInt32(clamping: flags >> 8)
      facts.awaitsConfirm = flags & 1 != 0
      facts.isTransient = flags & 2 != 0
      facts.passedTransientExchange = flags & 4 != 0
      var time = Instant.zero
      if version > 1 {
        facts.unrouted = Unrouted(rawValue: UInt8(flags >> 3 & 3))
        facts.isMandatory = flags & 32 != 0
        facts.isByName = flags & 64 != 0
        facts.messageIDDigest = word(3)
        facts.correlationDigest = word(4)
        facts.contentDigest = word(5)
        facts.route = UInt32(clamping: word(6) >> 8)
        facts.program = UInt8(word(6) & 0xff)
        time = Instant(nanoseconds: Int64(clamping: word(7)))
        if labelLength > 0 { facts.labelOffset = offset + start + fixed - 1 }
      }
      take(facts, time)
      start += fixed + labelLength
    }
    return start
  }

  /// `label` is the `message_id`, or else the `correlation_id`.
  package func append(at time: Instant, label: [UInt8], to bytes: inout [UInt8]) {
    func append(_ word: UInt64) {
      withUnsafeBytes(of: word.littleEndian) { bytes.append(contentsOf: $0) }
    }
    let flags: UInt64 =
      (awaitsConfirm ? 1 : 0) | (isTransient ? 2 : 0) | (passedTransientExchange ? 4 : 0)
      | (isMandatory ? 32 : 0) | (isByName ? 64 : 0)
    append(message.rawValue)
    append(bodyDigest)
    append(UInt64(expiration) << 8 | UInt64(unrouted?.rawValue ?? 0) << 3 | flags)
    append(messageIDDigest)
    append(correlationDigest)
    append(contentDigest)
    append(UInt64(route) << 8 | UInt64(program))
    append(UInt64(time.nanoseconds))
    bytes.append(UInt8(label.count))
    bytes += label
  }
}

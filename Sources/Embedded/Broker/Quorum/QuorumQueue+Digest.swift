import DequeModule
import Environment

/// A hash of many words, to see whether two replicas differ; nothing about it is secret.
struct ContentDigest {
  private(set) var value: UInt64 = 0

  mutating func add(_ word: UInt64) {
    value = (value ^ word) &* 0x9E37_79B9_7F4A_7C15
    value ^= value >> 32
  }

  mutating func add(_ number: some BinaryInteger) {
    add(UInt64(truncatingIfNeeded: number))
  }

  mutating func add(_ bytes: [UInt8]) {
    add(bytes.count)
    bytes.withUnsafeBytes { bytes in
      var offset = 0
      while offset + 8 <= bytes.count {
        add(UInt64(littleEndian: bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self)))
        offset += 8
      }
      while offset < bytes.count {
        add(bytes[offset])
        offset += 1
      }
    }
  }

  mutating func add(_ message: QueuedMessage) {
    add(message.number)
    add(message.expiry.nanoseconds)
    add(UInt64(message.returns) << 8 | UInt64(message.dropReason?.rawValue ?? 0xFF))
    add(message.payload)
  }

  mutating func add(_ id: ConsumerID) {
    add(id.session.number)
    add(UInt64(id.session.node) << 32 | UInt64(id.number))
  }

  mutating func add(_ held: HeldMessages) {
    add(held.nextNumber)
    add(held.count)
    for delivery in held.deliveries() {
      add(delivery.number)
      add(delivery.message)
    }
  }
}

extension QuorumQueue {
  /// The same for all replicas that have applied the same log, and else most likely not.
  ///
  /// It goes through the whole queue. It does not go by way of `snapshot()`, so that it sees what a
  /// snapshot left out.
  package func digest() -> UInt64 {
    var digest = ContentDigest()
    digest.add(now.nanoseconds)
    digest.add(lastUse.nanoseconds)
    digest.add(nextNumber)
    digest.add(consumers.nextRank)
    digest.add(isRefusing ? 1 : 0)
    if let active { digest.add(active) }
    if consumers.activatesByPriority { digest.add(UInt64.max) }
    digest.add(ready.returned.count)
    for message in ready.returned { digest.add(message) }
    digest.add(ready.arrived.count)
    for message in ready.arrived { digest.add(message) }
    digest.add(sessions.count)
    for session in sessions {
      digest.add(UInt64(session.id.node) << 32 | UInt64(session.nextConsumer))
      digest.add(session.id.number)
      digest.add(session.nextPublish)
    }
    digest.add(consumers.members.count)
    for subscriber in consumers.members {
      digest.add(subscriber.id)
      digest.add(UInt64(subscriber.prefetch) << 8 | UInt64(subscriber.status.rawValue))
      digest.add(subscriber.priority)
      digest.add(subscriber.rank)
      digest.add(subscriber.held)
    }
    for line in consumers.lines { for consumer in line.consumers { digest.add(consumer) } }
    digest.add(deadLetters)
    digest.add(lastForwarded)
    digest.add(limits)
    return digest.value
  }
}

extension ContentDigest {
  fileprivate mutating func add(_ limits: QueueLimits) {
    add(limits.maxLength ?? -1)
    add(limits.maxBytes ?? -1)
    add(limits.deliveryLimit ?? -1)
    add(limits.timeToLive?.nanoseconds ?? -1)
    add(limits.expiry?.nanoseconds ?? -1)
    add(UInt64(limits.overflowOctet) << 8 | UInt64(limits.deadLettering.rawValue))
  }
}

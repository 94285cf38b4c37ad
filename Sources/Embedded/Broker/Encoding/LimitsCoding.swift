import AMQP

extension QueueLimits {
  /// `overflow` in bit 0. Version 2 adds `countsBodiesOnly` in bit 1 and
  /// `deadLettersRejectedPublishes` in bit 2, which version 1 left zero.
  var overflowOctet: UInt8 {
    get {
      let bodies: UInt8 = countsBodiesOnly ? 2 : 0
      let letters: UInt8 = deadLettersRejectedPublishes ? 4 : 0
      return overflow.rawValue | bodies | letters
    }
    set {
      overflow = newValue & 1 == 0 ? .dropHead : .rejectPublish
      countsBodiesOnly = newValue & 2 != 0
      deadLettersRejectedPublishes = newValue & 4 != 0
    }
  }
}

extension WireWriter {
  mutating func limits(_ limits: QueueLimits) {
    count(limits.maxLength)
    count(limits.maxBytes)
    octet(limits.overflowOctet)
    duration(limits.timeToLive)
    duration(limits.expiry)
    count(limits.deliveryLimit)
    octet(limits.deadLettering.rawValue)
  }
}

extension WireReader {
  mutating func limits() throws(WireError) -> QueueLimits {
    var limits = QueueLimits()
    limits.maxLength = try count()
    limits.maxBytes = try count()
    limits.overflowOctet = try octet()
    limits.timeToLive = try duration()
    limits.expiry = try duration()
    limits.deliveryLimit = try count()
    limits.deadLettering = QueueLimits.DeadLettering(rawValue: try octet()) ?? .none
    return limits
  }
}

import AMQP

extension WireWriter {
  mutating func limits(_ limits: QueueLimits) {
    count(limits.maxLength)
    count(limits.maxBytes)
    octet(limits.overflow.rawValue)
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
    limits.overflow = QueueLimits.Overflow(rawValue: try octet()) ?? .dropHead
    limits.timeToLive = try duration()
    limits.expiry = try duration()
    limits.deliveryLimit = try count()
    limits.deadLettering = QueueLimits.DeadLettering(rawValue: try octet()) ?? .none
    return limits
  }
}

import DequeModule

/// A delivery that its channel has not yet settled.
protocol UnackedDelivery {
  var tag: UInt64 { get }
}

extension Deque where Element: UnackedDelivery {
  /// The deliveries that an ack, a nack or a reject settles. Their tags must be ascending.
  func settled(by tag: UInt64, multiple: Bool) -> Range<Int> {
    drop { !multiple && $0.tag < tag }.prefix { $0.tag <= tag || (multiple && tag == 0) }.indices
  }
}

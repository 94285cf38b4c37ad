import AMQP
import Environment

/// What nodes write for each other and for their disks is made of these few parts.
extension WireWriter {
  mutating func text(_ text: String) {
    longString(Array(text.utf8))
  }

  mutating func flag(_ flag: Bool) {
    octet(flag ? 1 : 0)
  }

  mutating func instant(_ instant: Instant) {
    longLong(UInt64(bitPattern: instant.nanoseconds))
  }

  /// A duration or its absence.
  mutating func duration(_ duration: Duration?) {
    longLong(UInt64(bitPattern: duration?.nanoseconds ?? -1))
  }

  /// A count that is never negative, or its absence.
  mutating func count(_ count: Int?) {
    longLong(UInt64(bitPattern: Int64(count ?? -1)))
  }

  mutating func session(_ id: SessionID) {
    long(id.node)
    longLong(id.number)
  }

  mutating func consumer(_ id: ConsumerID) {
    session(id.session)
    long(id.number)
  }

  mutating func range(_ range: ClosedRange<UInt64>) {
    longLong(range.lowerBound)
    longLong(range.upperBound)
  }

  mutating func list<Element>(
    _ elements: some Collection<Element>, _ write: (inout WireWriter, Element) -> Void
  ) {
    long(UInt32(clamping: elements.count))
    for element in elements { write(&self, element) }
  }
}

extension WireReader {
  mutating func text() throws(WireError) -> String {
    String(decoding: try longString(), as: UTF8.self)
  }

  mutating func flag() throws(WireError) -> Bool {
    try octet() != 0
  }

  mutating func instant() throws(WireError) -> Instant {
    Instant(nanoseconds: Int64(bitPattern: try longLong()))
  }

  mutating func duration() throws(WireError) -> Duration? {
    let nanoseconds = Int64(bitPattern: try longLong())
    return nanoseconds < 0 ? nil : .nanoseconds(nanoseconds)
  }

  mutating func count() throws(WireError) -> Int? {
    let count = Int64(bitPattern: try longLong())
    return count < 0 ? nil : Int(count)
  }

  mutating func session() throws(WireError) -> SessionID {
    try SessionID(node: long(), number: longLong())
  }

  mutating func consumer() throws(WireError) -> ConsumerID {
    try ConsumerID(session: session(), number: long())
  }

  mutating func range() throws(WireError) -> ClosedRange<UInt64> {
    let first = try longLong()
    let last = try longLong()
    guard first <= last else { throw .truncated }
    return first...last
  }

  mutating func longs() throws(WireError) -> [UInt32] {
    try list { (reader) throws(WireError) in try reader.long() }
  }

  /// Elements behind their number; one that is too large ends at the end of the bytes.
  mutating func list<Element>(
    _ read: (inout WireReader) throws(WireError) -> Element
  ) throws(WireError) -> [Element] {
    var elements: [Element] = []
    for _ in 0..<(try long()) { elements.append(try read(&self)) }
    return elements
  }
}

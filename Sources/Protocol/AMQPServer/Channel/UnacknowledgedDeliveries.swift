internal import DequeModule
internal import Environment

/// The delivery tags of one channel and what the broker knows them by.
///
/// Taken entries stay as gaps until they are more than half, so that an old message that is never
/// acknowledged does not make its successors cost memory.
struct UnacknowledgedDeliveries: Sendable {
  /// A message that the client holds.
  struct Entry: Sendable {
    var tag: UInt64
    var handle: DeliveryHandle
    var at: Instant
    fileprivate var isHeld = true
  }

  private var entries: Deque<Entry> = []
  private var lastTag: UInt64 = 0
  /// How many messages the client holds.
  private(set) var count = 0

  /// The time of the oldest message that the client holds.
  var oldest: Instant? { entries.first?.at }

  /// A tag for a message that counts as acknowledged once it is sent.
  mutating func nextTag() -> UInt64 {
    lastTag += 1
    return lastTag
  }

  /// A tag for a message that the client has to acknowledge.
  mutating func append(_ handle: DeliveryHandle, at now: Instant) -> UInt64 {
    let tag = nextTag()
    entries.append(Entry(tag: tag, handle: handle, at: now))
    count += 1
    return tag
  }

  /// Takes a tag, or with `multiple` everything up to it; nil if the client does not hold that tag.
  /// Tag 0 with `multiple` means all.
  mutating func take(_ tag: UInt64, multiple: Bool) -> [Entry]? {
    if tag == 0, multiple { return takeAll() }
    guard let place = place(of: tag), entries[place].isHeld else { return nil }
    if multiple {
      let taken = entries.prefix(place + 1).filter(\.isHeld)
      entries.removeFirst(place + 1)
      count -= taken.count
      tidy()
      return Array(taken)
    }
    entries[place].isHeld = false
    count -= 1
    defer { tidy() }
    return [entries[place]]
  }

  /// Takes everything.
  mutating func takeAll() -> [Entry] {
    defer {
      entries = []
      count = 0
    }
    return entries.filter(\.isHeld)
  }

  /// Puts back what was taken, for a transaction that is rolled back.
  mutating func restore(_ taken: [Entry]) {
    var all = entries.filter(\.isHeld)
    for var entry in taken {
      entry.isHeld = true
      all.append(entry)
    }
    entries = Deque(all.sorted { $0.tag < $1.tag })
    count = entries.count
  }

  private func place(of tag: UInt64) -> Int? {
    let place = entries.firstPlace { $0.tag < tag }
    return place < entries.count && entries[place].tag == tag ? place : nil
  }

  private mutating func tidy() {
    while let first = entries.first, !first.isHeld { entries.removeFirst() }
    if entries.count > 2 * count + 64 { entries.removeAll { !$0.isHeld } }
  }
}

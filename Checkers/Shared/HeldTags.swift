import Environment
import Harness

/// A delivery that its consumer has not settled.
struct HeldTag: Sendable {
  var tag: UInt64
  /// The message; `.none` for a phantom, and where it does not matter.
  var slot: MessageSlot
  /// The place of the queue from which it was delivered.
  var queue: UInt16
  fileprivate var isSettled = false

  init(tag: UInt64, slot: MessageSlot, queue: Int) {
    self.tag = tag
    self.slot = slot
    self.queue = UInt16(queue)
  }
}

/// The unsettled deliveries of one session, by delivery tag.
struct HeldTags: Sendable {
  private var entries: [HeldTag] = []
  private var head = 0
  private var last: UInt64 = 0
  private var received: UInt64 = 0

  /// Whether some tag up to the highest was never received: something was sent that nobody saw.
  var hasGap: Bool { received < last }

  /// The highest tag so far.
  var highest: UInt64 { last }

  /// Whether some delivery of this message is unsettled.
  func contains(_ slot: MessageSlot) -> Bool {
    entries[head...].contains { $0.slot == slot && !$0.isSettled }
  }

  /// The tags of the unsettled deliveries from a queue.
  func tags(of queue: Int) -> [UInt64] {
    entries[head...].filter { Int($0.queue) == queue && !$0.isSettled }.map(\.tag)
  }

  /// How many deliveries from a queue are unsettled.
  func count(of queue: Int) -> Int {
    entries[head...].count { Int($0.queue) == queue && !$0.isSettled }
  }

  /// Adds a delivery. Tags grow within a session; one that does not is put in its place, behind
  /// what has the same tag, and a settlement of that tag is one of all of them.
  mutating func append(_ held: HeldTag) {
    if held.tag > last {
      received += 1
      last = held.tag
      entries.append(held)
    } else {
      var place = entries.count
      while place > head, entries[place - 1].tag > held.tag { place -= 1 }
      entries.insert(held, at: place)
    }
  }

  /// Settles one delivery; nil if none with the tag is held.
  mutating func take(_ tag: UInt64) -> HeldTag? {
    var low = entries.firstPlace(in: head..<entries.count) { $0.tag < tag }
    while low < entries.count, entries[low].tag == tag, entries[low].isSettled { low += 1 }
    guard low < entries.count, entries[low].tag == tag else { return nil }
    entries[low].isSettled = true
    let held = entries[low]
    trim()
    return held
  }

  /// Settles the earliest unsettled delivery if its tag is at most `bound`.
  mutating func takeFirst(through bound: UInt64) -> HeldTag? {
    guard head < entries.count, entries[head].tag <= bound else { return nil }
    entries[head].isSettled = true
    let held = entries[head]
    trim()
    return held
  }

  private mutating func trim() {
    while head < entries.count, entries[head].isSettled { head += 1 }
    if head > 64, head > entries.count / 2 {
      entries.removeFirst(head)
      head = 0
    }
  }
}

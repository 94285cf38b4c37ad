import Environment
import Harness
import Operations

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
  /// The highest tag so far.
  private(set) var highest: UInt64 = 0
  private var received: UInt64 = 0

  /// Whether some tag up to the highest was never received: something was sent that nobody saw.
  var hasGap: Bool { received < highest }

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
    if held.tag > highest {
      received += 1
      highest = held.tag
      entries.append(held)
    } else {
      var place = entries.count
      while place > head, entries[place - 1].tag > held.tag { place -= 1 }
      entries.insert(held, at: place)
    }
  }

  /// Settles the next delivery that a settlement covers; nil if none is left.
  @inline(__always)
  mutating func takeNext(of settlement: Settlement) -> HeldTag? {
    guard settlement.multiple else { return take(settlement.tag) }
    return takeFirst(through: settlement.tag == 0 ? .max : settlement.tag)
  }

  /// Settles one delivery; nil if none with the tag is held.
  mutating func take(_ tag: UInt64) -> HeldTag? {
    var low = entries.firstPlace(in: head..<entries.count) { $0.tag < tag }
    while low < entries.count, entries[low].tag == tag, entries[low].isSettled { low += 1 }
    guard low < entries.count, entries[low].tag == tag else { return nil }
    return settle(at: low)
  }

  /// Settles the earliest unsettled delivery if its tag is at most `bound`.
  mutating func takeFirst(through bound: UInt64) -> HeldTag? {
    guard head < entries.count, entries[head].tag <= bound else { return nil }
    return settle(at: head)
  }

  private mutating func settle(at place: Int) -> HeldTag {
    entries[place].isSettled = true
    let held = entries[place]
    while head < entries.count, entries[head].isSettled { head += 1 }
    if head > 64, head > entries.count / 2 {
      entries.removeFirst(head)
      head = 0
    }
    return held
  }
}

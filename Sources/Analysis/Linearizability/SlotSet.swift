/// A set of small non-negative integers that allocates only for members above 63.
struct SlotSet: Hashable, Sendable {
  private var first: UInt64 = 0
  /// The members from 64 on. The last word is never zero, so equal sets have equal words.
  private var rest: [UInt64] = []

  /// The heap memory that the set uses.
  var footprint: Int { rest.isEmpty ? 0 : rest.capacity * 8 + 48 }

  func contains(_ slot: Int) -> Bool {
    if slot < 64 { return first & Self.mask(slot) != 0 }
    let word = slot / 64 - 1
    return word < rest.count && rest[word] & Self.mask(slot) != 0
  }

  func isSubset(of other: SlotSet) -> Bool {
    guard first & ~other.first == 0, rest.count <= other.rest.count else { return false }
    for word in rest.indices where rest[word] & ~other.rest[word] != 0 { return false }
    return true
  }

  mutating func insert(_ slot: Int) {
    guard slot >= 64 else {
      first |= Self.mask(slot)
      return
    }
    while rest.count < slot / 64 { rest.append(0) }
    rest[slot / 64 - 1] |= Self.mask(slot)
  }

  mutating func remove(_ slot: Int) {
    if slot < 64 {
      first &= ~Self.mask(slot)
    } else if contains(slot) {
      rest[slot / 64 - 1] &= ~Self.mask(slot)
      while rest.last == 0 { rest.removeLast() }
    }
  }

  private static func mask(_ slot: Int) -> UInt64 { 1 << UInt64(slot & 63) }
}

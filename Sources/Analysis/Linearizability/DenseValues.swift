/// Numbers the values of a register 0, 1, 2, … in order of first use; nil is always 0.
struct DenseValues {
  /// An open-addressed table of numbers, at most half full; 0 marks a free slot.
  private var slots = [Int32](repeating: 0, count: 16)
  /// The value of each number. The first element is a placeholder for nil.
  private var values: [Int64] = [0]

  /// How many numbers are in use, including that of nil.
  var count: Int { values.count }

  mutating func number(of value: Int64?) -> Int32 {
    guard let value else { return 0 }
    let slot = self.slot(of: value)
    if slots[slot] != 0 { return slots[slot] }
    let number = Int32(values.count)
    slots[slot] = number
    values.append(value)
    if values.count * 2 > slots.count { grow() }
    return number
  }

  /// The slot that holds a value, or the free one where it belongs.
  private func slot(of value: Int64) -> Int {
    var digest = StateDigest()
    digest.mix(value)
    let mask = slots.count - 1
    var slot = Int(truncatingIfNeeded: digest.value) & mask
    while slots[slot] != 0, values[Int(slots[slot])] != value { slot = (slot + 1) & mask }
    return slot
  }

  private mutating func grow() {
    slots = [Int32](repeating: 0, count: slots.count * 2)
    for number in 1..<values.count {
      let slot = self.slot(of: values[number])
      slots[slot] = Int32(number)
    }
  }
}

import DequeModule
import Environment

/// Elements under numbers that rise, as a log has them.
///
/// Removed ones leave holes, which go when they reach an end or outnumber the rest, so that one old
/// element does not keep the space of all after it.
struct NumberedDeque<Element: Sendable>: Sendable {
  private struct Slot: Sendable {
    let number: UInt64
    var element: Element?
  }

  private var slots: Deque<Slot> = []
  /// How many elements there are.
  private(set) var count = 0

  private static var fewestSlots: Int { 32 }

  /// The element `number`, if it is there.
  subscript(number: UInt64) -> Element? {
    let place = position(of: number)
    return place < slots.count && slots[place].number == number ? slots[place].element : nil
  }

  /// The elements from `first` on, in order.
  func elements(from first: UInt64 = 0) -> some Sequence<(number: UInt64, element: Element)> {
    slots[position(of: first)...].lazy.compactMap { slot in
      slot.element.map { (number: slot.number, element: $0) }
    }
  }

  /// Puts an element to its number, and gives back what was there. It is quick behind the last one,
  /// and near an end.
  @discardableResult
  mutating func put(_ element: Element, at number: UInt64) -> Element? {
    if slots.isEmpty || slots[slots.count - 1].number < number {
      slots.append(Slot(number: number, element: element))
      count += 1
      return nil
    }
    let place = position(of: number)
    if place < slots.count, slots[place].number == number {
      let old = slots[place].element
      slots[place].element = element
      if old == nil { count += 1 }
      return old
    }
    slots.insert(Slot(number: number, element: element), at: place)
    count += 1
    return nil
  }

  /// Removes the elements with the numbers of a range, in order; `body` gets each.
  mutating func remove(_ numbers: ClosedRange<UInt64>, _ body: (Element) -> Void) {
    var place = position(of: numbers.lowerBound)
    while place < slots.count, slots[place].number <= numbers.upperBound {
      if let element = slots[place].element {
        slots[place].element = nil
        count -= 1
        body(element)
      }
      place += 1
    }
    removeHoles()
  }

  /// The place of the first slot whose number is not below `number`.
  private func position(of number: UInt64) -> Int {
    guard let first = slots.first, number > first.number else { return 0 }
    // Numbers rise by one at least, so it is not further back than this.
    let high = Int(min(number - first.number, UInt64(slots.count)))
    if high < slots.count, slots[high].number == number { return high }
    if let last = slots.last, number > last.number { return slots.count }
    return slots.firstPlace(in: 0..<high) { $0.number < number }
  }

  private mutating func removeHoles() {
    while let first = slots.first, first.element == nil { slots.removeFirst() }
    while let last = slots.last, last.element == nil { slots.removeLast() }
    if slots.count > Self.fewestSlots, count < slots.count / 2 {
      slots.removeAll { $0.element == nil }
    }
  }
}

/// The unsettled delivery tags of a channel, or its unconfirmed sequence numbers, each with a
/// value.
@usableFromInline
package struct OpenNumbers<Value: Sendable>: Sendable {
  @usableFromInline var entries: [(number: UInt64, value: Value, isOpen: Bool)] = []
  @usableFromInline var head = 0
  @usableFromInline var ascending: UInt64 = 0
  @usableFromInline package internal(set) var highest: UInt64 = 0

  package init() {}

  @inlinable var isEmpty: Bool { head == entries.count }

  /// Whether a number below the highest was skipped.
  var hasGap: Bool { ascending < highest }

  /// In the order of their numbers.
  var all: [(number: UInt64, value: Value)] {
    entries[head...].filter(\.isOpen).map { ($0.number, $0.value) }
  }

  /// A number that does not grow is sorted in, and is closed together with its equals.
  @inlinable package mutating func add(_ number: UInt64, _ value: Value) {
    if number > highest {
      ascending += 1
      highest = number
      return entries.append((number, value, true))
    }
    var place = entries.count
    while place > head, entries[place - 1].number > number { place -= 1 }
    entries.insert((number, value, true), at: place)
  }

  @inlinable package func contains(_ number: UInt64) -> Bool { place(of: number) != nil }

  @inlinable package func contains(where matches: (Value) -> Bool) -> Bool {
    entries[head...].contains { $0.isOpen && matches($0.value) }
  }

  /// Closes the next entry that an ack or nack covers. As in AMQP, number 0 with `multiple` covers
  /// all.
  @inlinable package mutating func close(_ number: UInt64, multiple: Bool) -> Value? {
    var place = head
    if multiple {
      guard !isEmpty, number == 0 || entries[head].number <= number else { return nil }
    } else {
      guard let found = self.place(of: number) else { return nil }
      place = found
    }
    entries[place].isOpen = false
    let value = entries[place].value
    while head < entries.count, !entries[head].isOpen { head += 1 }
    if head > 64, head > entries.count / 2 {
      entries.removeFirst(head)
      head = 0
    }
    return value
  }

  @inlinable func place(of number: UInt64) -> Int? {
    if isEmpty { return nil }
    if entries[head].number == number { return head }
    var (place, end) = (head, entries.count)
    while place < end {
      let middle = (place + end) / 2
      if entries[middle].number < number { place = middle + 1 } else { end = middle }
    }
    while place < entries.count, entries[place].number == number {
      if entries[place].isOpen { return place }
      place += 1
    }
    return nil
  }
}

import Operations

/// The operations that have not ended, each with a number that tells what it is.
///
/// Operations are numbered in the order of their invocation and end roughly in that order, so that
/// a window over the last numbers finds almost all without a dictionary.
struct OpenAttempts: Sendable {
  private static let leastWidth = 4_096
  private static let none: Int32 = -1

  private var window: [Int32] = []
  /// The number of the operation at the window's beginning.
  private var first = 0
  private var others: [OperationID: Int32] = [:]
  private var width = leastWidth

  /// Adds an operation.
  @inline(__always)
  mutating func open(_ operation: OperationID, _ value: Int32) {
    if Int(operation.rawValue) == first + window.count, window.count < width {
      window.append(value)
    } else {
      openBeyond(operation, value)
    }
  }

  /// Adds one that does not follow the last, or for which there is no room.
  private mutating func openBeyond(_ operation: OperationID, _ value: Int32) {
    if window.count >= width { slide() }
    let gap = Int(operation.rawValue) - first - window.count
    if (0...64).contains(gap) {
      window.append(contentsOf: repeatElement(Self.none, count: gap))
      window.append(value)
    } else if window.isEmpty {
      first = Int(operation.rawValue)
      window.append(value)
    } else {
      others[operation] = value
    }
  }

  /// Removes an operation that ended; nil if it was not open.
  @inline(__always)
  mutating func close(_ operation: OperationID) -> Int32? {
    let place = Int(operation.rawValue) - first
    if place >= 0, place < window.count, window[place] != Self.none {
      defer { window[place] = Self.none }
      return window[place]
    }
    return others.isEmpty ? nil : others.removeValue(forKey: operation)
  }

  /// Leaves the older half behind, or is twice as wide if much of it is open.
  private mutating func slide() {
    let half = window.count / 2
    if window[..<half].count(where: { $0 != Self.none }) > half / 8 {
      width *= 2
      return
    }
    for place in 0..<half where window[place] != Self.none {
      others[OperationID(UInt32(first + place))] = window[place]
    }
    window.removeFirst(half)
    first += half
  }
}

/// What is known of each of something whose numbers are small in any run: an array, and a
/// dictionary for numbers that are not.
struct NumberedTable<Value: Sendable>: Sendable {
  private static var densest: UInt32 { 1 << 20 }

  private var dense: [Value?] = []
  private var others: [UInt32: Value] = [:]

  subscript(number: UInt32) -> Value? {
    get {
      if number < dense.count { return dense[Int(number)] }
      return others.isEmpty ? nil : others[number]
    }
    set {
      if number < dense.count {
        dense[Int(number)] = newValue
      } else if number < Self.densest, newValue != nil {
        dense.append(contentsOf: repeatElement(nil, count: Int(number) + 1 - dense.count))
        dense[Int(number)] = newValue
      } else {
        others[number] = newValue
      }
    }
  }

  /// Changes what is known of a number; begins with `initial`.
  mutating func update<Result>(
    _ number: UInt32, initial: Value, _ change: (inout Value) -> Result
  ) -> Result {
    if self[number] == nil { self[number] = initial }
    if number < dense.count, var value = dense[Int(number)] {
      // Taken out first, so that an array in it is not copied.
      dense[Int(number)] = nil
      defer { dense[Int(number)] = value }
      return change(&value)
    }
    return change(&others[number, default: initial])
  }
}

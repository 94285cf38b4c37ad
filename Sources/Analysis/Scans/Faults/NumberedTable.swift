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

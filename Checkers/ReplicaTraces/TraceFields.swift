/// Steps through the tab-separated fields of one line of a trace, without copying them.
struct TraceFields {
  let file: [UInt8]
  private var position: Int
  private let end: Int

  init(of line: Range<Int>, in file: [UInt8]) {
    self.file = file
    position = line.lowerBound
    end = line.upperBound
  }

  var isAtEnd: Bool { position > end }

  mutating func next() -> Range<Int>? {
    if isAtEnd { return nil }
    let start = position
    while position < end, file[position] != UInt8(ascii: "\t") { position += 1 }
    position += 1
    return start..<position - 1
  }

  /// Nil unless the next field has 1 to 18 decimal digits.
  mutating func number() -> Int? {
    guard let field = next(), (1...18).contains(field.count) else { return nil }
    var value = 0
    for place in field {
      let digit = file[place] &- UInt8(ascii: "0")
      guard digit <= 9 else { return nil }
      value = value * 10 + Int(digit)
    }
    return value
  }

  /// Nil unless the next field names what an entry does.
  mutating func action() -> AppliedEntry.Action? {
    guard let field = next() else { return nil }
    return Self.actions.first { $0.name.count == field.count && $0.name[...] == file[field] }?
      .action
  }

  private static let actions = AppliedEntry.Action.allCases.map {
    (name: Array($0.rawValue.utf8), action: $0)
  }
}

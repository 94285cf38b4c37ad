/// Scans text of the form number, unit, number, unit: the syntax of durations and sizes.
struct QuantityScanner {
  /// An exact decimal number: `digits / scale`, where `scale` is a power of ten.
  struct Number {
    var digits: Int128 = 0
    var scale: Int128 = 1
  }

  /// Keeps the product of a number and any unit within 128 bits.
  private static let largest: Int128 = 100_000_000_000_000_000_000_000

  private var rest: ArraySlice<Unicode.Scalar>

  init(_ text: some StringProtocol) {
    rest = Array(text.lowercased().unicodeScalars)[...]
    skipSpace()
  }

  var isAtEnd: Bool { rest.isEmpty }

  /// Scans `12`, `1.5`, `.5` or `1,200`. A comma or underscore separates thousands only, so `1,5`
  /// is not a number.
  mutating func number() -> Number? {
    var digits = takeDigits()
    if (1...3).contains(digits.count), digits.first != 0 {
      while rest.first == "," || rest.first == "_" {
        rest = rest.dropFirst()
        let group = takeDigits()
        guard group.count == 3 else { return nil }
        digits += group
      }
    }
    var places = 0
    if rest.first == "." {
      rest = rest.dropFirst()
      let fraction = takeDigits()
      guard !fraction.isEmpty else { return nil }
      digits += fraction
      places = fraction.count
    }
    guard !digits.isEmpty, places <= 23 else { return nil }
    var number = Number()
    for digit in digits {
      number.digits = number.digits * 10 + digit
      guard number.digits <= Self.largest else { return nil }
    }
    for _ in 0..<places { number.scale *= 10 }
    skipSpace()
    return number
  }

  /// Scans a unit and returns it in lower case; empty if no letter follows.
  mutating func unit() -> String {
    let letters = rest.prefix { $0.properties.isAlphabetic }
    rest = rest.dropFirst(letters.count)
    skipSpace()
    return String(String.UnicodeScalarView(letters))
  }

  private mutating func takeDigits() -> [Int128] {
    let digits = rest.prefix { $0.value >= 0x30 && $0.value <= 0x39 }
    rest = rest.dropFirst(digits.count)
    return digits.map { Int128($0.value - 0x30) }
  }

  private mutating func skipSpace() {
    rest = rest.drop { $0.properties.isWhitespace }
  }
}

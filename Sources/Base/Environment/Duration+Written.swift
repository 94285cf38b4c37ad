extension Duration {
  /// Examples of what `init(written:)` accepts, for help and error messages.
  package static let writtenForms = "250ms, 1.5s, 90 s, 1m30s or 2h"

  /// The units, longest first. The first name of each is the one that `written` uses.
  private static let writtenUnits: [(nanoseconds: Int64, names: [String])] = [
    (86_400_000_000_000, ["d", "day", "days"]),
    (3_600_000_000_000, ["h", "hr", "hrs", "hour", "hours"]),
    (60_000_000_000, ["m", "min", "mins", "minute", "minutes"]),
    (1_000_000_000, ["s", "sec", "secs", "second", "seconds"]),
    (1_000_000, ["ms", "msec", "msecs", "millis", "millisecond", "milliseconds"]),
    // The micro sign and the Greek letter mu.
    (1_000, ["us", "\u{B5}s", "\u{3BC}s", "usec", "usecs", "microsecond", "microseconds"]),
    (1, ["ns", "nsec", "nsecs", "nanosecond", "nanoseconds"]),
  ]

  /// The syntax of a duration in lower case, as a regular expression for JSON Schemas.
  package static var writtenPattern: String {
    let units = writtenUnits.flatMap { $0.names }.joined(separator: "|")
    return "(([0-9]+(\\.[0-9]+)?|\\.[0-9]+) *(\(units)) *)+"
  }

  /// Parses a duration: decimal numbers with units from days down to nanoseconds, in any letter
  /// case and with or without spaces, such as `250ms`, `1.5s`, `4 min 05 s` or `2 minutes`.
  ///
  /// The result is exact. It is nil for a number other than 0 without a unit, a sign, units that do
  /// not descend, a fraction of a nanosecond, and more than 292 years.
  public init?(written text: some StringProtocol) {
    var scanner = QuantityScanner(text)
    var total: Int128 = 0
    var previousUnit = Int64.max
    repeat {
      guard let number = scanner.number() else { return nil }
      let name = scanner.unit()
      if name.isEmpty, number.digits == 0, previousUnit == .max, scanner.isAtEnd { break }
      guard let unit = Self.writtenUnits.first(where: { $0.names.contains(name) }),
        unit.nanoseconds < previousUnit
      else { return nil }
      let scaled = number.digits * Int128(unit.nanoseconds)
      guard scaled % number.scale == 0 else { return nil }
      total += scaled / number.scale
      previousUnit = unit.nanoseconds
    } while !scanner.isAtEnd
    guard let nanoseconds = Int64(exactly: total) else { return nil }
    self = .nanoseconds(nanoseconds)
  }

  /// What to write instead of `text`, which `init(written:)` refuses. It follows "expected".
  package static func expectedForm(insteadOf text: some StringProtocol) -> String {
    let typed = text.trimmingSpace
    var scanner = QuantityScanner(typed)
    if scanner.number() != nil, scanner.isAtEnd {
      return "a duration with a unit, such as \(typed)s or \(typed)ms"
    }
    let pointed = typed.fields(separatedBy: ",", omittingEmpty: false).joined(separator: ".")
    if Duration(written: pointed) != nil { return "a duration with a decimal point: \(pointed)" }
    if typed.hasBytePrefix("-") { return "a duration that is not negative" }
    return "a duration such as \(writtenForms)"
  }

  /// The exact duration as `init(written:)` reads it, such as `1m30s`; `0s` if it is negative.
  package var written: String {
    var rest = Swift.max(0, nanoseconds)
    var text = ""
    for unit in Self.writtenUnits where rest >= unit.nanoseconds {
      text += "\(rest / unit.nanoseconds)\(unit.names[0])"
      rest %= unit.nanoseconds
    }
    return text.isEmpty ? "0s" : text
  }
}

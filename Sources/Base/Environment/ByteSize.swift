/// Sizes as people write them. The units are those of rabbitmq.conf: kB, MB, GB and TB are powers
/// of 1000; KiB, MiB, GiB and TiB, and K, M, G and T alone, are powers of 1024.
package enum ByteSize {
  /// Examples of what `bytes(written:)` accepts, for help and error messages.
  package static let writtenForms = "512MiB, 512 MB or 1.5GiB"

  private static let prefixes = ["K", "M", "G", "T", "P"]

  /// Parses a size in any letter case, rounded down to whole bytes. A whole number without a unit
  /// counts bytes.
  package static func bytes(written text: some StringProtocol) -> Int? {
    var scanner = QuantityScanner(text)
    guard let number = scanner.number(), let factor = Self.factor(of: scanner.unit()),
      scanner.isAtEnd, factor > 1 || number.digits % number.scale == 0
    else { return nil }
    let (scaled, overflow) = number.digits.multipliedReportingOverflow(by: factor)
    return overflow ? nil : Int(exactly: scaled / number.scale)
  }

  /// The exact size in the largest binary unit that divides it: `64MiB`, `1000 bytes`.
  package static func written(_ bytes: Int) -> String {
    for (place, prefix) in prefixes.enumerated().reversed() {
      let unit = 1 << (10 * (place + 1))
      if bytes >= unit, bytes.isMultiple(of: unit) { return "\(bytes / unit)\(prefix)iB" }
    }
    return "\(bytes) bytes"
  }

  private static func factor(of unit: String) -> Int128? {
    if ["", "b", "byte", "bytes"].contains(unit) { return 1 }
    var binary: Int128 = 1
    var decimal: Int128 = 1
    for prefix in prefixes.map({ $0.lowercased() }) {
      binary *= 1_024
      decimal *= 1_000
      if unit == "\(prefix)b" { return decimal }
      if [prefix, "\(prefix)i", "\(prefix)ib"].contains(unit) { return binary }
    }
    return nil
  }
}
